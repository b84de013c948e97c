using RpcNet.LoadTest.Coordination;

namespace RpcNet.LoadTest.Outages;

/// <summary>Runs each event for each system.</summary>
/// <remarks>
/// Several deployments run at once, because most of an event is waiting. They all start and warm up before the first event, so that no
/// starting process takes the processors from a measurement.
/// </remarks>
internal static class OutageComparison
{
    public static async Task<IReadOnlyList<OutageRow>> RunAsync(CompareOptions options, CancellationToken cancellationToken)
    {
        var systems = options.OutageSystems.Select(OutageSystem.Find).Distinct().ToList();
        NetworkHost.StartRouter();
        if (options.LogFolder is { } folder)
        {
            Directory.CreateDirectory(folder);
        }

        List<OutageRow> rows = [];
        foreach (var batch in options.Outages.SelectMany(_ => systems, static (outage, system) => (outage, system)).Chunk(options.AtOnce))
        {
            Console.Error.WriteLine($"Running {string.Join(", ", batch.Select(static pair => $"{pair.outage.Name} {pair.system.Id}"))}");
            var runs = batch.Select(pair => new OutageRun(pair.outage, pair.system, options.LogFolder)).ToList();
            try
            {
                await Task.WhenAll(runs.Select(run => run.PrepareAsync(cancellationToken)));
                rows.AddRange(await Task.WhenAll(runs.Select(run => run.MeasureAsync(cancellationToken))));
            }
            finally
            {
                await Task.WhenAll(runs.Select(static run => run.DisposeAsync().AsTask()));
            }
        }

        return rows;
    }
}
