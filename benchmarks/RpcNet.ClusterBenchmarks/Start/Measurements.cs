using System.Diagnostics;
using System.Globalization;

namespace RpcNet.ClusterBenchmarks.Start;

/// <summary>Starts the <see cref="Applications"/> as processes, and prints what they take.</summary>
internal sealed class Measurements : IDisposable
{
    private const int Rounds = 9;
    private const int Members = 16;
    private const int FirstPort = 24_700;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Idling = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("rpcnet-start-");
    private readonly List<Process> _processes = [];

    public async Task MeasureFirstCallsAsync()
    {
        (string Name, string Title, List<long> Times)[] programs =
        [
            ("host", "A host without RpcNet", []), ("call", "A host that calls its own service", []), ("member", "A member that calls its cluster", []),
        ];
        await CreateCertificatesAsync();
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var (name, _, times) in programs)
            {
                times.Add(await WaitUntilDoneAsync(Start(FirstPort, name)));
                EndAll();
            }
        }

        foreach (var (_, title, times) in programs)
        {
            Console.WriteLine($"{title}: {times.Order().ElementAt(Rounds / 2)} ms of processor time (median of {Rounds})");
        }
    }

    public async Task MeasureClusterAsync()
    {
        await CreateCertificatesAsync();
        var clock = Stopwatch.StartNew();
        var times = await Task.WhenAll(Enumerable.Range(FirstPort, Members).Select(port => WaitUntilDoneAsync(Start(port, "join", $"{Members}"))));
        Console.WriteLine($"{Members} members see each other after {clock.Elapsed.TotalSeconds:0.0} s and {times.Average():0} ms of processor time each");

        await Task.Delay(Settling);
        var before = ReadProcessorTime();
        await Task.Delay(Idling);
        var share = (ReadProcessorTime() - before) / Idling / Members;
        Console.WriteLine($"An idle member takes {share * 100:0.00} % of a core and {_processes.Average(static p => p.WorkingSet64) / (1 << 20):0} MiB");
        if (OperatingSystem.IsLinux())
        {
            Console.WriteLine($"Of that memory, {_processes.Average(ReadOwnKibibytes) / 1024:0} MiB isn't mapped from files");
        }

        EndAll();
    }

    public void Dispose()
    {
        EndAll();
        _certificates.Delete(recursive: true);
    }

    /// <summary>Returns the milliseconds of processor time that the process has reported.</summary>
    private static async Task<long> WaitUntilDoneAsync(Process process)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (await process.StandardOutput.ReadLineAsync(limit.Token) is { } line)
        {
            if (line.Split(' ') is [Applications.Done, var time])
            {
                _ = process.StandardOutput.ReadToEndAsync();
                return long.Parse(time, CultureInfo.InvariantCulture);
            }
        }

        throw new InvalidOperationException("A process has ended early.");
    }

    private static long ReadOwnKibibytes(Process process) => long.Parse(
        File.ReadLines($"/proc/{process.Id}/status").Single(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal))[8..^2],
        CultureInfo.InvariantCulture);

    // Only the very first start creates them.
    private async Task CreateCertificatesAsync()
    {
        await WaitUntilDoneAsync(Start(FirstPort, "member"));
        EndAll();
    }

    private Process Start(int port, params string[] program)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, ["start", "run", .. program])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,

            // A host watches its folder for changes of its settings.
            WorkingDirectory = _certificates.FullName,
            Environment =
            {
                ["DOTNET_ENVIRONMENT"] = "Development",
                ["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_certificates.FullName, "certs"),
                ["RpcNet__Listen__Address"] = $"127.0.0.1:{port}",
            },
        };
        if (port != FirstPort)
        {
            start.Environment["RpcNet__Cluster__Seeds__0"] = $"127.0.0.1:{FirstPort}";
        }

        _processes.Add(Process.Start(start)!);
        return _processes[^1];
    }

    private TimeSpan ReadProcessorTime()
    {
        _processes.ForEach(static p => p.Refresh());
        return TimeSpan.FromTicks(_processes.Sum(static p => p.TotalProcessorTime.Ticks));
    }

    private void EndAll()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _processes.Clear();
    }
}
