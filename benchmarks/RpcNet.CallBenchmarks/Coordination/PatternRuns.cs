using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>Measures the two patterns that have no load: the start, and quiet channels. Both need fresh processes.</summary>
/// <param name="start">Starts a system's processes.</param>
internal sealed class PatternRuns(Func<LoadSystem, Task<ProcessPair>> start, CancellationToken cancellationToken)
{
    // A whole number of the periods in which idle connections send something.
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The systems take turns. The first round isn't counted, because it brings the files into memory.</summary>
    public async Task<List<PairResult>[]> MeasureStartsAsync(IReadOnlyList<LoadSystem> systems, int rounds)
    {
        var results = systems.Select(static _ => new List<PairResult>()).ToArray();
        for (var round = 0; round <= rounds; round++)
        {
            foreach (var (index, system) in systems.Index())
            {
                await using var pair = await start(system);
                results[index].Add(await pair.ReadStartAsync(cancellationToken));
            }
        }

        return [.. results.Select(static r => r[1..])];
    }

    /// <summary>All systems are quiet at the same time. A second counts as a call.</summary>
    public async Task<List<PairResult>[]> MeasureQuietAsync(IReadOnlyList<LoadSystem> systems, Scenario scenario, int channels)
    {
        List<ProcessPair> pairs = [];
        try
        {
            foreach (var system in systems)
            {
                pairs.Add(await start(system));
                await pairs[^1].OpenAsync(channels, OpenTimeout, cancellationToken);
            }

            // The first reading makes the processes compile the code that takes it.
            await Task.WhenAll(pairs.Select(pair => pair.RunAsync(scenario.CreateOrder(1, seconds: 0.1), cancellationToken)));
            var order = scenario.CreateOrder(1, QuietTime.TotalSeconds) with { RampSeconds = QuietTime.TotalSeconds };
            var windows = await Task.WhenAll(pairs.Select(pair => pair.RunAsync(order, cancellationToken)));
            var perSecond = windows.Select(static w => w with { Client = w.Client with { Calls = (long)w.Client.Seconds } });
            return [.. perSecond.Select(static w => new List<PairResult> { w })];
        }
        finally
        {
            await Task.WhenAll(pairs.Select(static pair => pair.DisposeAsync().AsTask()));
        }
    }
}
