using System.Diagnostics;
using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts.Chaos;

/// <summary>The program tests/assets/RpcNet.Chaos.Node on a host of its own. Its output survives a restart.</summary>
/// <param name="folder">Has its certificate, and gets its output.</param>
internal sealed class ChaosNode(NetworkHost host, string folder, string[] settings) : IAsyncDisposable
{
    public const int RpcPort = 16000;
    public const int HttpPort = 8080;

    // An engine can start another I/O thread under load, which has a socket and waits on descriptors of its own.
    private const int SpareDescriptors = 4;

    private readonly List<ChildProcess> _processes = [];

    public NetworkHost Host => host;

    public ChildProcess Process => _processes[^1];

    public async Task StartAsync()
    {
        string[] command =
        [
            Repository.Executable(Repository.Assets, "RpcNet.Chaos.Node"),
            "--environment=Production",
            $"--urls=http://{host.Address}:{HttpPort}",
            $"--RpcNet:Certificates:Directory={folder}",
            .. settings,
        ];
        _processes.Add(new ChildProcess(new ProcessStartInfo("nsenter", host.Namespace.Enter(command))
        {
            RedirectStandardInput = true,
            WorkingDirectory = folder,
        }));
        await Process.ExpectAsync(static line => line == "ready", "that it's ready", Eventually.Limit);
    }

    /// <summary>The rest of each line that begins with a word, from all processes so far.</summary>
    public IEnumerable<string> Read(string word) => _processes.SelectMany(process => Read(process, word));

    /// <summary>Resets each TCP connection, so that both of its ends get an error.</summary>
    public async Task ResetConnectionsAsync()
    {
        var before = await RunSsAsync("-tnH", "state", "established");
        var reset = await RunSsAsync("-tnH", "--kill", "state", "established");
        Assert.SkipWhen(before.Length > 0 && reset.Length == 0, "The kernel can't reset sockets (CONFIG_INET_DIAG_DESTROY).");
    }

    public async Task<Resources> CountResourcesAsync()
    {
        var sockets = await RunSsAsync("-tnpH");

        // The runtime opens assemblies on demand, so files don't count.
        var descriptors = new DirectoryInfo($"/proc/{Process.Id}/fd").GetFileSystemInfos()
            .Count(static descriptor => descriptor.LinkTarget?.StartsWith('/') == false);
        return new Resources(sockets.AsSpan().Count($"pid={Process.Id},"), descriptors);
    }

    public async Task<string?> FindLeakAsync(Resources atStart)
    {
        var running = Read(Process, "began").Except(Read(Process, "ended")).ToList();
        if (running.Count > 0)
        {
            return $"The {host.Name} still runs the calls {string.Join(", ", running)}.";
        }

        var now = await CountResourcesAsync();
        var hasGrown = now.Connections > atStart.Connections || now.Descriptors > atStart.Descriptors + SpareDescriptors;
        return hasGrown ? $"The {host.Name} has {now}, and began with {atStart}." : null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
            await File.AppendAllLinesAsync(Path.Combine(folder, "log"), process.Lines);
        }
    }

    private static IEnumerable<string> Read(ChildProcess process, string word) =>
        process.Lines.Select(static line => line.Split(' ', 2)).Where(parts => parts[0] == word).Select(static parts => parts[1]);

    private Task<string> RunSsAsync(params string[] arguments) =>
        Shell.RunAsync("nsenter", host.Namespace.Enter(["ss", .. arguments]));

    internal sealed record Resources(int Connections, int Descriptors);
}
