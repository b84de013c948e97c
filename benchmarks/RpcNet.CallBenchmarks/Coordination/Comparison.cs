using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Paths;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.CallBenchmarks.Reports;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>
/// Runs every scenario on every system. All systems are up at once and take turns window by window, in another order
/// each round, so that a disturbance of the machine hits all of them alike.
/// </summary>
internal sealed class Comparison(CompareOptions options, Progress progress) : IAsyncDisposable
{
    // Warm processes spend less than this share of the time in the JIT compiler, for this many seconds in a row.
    private const double QuietCompiler = 0.02;
    private const int QuietSeconds = 3;
    private const int MaxWarmUpSeconds = 40;

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly Dictionary<LoadSystem, ProcessPair> _pairs = [];
    private readonly List<ResultRow> _rows = [];
    private int _cores;
    private Scenario? _scenario;

    /// <summary>Systems asked for that cannot run here, and why.</summary>
    public List<(string Name, string Reason)> Unavailable { get; } = [];

    /// <summary>Runs everything; rows come in the order of scenarios.</summary>
    public async Task<IReadOnlyList<ResultRow>> RunAsync(CancellationToken cancellationToken)
    {
        var systems = SelectSystems();
        var points = options.Scenarios.SelectMany(s => Levels(s).Select(c => (Scenario: s, Concurrency: c))).ToList();
        progress.Start(points.Sum(p => systems.Count(s => s.CanRun(p.Scenario))) * (options.Rounds + 1) * options.Cores.Count);
        foreach (var cores in options.Cores)
        {
            await DropPairsAsync();
            _cores = cores;
            await RunPointsAsync(systems, points, cancellationToken);
        }

        progress.Finish();
        return _rows;
    }

    public async ValueTask DisposeAsync() => await DropPairsAsync();

    private async Task RunPointsAsync(
        List<LoadSystem> systems, List<(Scenario Scenario, int Concurrency)> points, CancellationToken cancellationToken)
    {
        foreach (var (scenario, concurrency) in points)
        {
            // A connection remembers what it has learned about its path.
            if (scenario.Topology != _scenario?.Topology || scenario.Path is not null || _scenario?.Path is not null)
            {
                await DropPairsAsync();
            }

            _scenario = scenario;
            using var path = scenario.Path is null ? null : CreatePath(scenario.Path);
            var able = systems.Where(s => s.CanRun(scenario)).ToList();
            var rows = await (scenario switch
            {
                { Kind: WorkKind.Idle } => RunIdleAsync(scenario, able, concurrency, cancellationToken),
                { Pattern: Pattern.Start or Pattern.Quiet } => RunWithoutLoadAsync(scenario, able, concurrency, cancellationToken),
                _ => RunWindowsAsync(scenario, able, concurrency, cancellationToken),
            });
            var unable = systems.Except(able).Where(static s => s.Kinds is not [WorkKind.Overload]);
            rows.AddRange(unable.Select(s => EmptyRow(scenario, s, concurrency) with { Note = "has no such work" }));

            // Compared is the best of grpc's configurations, for the rate and for the processor time.
            var grpc = rows.Where(static r => r.System == "grpc" && r.CallsPerSecond > 0).ToList();
            _rows.AddRange(grpc.Count == 0 ? rows : rows.Select(r => r with
            {
                RatioToGrpc = r.CallsPerSecond / grpc.Max(static g => g.CallsPerSecond),
                CpuRatioToGrpc = r.CallsPerCpuSecond / grpc.Max(static g => g.CallsPerCpuSecond),
            }));
        }
    }

