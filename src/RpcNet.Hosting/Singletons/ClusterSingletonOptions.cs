namespace RpcNet.Hosting;

/// <summary>The options of one job that runs on one member.</summary>
public sealed class ClusterSingletonOptions
{
    /// <summary>The name of the lease, and the value of the holder's tag <c>singleton</c>. Set it to keep it when you rename the class.</summary>
    /// <value>1 … 63 ASCII letters, digits, dots, hyphens and underscores. Default null: the name of the class.</value>
    public string? Name { get; set; }

    /// <summary>
    /// How long the lease lasts, which is about how long the job stands still after a crash. The job survives an outage of the store for half of this
    /// time, and has 30 % of it to end after its token is cancelled.
    /// </summary>
    /// <value>Whole seconds, 5 s … 30 s with the quorum, and up to 1 h with another store; default 10 s.</value>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether clusters that share a store are meant to run the job once between them. Its lease then has no prefix.</summary>
    /// <value>Default false: a holder outside this cluster is reported as a problem.</value>
    public bool IsSharedByClusters { get; set; }
}
