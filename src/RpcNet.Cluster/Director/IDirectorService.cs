using Nerdbank.MessagePack;

namespace RpcNet.Cluster.Director;

/// <summary>How a director reports its workers to processes outside the cluster.</summary>
[RpcService("rpcnet.Director")]
internal interface IDirectorService
{
    /// <summary>Streams the matching workers: the complete list first, then again after each change.</summary>
    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<DirectorView> WatchAsync(DirectorRequest request, CancellationToken cancellationToken = default);

    /// <summary>Reports that a worker couldn't be reached. The director ejects it once enough different clients have reported it.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask ReportFailureAsync(string workerId, string reason, CancellationToken cancellationToken = default);
}

/// <summary>Which workers a client wants.</summary>
internal sealed record DirectorRequest
{
    /// <summary>A tag expression.</summary>
    [Key(0)]
    public required string Tags { get; init; }

    /// <summary>The most workers to return.</summary>
    [Key(1)]
    public int MaxWorkers { get; init; }

    /// <summary>Selects the subset when there are more workers. Clients with different keys get different subsets.</summary>
    [Key(2)]
    public required string SubsetKey { get; init; }

    /// <summary>Whether the tags choose among all members, as in a cluster target. Otherwise they narrow the workers.</summary>
    [Key(3)]
    public bool AmongAllMembers { get; init; }
}

/// <summary>The matching workers.</summary>
internal sealed record DirectorView
{
    [Key(0)]
    public List<DirectorWorker> Workers { get; init; } = [];

    /// <summary>The name of the director's cluster.</summary>
    [Key(1)]
    public string? Cluster { get; init; }
}

/// <summary>A worker as the director sees it.</summary>
internal sealed record DirectorWorker
{
    [Key(0)]
    public required string Id { get; init; }

    [Key(1)]
    public ulong Generation { get; init; }

    [Key(2)]
    public required string Address { get; init; }

    [Key(3)]
    public Dictionary<string, string> Tags { get; init; } = [];

    /// <summary>Whether the director suspects or has ejected the worker.</summary>
    [Key(4)]
    public bool IsDoubtful { get; init; }

    /// <summary>The worker's last load report; null if there's none.</summary>
    [Key(5)]
    public LoadReport? Load { get; init; }

    /// <inheritdoc cref="ClusterMember.NamesItself"/>
    [Key(6)]
    public bool NamesItself { get; init; }
}
