using RpcNet.CallBenchmarks.Paths;

namespace RpcNet.CallBenchmarks.Bottlenecks;

/// <summary>Connections of RpcNet that share a bottleneck with as many TCP downloads.</summary>
/// <param name="Path">The bottleneck.</param>
/// <param name="Flows">The connections of each protocol.</param>
/// <param name="CallBytes">The size of each answer; 0 for one endless download.</param>
/// <param name="PauseMs">The mean time between an answer and the connection's next call.</param>
internal sealed record BottleneckCase(PathShape Path, int Flows, int CallBytes = 0, int PauseMs = 0)
{
    private static readonly BottleneckCase[] Downloads =
    [
        new(new(40, 0) { MegabitsPerSecond = 5, BurstPackets = 20 }, 1),
        new(new(40, 0) { MegabitsPerSecond = 5, QueueMs = 15 }, 1),
        new(new(40, 0) { MegabitsPerSecond = 50, QueueMs = 10 }, 8),
    ];

    /// <summary>The lines of small offices, with downloads and with calls.</summary>
    public static IEnumerable<BottleneckCase> Offices =>
    [
        .. Downloads,
        .. Downloads.Select(static c => c with { CallBytes = 60_000, PauseMs = 200 }),
        .. Downloads.Select(static c => c with { CallBytes = 600_000, PauseMs = 500 }),
    ];

    public static BottleneckCase Draw(Random random)
    {
        // Each doubling is equally likely.
        int Between(double low, double high) => (int)Math.Round(low * Math.Pow(high / low, random.NextDouble()));

        var path = new PathShape(Between(1, 150) - 1, 0) { MegabitsPerSecond = Between(2, 100) };
        if (random.Next(3) == 0)
        {
            path = path with { BurstPackets = Between(10, 100) };
        }
        else
        {
            path = path with { QueueMs = Between(5, 200) };
        }

        var flows = Between(1, 8);
        if (random.Next(3) == 0)
        {
            return new(path, flows);
        }

        return new(path, flows, CallBytes: 1000 * Between(10, 2000), PauseMs: Between(20, 2000));
    }

    public override string ToString()
    {
        var work = CallBytes == 0 ? "downloads" : $"calls of {CallBytes / 1000} KB, pauses of {PauseMs} ms";
        return $"{Path}; {Flows} + {Flows} flows; {work}";
    }
}
