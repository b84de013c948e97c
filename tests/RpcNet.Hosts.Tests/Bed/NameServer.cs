using System.Diagnostics;
using System.Net;

namespace RpcNet.Hosts.Tests.Bed;

/// <summary>dnsmasq on the router, with the records that a headless service of Kubernetes has: a name stands for all pods' addresses.</summary>
internal sealed class NameServer : IAsyncDisposable
{
    public const string Domain = "default.svc.cluster.local";

    private readonly Process _process;
    private readonly string _file;
    private readonly HashSet<(IPAddress Address, string Name)> _records = [];

    private NameServer(Process process, string file)
    {
        _process = process;
        _file = file;
    }

    public static async Task<NameServer> StartAsync(HostNetwork network, string folder)
    {
        var file = Path.Combine(folder, "records");
        var log = Path.Combine(folder, "dnsmasq.log");
        await File.WriteAllTextAsync(file, "");
        var process = Process.Start(new ProcessStartInfo("nsenter", network.Router.Enter([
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
        ])))!;

        // Until it has started, the signal to read the records would end it.
        await Wait.UntilAsync(
            async () => File.Exists(log) && (await File.ReadAllTextAsync(log)).Contains("started", StringComparison.Ordinal) ? null : "dnsmasq hasn't started",
            TimeSpan.FromMinutes(1));
        return new NameServer(process, file);
    }

    /// <summary>Adds a pod's addresses to its service's, and gives it a name of its own.</summary>
    public Task AddAsync(string service, NetworkHost pod) => PublishAsync(() =>
    {
        foreach (var address in pod.Addresses)
        {
            _records.Add((address, $"{service}.{Domain}"));
            _records.Add((address, $"{pod.Name}.{service}.{Domain}"));
        }
    });

    /// <summary>Removes a pod's records.</summary>
    public Task RemoveAsync(NetworkHost pod) => PublishAsync(() => _records.RemoveWhere(r => pod.Addresses.Contains(r.Address)));

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private async Task PublishAsync(Action change)
    {
        // Pods start at the same time, and dnsmasq may still be reading the file after an earlier change.
        lock (_records)
        {
            change();
            File.WriteAllLines($"{_file}.new", _records.Select(static r => $"{r.Address} {r.Name}"));
            File.Move($"{_file}.new", _file, overwrite: true);
        }

        // It reads the file again.
        await Shell.RunAsync("kill", ["-HUP", $"{_process.Id}"]);
    }
}
