using System.Diagnostics;
using System.Net;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>dnsmasq on the router, with the records that a headless service of Kubernetes has: a name stands for all pods' addresses.</summary>
internal sealed class NameServer : IAsyncDisposable
{
    public const string Domain = "default.svc.cluster.local";

    private readonly ChildProcess _process;
    private readonly string _file;
    private readonly HashSet<(IPAddress Address, string Name)> _records = [];

    private NameServer(ChildProcess process, string file)
    {
        _process = process;
        _file = file;
    }

    public static async Task<NameServer> StartAsync(HostNetwork network, string folder)
    {
        var file = Path.Combine(folder, "records");
        var log = Path.Combine(folder, "dnsmasq.log");
        await File.WriteAllTextAsync(file, "");
        var process = new ChildProcess(new ProcessStartInfo("nsenter", network.Router.Enter([
            "dnsmasq",
            "--keep-in-foreground",
            "--conf-file=/dev/null",
            "--user=root",
            "--pid-file=",
            $"--log-facility={log}",
            "--no-resolv",
            "--no-hosts",
            $"--addn-hosts={file}",
            "--local=/#/",
            "--local-ttl=5",
            "--bind-interfaces",
            .. network.RouterAddresses.Select(static a => $"--listen-address={a}"),
        ])));

        // Until it has started, the signal to read the records would end it.
        await Eventually.NothingMissing(
            async () => File.Exists(log) && (await File.ReadAllTextAsync(log)).Contains("started", StringComparison.Ordinal)
                ? null
                : $"dnsmasq hasn't started: {process.Output}",
            TimeSpan.FromMinutes(1));
        return new NameServer(process, file);
    }

    /// <summary>Adds a pod's addresses to its service's, and gives it a name of its own.</summary>
    public void Add(string service, NetworkHost pod) => Publish(() =>
    {
        foreach (var address in pod.Addresses)
        {
            _records.Add((address, $"{service}.{Domain}"));
            _records.Add((address, $"{pod.Name}.{service}.{Domain}"));
        }
    });

    /// <summary>Removes a pod's records.</summary>
    public void Remove(NetworkHost pod) => Publish(() => _records.RemoveWhere(r => pod.Addresses.Contains(r.Address)));

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private void Publish(Action change)
    {
        // Pods start at the same time, and dnsmasq may still be reading the file after an earlier change.
        lock (_records)
        {
            change();
            File.WriteAllLines($"{_file}.new", _records.Select(static r => $"{r.Address} {r.Name}"));
            File.Move($"{_file}.new", _file, overwrite: true);
        }

        // It reads the file again.
        _process.Signal(ProcessSignal.Hangup);
    }
}
