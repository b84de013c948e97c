using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.Hosting;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A process and the host that it runs on.</summary>
internal sealed record Machine(NetworkHost Host, ChildProcess Process);

/// <summary>The servers and the caller of one system, each on a host of its own and with a certificate of its own.</summary>
/// <param name="outage">The event, which decides the number of servers and the network between the hosts.</param>
/// <param name="system">The system.</param>
/// <param name="logFolder">The folder for the log files; null for no logs.</param>
internal sealed class Deployment(Outage outage, OutageSystem system, string? logFolder) : IAsyncDisposable
{
    private const string AnyAddress = "0.0.0.0";

    // .NET limits the heap to three quarters of a container of 256 MiB.
    private const int SmallServerHeapBytes = 192 << 20;
    private const int SmallServerDataMebibytes = 90;

    // Many processes start at once, on few cores.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    // Twice the time that a host waits for its calls when it stops.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    // The hosts share this machine's cores, so their runtimes don't spin or profile. That only costs them peak throughput.
    private static readonly Dictionary<string, string> Frugal = new()
    {
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_TieredPGO"] = "0",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-outage-");
    private readonly List<NetworkHost> _hosts = [];
    private readonly List<Machine> _machines = [];
    private CpuLimit? _cpuLimit;

    public IReadOnlyList<Machine> Servers => _machines[..^1];

    public Machine Caller => _machines[^1];

    /// <summary>The host that opens the connections.</summary>
    public NetworkHost Dialer => system.HasAgent ? _hosts[0] : CallerHost;

    /// <summary>The caller's DNS server; null if the event needs none.</summary>
    public NameServer? NameServer { get; private set; }

    /// <summary>The protocols of the caller's connections after the start.</summary>
    public string Protocols { get; private set; } = "";

    /// <summary>The address in front of the hosts that are dialed; null if they're reached directly.</summary>
    private VirtualService? Service { get; set; }

    private NetworkHost CallerHost => _hosts[outage.Servers];

    // The storm measures handshakes, so both systems must do the same work in them.
    private bool IsAnonymous => outage.Disturbance == Disturbance.Restart;

    /// <summary>Returns when each server that the caller knows has answered it.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        CreateNetwork();
        using var authority = ClusterAuthority.Create(Path.Combine(_folder.FullName, "authority"), "outages");
        foreach (var (index, host) in _hosts.Index())
        {
            var name = FindName(index);
            using var certificate = system.HasAgent && host == Dialer
                ? authority.IssueAgent(FindCertificates(index), name)
                : authority.IssueMember(FindCertificates(index), name, ListNames(host));
            var wrapper = index == outage.Servers ? NameServer?.Enter : null;
            _machines.Add(new Machine(host, StartProcess(index, name, wrapper ?? [])));
            await _machines[index].Process.SendAsync(LineProtocol.Run, CreatePlan(index));
        }

        foreach (var server in Servers)
        {
            await server.Process.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
        }

