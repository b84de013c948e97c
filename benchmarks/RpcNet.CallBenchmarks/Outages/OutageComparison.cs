using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Outages;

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
        var builds = options.OtherBuilds.Select(OtherBuild.Load).ToList();
        systems.AddRange(
        [
            .. from build in builds
               from system in systems
               where system.Name == "rpcnet"
               select system with { ServerBuild = build },
        ]);
        NetworkHost.StartRouter();
        if (options.LogFolder is { } folder)
        {
            Directory.CreateDirectory(folder);
        }

        List<OutageRow> rows = [];
        var pairs =
            from asked in options.Outages
            from system in systems
            let outage = system.Adapt(asked)
            where outage is not null
            select (outage, system);
        foreach (var batch in pairs.Chunk(options.AtOnce))
        {
            Console.Error.WriteLine($"Running {string.Join(", ", batch.Select(static pair => $"{pair.outage.Name} {pair.system.Label}"))}");
            var runs = batch.Select(pair => CreateRun(pair.outage, pair.system, options.LogFolder)).ToList();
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

    private static IOutageRun CreateRun(Outage outage, OutageSystem system, string? logFolder) =>
        outage.IsScripted ? new ScriptedRun(outage, system, logFolder) : new OutageRun(outage, system, logFolder);
}
