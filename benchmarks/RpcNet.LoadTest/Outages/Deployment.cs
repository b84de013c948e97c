using Microsoft.Extensions.Logging;
using RpcNet.Hosting;
using RpcNet.LoadTest.Children;
using RpcNet.LoadTest.Coordination;

namespace RpcNet.LoadTest.Outages;

/// <summary>A process and the host that it runs on.</summary>
internal sealed record Machine(NetworkHost Host, ChildProcess Process);

/// <summary>The servers and the caller of one system, each on a host of its own and with a certificate of its own.</summary>
/// <param name="system">The system.</param>
/// <param name="logPrefix">The start of the log files' paths; null for no logs.</param>
internal sealed class Deployment(OutageSystem system, string? logPrefix) : IAsyncDisposable
{
    // Many processes start at once, on few cores.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    // The hosts share this machine's cores, so their runtimes don't spin or profile. That only costs them peak throughput.
    private static readonly Dictionary<string, string> Frugal = new()
    {
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_TieredPGO"] = "0",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-outage-");
    private readonly List<NetworkHost> _hosts = [];
    private readonly List<Machine> _machines = [];

    public IReadOnlyList<Machine> Servers => _machines[..^1];

    public Machine Caller => _machines[^1];

    /// <summary>The protocols of the caller's connections after the start.</summary>
    public string Protocols { get; private set; } = "";

    /// <summary>Returns when each server has answered the caller.</summary>
    public async Task StartAsync(int servers, CancellationToken cancellationToken)
    {
        while (_hosts.Count <= servers)
        {
            _hosts.Add(NetworkHost.Create());
        }

        string[] addresses = [.. _hosts.Take(servers).Select(static host => host.Address)];
        using var authority = ClusterAuthority.Create(Path.Combine(_folder.FullName, "authority"), "outages");
        foreach (var (index, host) in _hosts.Index())
        {
            var name = index < servers ? $"worker-{index}" : "caller";
            var certificates = Path.Combine(_folder.FullName, name);
            authority.IssueMember(certificates, name, [host.Address]).Dispose();
            var process = ChildProcess.StartBehind(host.Enter, name, Frugal, FindLog(name), OutageProcess.Command);
            _machines.Add(new Machine(host, process));
            var level = logPrefix is null ? LogLevel.Error : LogLevel.Information;
            await process.SendAsync(LineProtocol.Run, new HostPlan(system.Id, host.Address, addresses, certificates, level));
        }

        foreach (var server in Servers)
        {
            await server.Process.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
        }

        Protocols = await Caller.Process.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_machines.Select(static machine => machine.Process.DisposeAsync().AsTask()));
        _hosts.ForEach(static host => host.Dispose());
        _folder.Delete(recursive: true);
    }

    private string? FindLog(string name) => logPrefix is null ? null : $"{logPrefix}-{name}.log";
}