    private SimulatedPath CreatePath(PathShape shape)
    {
        try
        {
            return new SimulatedPath(shape, tcpCongestionControl: options.TcpCongestionControl);
        }
        catch (IOException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private IReadOnlyList<int> Levels(Scenario scenario) => scenario.Kind switch
    {
        WorkKind.Idle => [options.Connections],
        _ => scenario.Concurrency ?? options.Concurrency,
    };

    private List<LoadSystem> SelectSystems()
    {
        List<LoadSystem> selected = [];
        foreach (var name in options.Systems)
        {
            var named = LoadSystem.All.Where(s => s.Name == name || s.Id == name).ToList();
            if (named.Count == 0)
            {
                throw new UsageException(
                    $"there is no system '{name}'; known are {string.Join(", ", LoadSystem.All.Select(static s => s.Name).Distinct())}");
            }

            foreach (var system in named)
            {
                if (system.Unavailable is { } reason)
                {
                    Unavailable.Add((system.Id, reason));
                }
                else
                {
                    selected.Add(system);
                }
            }
        }

        var engines = selected.Where(static s => s.Name == "rpcnet").ToList();
        foreach (var build in options.OtherBuilds.Select(OtherBuild.Load))
        {
            selected.AddRange(engines.Select(s => s with { Name = $"{s.Name}@{build.Name}", Build = build }));
        }

        return selected;
    }

    private async Task<List<ResultRow>> RunWindowsAsync(
        Scenario scenario, List<LoadSystem> systems, int concurrency, CancellationToken cancellationToken)
    {
        var windows = systems.ToDictionary(static s => s, static _ => new List<PairResult>());
        var failures = new Dictionary<LoadSystem, string>();
        var orders = new Dictionary<LoadSystem, WorkOrder>();
        for (var round = 0; round <= options.Rounds; round++)
        {
            await using var otherWork = scenario.IsBusy && round > 0 ? await StartOtherWorkAsync(cancellationToken) : null;
            for (var i = 0; i < systems.Count; i++)
            {
                var system = systems[(i + round) % systems.Count];
                progress.Step($"{scenario.Name} {concurrency}, {(round == 0 ? "warm-up" : $"round {round}/{options.Rounds}")}: {system.Id}");
                if (failures.ContainsKey(system))
                {
                    continue;
                }

                try
                {
                    var pair = await GetPairAsync(system, cancellationToken);
                    if (round == 0)
                    {
                        orders[system] = await WarmUpAsync(pair, scenario, concurrency, cancellationToken);
                    }
                    else
                    {
                        await using var flow = scenario.HasTcpFlow ? new TcpFlow() : null;
                        var window = await pair.RunAsync(orders[system], cancellationToken);
                        windows[system].Add(window with { TcpMegabytesPerSecond = flow?.MegabytesPerSecond ?? 0 });
                    }
                }
                catch (ChildFailedException e)
                {
                    failures[system] = e.Message;
                    await DropPairAsync(system);
                }
            }
        }

        return [.. systems.Select(s => failures.TryGetValue(s, out var failure)
            ? EmptyRow(scenario, s, concurrency) with { Errors = 1, Note = failure }
            : EmptyRow(scenario, s, concurrency).With(scenario, windows[s]))];
    }

    private async Task<ChildProcess> StartOtherWorkAsync(CancellationToken cancellationToken)
    {
        var process = ChildProcess.Start("The other work", _cores, new Dictionary<string, string>(), "busy");
        await process.ReceiveAsync<bool>(LineProtocol.Ready, IdleTimeout, cancellationToken);
        return process;
    }

    /// <summary>Warms the scenario up and makes the order for its windows.</summary>
    private async Task<WorkOrder> WarmUpAsync(ProcessPair pair, Scenario scenario, int concurrency, CancellationToken cancellationToken)
    {
        var order = scenario.CreateOrder(concurrency, options.Seconds);
        if (scenario.Kind == WorkKind.Overload)
        {
            // Each window warms up by itself, so that the first one meets a server that has never been overloaded.
            return order with { RampSeconds = Math.Max(order.RampSeconds, options.WarmUpSeconds) };
        }

        if (scenario.StreamShare < 1)
        {
            // Half of a rate needs the rate: the stream alone, on this connection, now.
            var alone = await pair.RunAsync(
                order with { Kind = WorkKind.Receive, PayloadBytes = Scenario.BulkMessageBytes, Seconds = options.WarmUpSeconds }, cancellationToken);
            var bytesPerSecond = alone.Client.Items / alone.Client.Seconds * Scenario.BulkMessageBytes;
            return order with { StreamBytesPerSecond = (long)(bytesPerSecond * scenario.StreamShare) };
        }

        if (scenario.After is { } name && Scenario.Select([name]) is [{ Concurrency: [var workers] } earlier])
        {
            await pair.RunAsync(earlier.CreateOrder(workers, options.Seconds), cancellationToken);
        }

        // The first calls wait for the handshakes, and many handshakes can take longer than a window.
        if (options.WarmUpSeconds > 0 || scenario.HasManyConnections)
        {
            await pair.RunAsync(order with { Seconds = options.WarmUpSeconds }, cancellationToken);
        }

        if (scenario.Path is not null)
        {
            return order;
        }

        // Four processes on two cores can take twenty seconds to reach their optimized code.
        for (var (seconds, quiet) = (0, 0); options.WarmUpSeconds >= 1 && seconds < MaxWarmUpSeconds && quiet < QuietSeconds; seconds++)
        {
            var window = await pair.RunAsync(order with { Seconds = 1, RampSeconds = 0 }, cancellationToken);
            quiet = window.CompilerSeconds < QuietCompiler ? quiet + 1 : 0;
        }

        return order;
    }

    private async Task<List<ResultRow>> RunIdleAsync(
        Scenario scenario, List<LoadSystem> systems, int connections, CancellationToken cancellationToken)
    {
        List<ResultRow> rows = [];
        foreach (var system in systems)
        {
            progress.Step($"{scenario.Name} {connections}: {system.Id}", options.Rounds + 1);
            try
            {
                // Fresh processes: memory that earlier work left behind is no memory of connections.
                await DropPairAsync(system);
                var pair = await GetPairAsync(system, cancellationToken);
                rows.Add(EmptyRow(scenario, system, connections)
                    .With(await pair.HoldAsync(connections, SettleTime, IdleTimeout, cancellationToken)));
            }
            catch (ChildFailedException e)
            {
                rows.Add(EmptyRow(scenario, system, connections) with { Errors = 1, Note = e.Message });
                await DropPairAsync(system);
            }
        }

        return rows;
    }

    private async Task<List<ResultRow>> RunWithoutLoadAsync(
        Scenario scenario, List<LoadSystem> systems, int concurrency, CancellationToken cancellationToken)
    {
        progress.Step($"{scenario.Name} {concurrency}", systems.Count * (options.Rounds + 1));
        var runs = new PatternRuns(s => ProcessPair.StartAsync(s, scenario, _cores, options, cancellationToken), cancellationToken);
        try
        {
            var windows = await (scenario.Pattern == Pattern.Start
                ? runs.MeasureStartsAsync(systems, options.Rounds)
                : runs.MeasureQuietAsync(systems, scenario, concurrency));
            return [.. systems.Select((s, i) => EmptyRow(scenario, s, concurrency).With(scenario, windows[i]))];
        }
        catch (ChildFailedException e)
        {
            return [.. systems.Select(s => EmptyRow(scenario, s, concurrency) with { Errors = 1, Note = e.Message })];
        }
    }

    private ResultRow EmptyRow(Scenario scenario, LoadSystem system, int concurrency) => new()
    {
        Scenario = scenario.Name,
        System = system.Name,
        Engine = system.Engine,
        Concurrency = concurrency,
        PayloadBytes = scenario.PayloadBytes,
        Cores = _cores,
        Processors = options.Processors,
    };

    private async Task<ProcessPair> GetPairAsync(LoadSystem system, CancellationToken cancellationToken)
    {
        if (!_pairs.TryGetValue(system, out var pair))
        {
            _pairs[system] = pair = await ProcessPair.StartAsync(system, _scenario!, _cores, options, cancellationToken);
        }

        return pair;
    }

    private async Task DropPairsAsync()
    {
        foreach (var system in _pairs.Keys.ToArray())
        {
            await DropPairAsync(system);
        }
    }

    private async Task DropPairAsync(LoadSystem system)
    {
        if (_pairs.Remove(system, out var pair))
        {
            await pair.DisposeAsync();
        }
    }
}