        Protocols = await Caller.Process.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
    }

    /// <summary>Sends SIGTERM to the first server, restarts it with a limit, and returns when it listens.</summary>
    public async Task RestartServerAsync(double processors, CancellationToken cancellationToken)
    {
        _cpuLimit = CpuLimit.Create(processors);
        var (host, stopped) = _machines[0];
        await stopped.SignalAsync("TERM");
        await stopped.WaitForExitAsync(StopTimeout, cancellationToken);
        var started = StartProcess(0, $"{FindName(0)}-restarted", _cpuLimit.Enter);
        _machines[0] = new Machine(host, started);
        await stopped.DisposeAsync();
        await started.SendAsync(LineProtocol.Run, CreatePlan(0));
        await started.ReceiveAsync<string>(LineProtocol.Ready, StartTimeout, cancellationToken);
    }

    /// <summary>Lets the Service lead to a host that doesn't know the open connections.</summary>
    public void ReplaceReplica() => Service!.SendTo(system.HasAgent ? AddHost() : _hosts[1]);

    /// <summary>Takes the ids of the calls that handlers have begun on any server.</summary>
    public List<long> TakeBegun() =>
        [.. Servers.SelectMany(static server => server.Process.TakeAll<long>(LineProtocol.Begin))];

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_machines.Select(static machine => machine.Process.DisposeAsync().AsTask()));
        if (NameServer is not null)
        {
            await NameServer.DisposeAsync();
        }

        _cpuLimit?.Dispose();
        _hosts.ForEach(static host => host.Dispose());
        _folder.Delete(recursive: true);
    }

    private void CreateNetwork()
    {
        while (_hosts.Count <= outage.Servers)
        {
            AddHost();
        }

        if (outage.Disturbance == Disturbance.ReplaceReplica)
        {
            // The Service begins with one replica, so that all connections go to the replica that will leave.
            Service = new VirtualService(Dialer);
            Service.SendTo(system.HasAgent ? CallerHost : _hosts[0]);
        }

        if (outage.Disturbance == Disturbance.LoseQuery)
        {
            NameServer = new NameServer(_hosts[0], _folder.FullName);
        }
    }

    private NetworkHost AddHost()
    {
        _hosts.Add(NetworkHost.Create());
        return _hosts[^1];
    }

    /// <summary>Lists the names under which a host can be called.</summary>
    private IEnumerable<string> ListNames(NetworkHost host)
    {
        yield return host.Address;
        if (Service is not null)
        {
            yield return Service.Address;
        }

        if (NameServer is not null)
        {
            yield return NameServer.Name;
        }
    }

    private ChildProcess StartProcess(int index, string name, string[] wrapper)
    {
        var build = index < outage.Servers ? system.ServerBuild : null;
        string[] command = [.. _hosts[index].Enter, .. wrapper, .. build?.Command ?? ChildProcess.ThisProgram];
        var environment = new Dictionary<string, string>(Frugal);
        if (IsAnonymous)
        {
            environment["RpcNet__Authorization__AllowAnonymous"] = "true";
        }

        if (IsSmall(index))
        {
            environment["DOTNET_GCHeapHardLimit"] = $"{SmallServerHeapBytes:X}";
        }

        return ChildProcess.StartBehind(command, name, environment, FindLog(name), OutageProcess.Command);
    }

    private HostPlan CreatePlan(int index)
    {
        string[] servers = [.. _hosts.Take(outage.Servers).Select(static host => host.Address)];
        var level = logFolder is null ? LogLevel.Error : LogLevel.Information;
        var plan = new HostPlan(system.Id, _hosts[index].Address, servers, FindCertificates(index), level)
        {
            TunesGrpc = Outage.Networks.Contains(outage) || Outage.ManyStreams.Contains(outage),
            OwnMebibytes = IsSmall(index) ? SmallServerDataMebibytes : 0,
            IsAnonymous = IsAnonymous,
        };
        if (system.HasAgent)
        {
            return plan with { Hub = Service?.Address ?? CallerHost.Address };
        }

        if (Service is null)
        {
            return plan;
        }

        if (index == outage.Servers)
        {
            return plan with { Servers = [Service.Address] };
        }

        // Like a pod, a replica listens on all addresses and doesn't know the other replica.
        return plan with { Address = AnyAddress, Servers = [AnyAddress] };
    }

    private bool IsSmall(int index) => outage.Disturbance == Disturbance.CrowdServer && index < outage.Servers;

    private string FindName(int index) => index < outage.Servers ? $"worker-{index}" : "caller";

    private string FindCertificates(int index) => Path.Combine(_folder.FullName, FindName(index));

    private string? FindLog(string name)
    {
        var label = system.Label.Replace('/', '-').Replace(' ', '-');
        return logFolder is null ? null : Path.Combine(logFolder, $"{outage.Name}-{label}-{name}.log");
    }
}
