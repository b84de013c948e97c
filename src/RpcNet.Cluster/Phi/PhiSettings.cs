namespace RpcNet.Cluster.Phi;

/// <summary>The accrual failure detector.</summary>
internal sealed class PhiSettings
{
    /// <summary>Whether heartbeats are sent and judged. Equal on all nodes.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>φ at which a monitor raises a suspicion; it never declares a failure by itself. 8 means that the heartbeat is only late with a probability of 10⁻⁸.</summary>
    public double Threshold { get; set; } = 8;

    /// <summary>How many intervals between heartbeats are remembered for the mean and the deviation.</summary>
    public int WindowSize { get; set; } = 100;

    /// <summary>The least standard deviation assumed, so that a very regular peer isn't accused for one late heartbeat.</summary>
    public TimeSpan MinStandardDeviation { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Added to the mean: how long a heartbeat may be missing (lost messages, a garbage collection) before φ rises.</summary>
    public TimeSpan AcceptablePause { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How many members judge a node's heartbeats: those next to it on the ring of hashed ids, half of them on each side. Most of them together can have
    /// it declared failed, so that 6 withstand three that lie.
    /// </summary>
    public int Monitors { get; set; } = 6;
}
