namespace RpcNet.CallBenchmarks.Paths;

/// <summary>What a network path does to packets, in each direction.</summary>
/// <param name="RoundTripMs">The round trip of an empty path.</param>
/// <param name="LossPercent">The share of packets that are lost at random.</param>
internal sealed record PathShape(int RoundTripMs, double LossPercent)
{
    /// <summary>The rate of the bottleneck; 0 if there's none.</summary>
    public int MegabitsPerSecond { get; init; }

    /// <summary>How long a packet may wait at the bottleneck. A packet that would wait longer is dropped.</summary>
    public int QueueMs { get; init; }

    /// <summary>Makes the bottleneck a policer: it has no queue, and lets a burst of this many full packets pass.</summary>
    public int BurstPackets { get; init; }

    public override string ToString()
    {
        var text = $"round trip {RoundTripMs} ms, {LossPercent} % loss";
        if (BurstPackets > 0)
        {
            return $"{text}, {MegabitsPerSecond} Mbit/s with bursts of {BurstPackets} packets";
        }

        return MegabitsPerSecond == 0 ? text : $"{text}, {MegabitsPerSecond} Mbit/s with a queue of {QueueMs} ms";
    }
}
