namespace RpcNet.Simulator.Simulation;

/// <summary>What the simulated network does to messages.</summary>
public sealed class NetworkConditions
{
    /// <summary>The share of messages whose first transmission is lost, in each direction.</summary>
    /// <value>0 … 1; default 0.</value>
    public double Loss { get; set; }

    /// <summary>
    /// The share of lost messages that arrive late because they're sent again. The others are lost with their connection.
    /// </summary>
    /// <value>0 … 1; default 0.5.</value>
    public double LateShare { get; set; } = 0.5;

    /// <summary>How late those messages arrive.</summary>
    /// <value>Default 200 ms to 1 s, evenly distributed.</value>
    public (TimeSpan From, TimeSpan To) Lateness { get; set; } = (TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1));

    /// <summary>The share of messages that arrives twice.</summary>
    /// <value>0 … 1; default 0. Streams never do that, but a peer that sends again after it has reconnected may.</value>
    public double Duplication { get; set; }

    /// <summary>The least delay.</summary>
    /// <value>Default 0.5 ms.</value>
    public TimeSpan Delay { get; set; } = TimeSpan.FromMilliseconds(0.5);

    /// <summary>Added to the delay, evenly distributed from 0.</summary>
    /// <value>Default 2 ms.</value>
    public TimeSpan Jitter { get; set; } = TimeSpan.FromMilliseconds(2);
}
