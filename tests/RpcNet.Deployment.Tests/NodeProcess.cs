using System.Diagnostics;
using System.Globalization;

namespace RpcNet.Deployment.Tests;

/// <summary>A process with one or more members of a cluster (tests/assets/RpcNet.ClusterNode): its output, its input, its signals.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly ChildProcess _process;

    private NodeProcess(ChildProcess process, string id)
    {
        _process = process;
        Id = id;
    }

    /// <summary>The id of its member; the first one's when it has several.</summary>
    public string Id { get; }

    public int LineCount => _process.Lines.Length;

    /// <summary>Starts a process for these members, "id=address" each.</summary>
    public static NodeProcess Start(string members, string seeds, string folder, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(Repository.Executable(Repository.Assets, "RpcNet.ClusterNode"), [members, seeds])
        {
            RedirectStandardInput = true,
            WorkingDirectory = folder,
        };
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(folder, "certs");
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return new NodeProcess(new ChildProcess(start), members.Split('=')[0]);
    }

    /// <summary>What it printed, with the times.</summary>
    public string Output => string.Join('\n', _process.Lines);

    /// <summary>What it printed, from a line on, without the times.</summary>
    public string[] Lines(int from = 0) => [.. _process.Lines.Skip(from).Select(RemoveTime)];

    public async Task<string> ExpectAsync(string text, int from = 0) => RemoveTime(
        await _process.ExpectAsync(l => RemoveTime(l).Contains(text, StringComparison.Ordinal), $"\"{text}\"", Limit, from));

    /// <summary>Waits until the last view that it printed is this one.</summary>
    public Task ExpectViewAsync(params string[] ids)
    {
        var wanted = $"{Id} view {string.Join(',', ids.Order(StringComparer.Ordinal))}";
        return _process.ExpectAsync(
            () => Lines().LastOrDefault(l => l.StartsWith($"{Id} view ", StringComparison.Ordinal)) == wanted, wanted, Limit);
    }

    public void Send(string command) => _process.Input.WriteLine(command);

    /// <summary>The counters of all members of the process, by member and name.</summary>
    public async Task<Dictionary<string, Dictionary<string, double>>> StatsAsync(int members = 1)
    {
        var from = LineCount;
        Send("stats");
        await _process.ExpectAsync(
            () => Lines(from).Count(l => l.Contains(" stats ", StringComparison.Ordinal)) >= members, "stats", Limit);
        return Lines(from)
            .Select(l => l.Split(' '))
            .Where(w => w.Length > 1 && w[1] == "stats")
            .ToDictionary(
                w => w[0],
                w => w.Skip(2).Select(c => c.Split('=')).ToDictionary(c => c[0], c => double.Parse(c[1], CultureInfo.InvariantCulture), StringComparer.Ordinal),
                StringComparer.Ordinal);
    }

    /// <summary>Waits until each member has begun this many probes.</summary>
    public async Task ProbedAsync(int members, double probes)
    {
        for (var asked = 0; asked < 600; asked++)
        {
            var stats = await StatsAsync(members);
            if (stats.Values.All(s => s["probes"] >= probes))
            {
                return;
            }

            await Task.Delay(100);
        }

        Assert.Fail($"{Id}: no {probes} probes in a minute. The output was:\n{string.Join('\n', Lines())}");
    }

    public void Signal(ProcessSignal signal) => _process.Signal(signal);

    /// <summary>SIGKILL, and the certainty that it is gone.</summary>
    public Task KillAsync() => _process.KillAsync();

    /// <summary>Leaves the cluster and ends.</summary>
    public async Task StopAsync()
    {
        Send("stop");
        await ExpectAsync("stopped");
        await _process.ExitAsync();
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string RemoveTime(string line)
    {
        var space = line.IndexOf(' ', StringComparison.Ordinal);
        return space > 0 && char.IsAsciiDigit(line[0]) ? line[(space + 1)..] : line;
    }
}
