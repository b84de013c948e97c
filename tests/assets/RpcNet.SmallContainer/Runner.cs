using System.Diagnostics;
using System.Net;
using System.Text.Json;
using RpcNet.Hosting;
using RpcNet.Testing.FaultProxy;

namespace RpcNet.SmallContainer;

/// <summary>Starts the processes of a workload, and is its light caller.</summary>
internal sealed class Runner(Workload workload, string port, string webPort) : IAsyncDisposable
{
    private readonly List<Process> _processes = [];
    private readonly List<UdpFaultProxy> _proxies = [];
    private readonly IPEndPoint _server = IPEndPoint.Parse($"127.0.0.1:{port}");

    public async Task<WorkloadResult> RunAsync()
    {
        var server = await StartAsync(isInContainer: true, "serve", port, webPort);
        var clients = await Task.WhenAll(
            workload.Loads.Select((load, i) => StartAsync(load.IsInContainer, "call", $"{FindPath(load)}", webPort, $"{i}")).ToList());
        await using var channel = await RpcClient.ConnectAsync($"{_server}", static o => o.DefaultTimeout = TimeSpan.FromSeconds(10));
        var light = channel.CreateClient<ITransfers>();
        var zero = DateTime.UtcNow.Ticks;
        Array.ForEach(clients, client => client.StandardInput.WriteLine(zero));

        var results = Task.WhenAll(clients.Select(ReadResultAsync));
        using var web = new HttpClient();
        var kind = workload.Loads[0].Kind is "get" or "put" ? workload.Loads[0].Kind : "put-stream";
        var calls = new Calls(new Load(kind, Calls: 1, Bytes: 1000), Pause.None, web);
        List<string> outcomes = [];
        do
        {
            outcomes.Add(await calls.MakeAsync(light));
        }
        while (await Task.WhenAny(results, Task.Delay(100)) != results);

        var use = server.HasExited ? null : await light.ReportAsync();
        return new WorkloadResult(use, outcomes.CountBy(static outcome => outcome).ToDictionary(), await results);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.Dispose();
        }

        await Task.WhenAll(_proxies.Select(static proxy => proxy.DisposeAsync().AsTask()));
    }

    private static async Task<LoadResult> ReadResultAsync(Process client) => await client.StandardOutput.ReadLineAsync() is { } line
        ? JsonSerializer.Deserialize<LoadResult>(line)!
        : new LoadResult(new() { ["ClientCrashed"] = 1 }, Seconds: 0, new MemoryUse(0, 0, 0, 0, 0));

    private IPEndPoint FindPath(Load load)
    {
        if (load is { RoundTripMilliseconds: 0, Megabits: 0 })
        {
            return _server;
        }

        _proxies.Add(new UdpFaultProxy(_server));
        _proxies[^1].SetFaults(new UdpFaults
        {
            Delay = TimeSpan.FromMilliseconds(load.RoundTripMilliseconds / 2.0),
            BytesPerSecond = load.Megabits == 0 ? null : load.Megabits * 125_000L,
        });
        return _proxies[^1].EndPoint;
    }

    private async Task<Process> StartAsync(bool isInContainer, params string[] arguments)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, [JsonSerializer.Serialize(workload), .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        if (isInContainer)
        {
            // What .NET would find in a container of that size.
            var bytes = (long)workload.ContainerMiB << 20;
            start.Environment["DOTNET_GCHeapHardLimit"] = $"0x{bytes / 4 * 3:X}";
            start.Environment["DOTNET_GCTotalPhysicalMemory"] = $"0x{bytes:X}";
            start.Environment["DOTNET_gcServer"] = workload.HasServerGC ? "1" : "0";
        }

        if (!workload.HasBudget)
        {
            start.Environment["RpcNet__MemoryBudgetBytes"] = $"{1L << 40}";
        }

        var process = Process.Start(start)!;
        _processes.Add(process);
        _ = await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"'{arguments[0]}' didn't start.");
        return process;
    }
}
