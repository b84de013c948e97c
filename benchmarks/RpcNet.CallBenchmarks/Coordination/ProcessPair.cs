using System.Diagnostics;
using RpcNet.Hosting;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Paths;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>The servers and the client of one system, each in a process of its own.</summary>
internal sealed class ProcessPair(CompareOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("rpcnet-benchmark-");
    private readonly List<ChildProcess> _servers = [];
    private ChildProcess _client = null!;
    private WindowResult? _start;

    /// <exception cref="ChildFailedException">One of them did not start.</exception>
    public static async Task<ProcessPair> StartAsync(
        LoadSystem system, Scenario scenario, int cores, CompareOptions options, CancellationToken cancellationToken)
    {
        var pair = new ProcessPair(options);
        try
        {
            await pair.StartProcessesAsync(system, scenario, cores, cancellationToken);
            return pair;
        }
        catch
        {
            await pair.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs one window and reads both processes at both ends of its measured part.</summary>
    /// <exception cref="ChildFailedException">A process failed; the pair is of no more use.</exception>
    public async Task<PairResult> RunAsync(WorkOrder order, CancellationToken cancellationToken)
    {
        await _client.SendAsync(LineProtocol.Run, order);
        await _client.ReceiveAsync<bool>(LineProtocol.Begin, TimeSpan.FromSeconds(order.RampSeconds) + AnswerTimeout, cancellationToken);
        var before = await ReadServerAsync(LineProtocol.Meter, cancellationToken);
        var serverThreads = ReadThreads(_servers);
        var clientThreads = ReadThreads([_client]);
        await _client.ReceiveAsync<bool>(LineProtocol.Measured, TimeSpan.FromSeconds(order.Seconds) + AnswerTimeout, cancellationToken);
        var after = await ReadServerAsync(LineProtocol.Meter, cancellationToken);
        var serverThread = BusiestThread.Find(serverThreads, ReadThreads(_servers));
        var clientThread = BusiestThread.Find(clientThreads, ReadThreads([_client]));
        var result = await _client.ReceiveAsync<WindowResult>(LineProtocol.End, AnswerTimeout, cancellationToken);
        return new PairResult(result, before, after) { ServerThread = serverThread, ClientThread = clientThread };
    }

    /// <summary>Opens idle connections, reads the server's memory before and with them, and closes them.</summary>
    /// <exception cref="ChildFailedException">A process failed; the pair is of no more use.</exception>
    public async Task<IdleResult> HoldAsync(int connections, TimeSpan settle, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var before = await ReadServerAsync(LineProtocol.Collect, cancellationToken);
        var started = Stopwatch.GetTimestamp();
        await OpenAsync(connections, timeout, cancellationToken);
        var elapsed = Stopwatch.GetElapsedTime(started);
        await Task.Delay(settle, cancellationToken);
        var with = await ReadServerAsync(LineProtocol.Collect, cancellationToken);
        await _client.SendAsync(LineProtocol.Release, true);
        await _client.ReceiveAsync<bool>(LineProtocol.Release, timeout, cancellationToken);
        return new IdleResult(connections, elapsed.TotalSeconds, before, with);
    }

    /// <summary>Has the client open further connections, and keep them.</summary>
    public async Task OpenAsync(int connections, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await _client.SendAsync(LineProtocol.Hold, connections);
        await _client.ReceiveAsync<int>(LineProtocol.Hold, timeout, cancellationToken);
    }

    /// <summary>Returns what the processes of a pattern have used for their start, as a window with one call.</summary>
    public async Task<PairResult> ReadStartAsync(CancellationToken cancellationToken) =>
        new(_start!, ProcessReading.Zero, await ReadServerAsync(LineProtocol.Meter, cancellationToken));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Prepend(_client).OfType<ChildProcess>().Select(static p => p.DisposeAsync().AsTask()));
        _certificates.Delete(recursive: true);
    }

    private async Task StartProcessesAsync(LoadSystem system, Scenario scenario, int cores, CancellationToken cancellationToken)
    {
        // A server collects as ASP.NET Core's template has it, a client as console programs do; all systems alike.
        Dictionary<string, string> clientEnvironment = new() { [LoadHost.CertificatesVariable] = _certificates.FullName };
        if (scenario.Path is not null)
        {
            clientEnvironment[SimulatedPath.Variable] = "1";
        }

        if (options.Processors is { } processors)
        {
            clientEnvironment["DOTNET_PROCESSOR_COUNT"] = $"{processors}";
        }

        Dictionary<string, string> serverEnvironment = new(clientEnvironment) { ["DOTNET_gcServer"] = "1" };
        var program = system.Build?.Command ?? ChildProcess.ThisProgram;
        var id = system.Build is null ? system.Id : $"rpcnet/{system.Engine}";
        if (scenario.Kind == WorkKind.Pattern)
        {
            await StartApplicationsAsync(
                arguments => ChildProcess.Start(program, $"The server of {system.Id}", cores, serverEnvironment, arguments),
                arguments => ChildProcess.Start(program, $"The client of {system.Id}", cores, clientEnvironment, arguments),
                id, cancellationToken);
            return;
        }

        string[] arguments = scenario switch
        {
            { Servers: > 1 } => ["server", id, "--worker"],
            { Listeners: > 1 } => ["server", id, "--listeners", $"{scenario.Listeners}"],
            _ => ["server", id],
        };
        List<string> addresses = [];
        while (_servers.Count < scenario.Servers)
        {
            _servers.Add(ChildProcess.Start(program, $"The server of {system.Id}", cores, serverEnvironment, arguments));
            for (var i = 0; i < scenario.Listeners; i++)
            {
                var address = await _servers[^1].ReceiveAsync<ServerAddress>(LineProtocol.Ready, StartTimeout, cancellationToken);
                addresses.Add($"{address.Port},{address.Certificate}");
            }
        }

        // Builds without such scenarios don't know --scenario.
        string[] client = scenario.HasManyConnections ? ["client", id, "--scenario", scenario.Name] : ["client", id];
        _client = ChildProcess.Start(program, $"The client of {system.Id}", cores, clientEnvironment, [.. client, "--server", .. addresses]);
        await _client.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
    }

    private async Task StartApplicationsAsync(
        Func<string[], ChildProcess> startServer, Func<string[], ChildProcess> startClient, string id, CancellationToken cancellationToken)
    {
        using var authority = ClusterAuthority.Create(Path.Combine(_certificates.FullName, "authority"), "patterns");
        var (server, client) = (Issue("server"), Issue("client"));
        var started = Stopwatch.GetTimestamp();
        _servers.Add(startServer([ApplicationProcess.Server, id, server]));
        var port = await _servers[0].ReceiveAsync<int>(LineProtocol.Ready, StartTimeout, cancellationToken);
        _client = startClient([ApplicationProcess.Client, id, client, $"{port}"]);
        var used = await _client.ReceiveAsync<ProcessReading>(LineProtocol.Ready, StartTimeout, cancellationToken);
        _start = WindowResult.OfOneCall(Stopwatch.GetElapsedTime(started), used);

        string Issue(string name)
        {
            var folder = Path.Combine(_certificates.FullName, name);
            authority.IssueMember(folder, name, ["127.0.0.1"]).Dispose();
            return folder;
        }
    }

    private ThreadTimes[] ReadThreads(IEnumerable<ChildProcess> processes) =>
        options.MeasuresThreads && OperatingSystem.IsLinux() ? [.. processes.Select(static p => ThreadTimes.Read(p.Id))] : [];

    /// <summary>Returns the sum of the servers' readings.</summary>
    private async Task<ProcessReading> ReadServerAsync(string command, CancellationToken cancellationToken)
    {
        var readings = await Task.WhenAll(_servers.Select(async server =>
        {
            await server.SendAsync(command, true);
            return await server.ReceiveAsync<ProcessReading>(command, AnswerTimeout, cancellationToken);
        }));
        return readings.Aggregate(static (a, b) => a + b);
    }
}

/// <summary>One window as both processes saw it.</summary>
internal sealed record PairResult(WindowResult Client, ProcessReading ServerBefore, ProcessReading ServerAfter)
{
    /// <summary>The rate of the TCP download that shared the path.</summary>
    public double TcpMegabytesPerSecond { get; init; }

    public BusiestThread? ServerThread { get; init; }

    public BusiestThread? ClientThread { get; init; }

    public double CompilerSeconds => (Client.After + ServerAfter).CompilerSeconds - (Client.Before + ServerBefore).CompilerSeconds;
}

/// <summary>A server's memory before and with idle connections.</summary>
internal sealed record IdleResult(int Connections, double Seconds, ProcessReading Before, ProcessReading With);
