using System.Globalization;
using RpcNet.CallBenchmarks.Outages;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>What <c>compare</c> is to run.</summary>
internal sealed record CompareOptions
{
    public IReadOnlyList<string> Systems { get; private init; } = ["rpcnet", "grpc", "http2", "signalr", "streamjsonrpc", "orleans", "bare"];

    public IReadOnlyList<Scenario> Scenarios { get; private init; } = Scenario.Select(["loopback"]);

    /// <summary>The events to run instead of <see cref="Scenarios"/>.</summary>
    public IReadOnlyList<Outage> Outages { get; private init; } = [];

    public IReadOnlyList<string> OutageSystems { get; private init; } =
        [.. OutageSystem.All.Where(static s => !s.HasAgent).Select(static s => s.Name).Distinct()];

    /// <summary>Deployments of the outages that run at the same time. Each needs about a quarter of a core.</summary>
    public int AtOnce { get; private init; } = 2 * Environment.ProcessorCount;

    /// <summary>The folder for the logs of the outages' processes.</summary>
    public string? LogFolder { get; private init; }

    /// <summary>Calls in flight of the 100-byte unary scenario.</summary>
    public IReadOnlyList<int> Concurrency { get; private init; } = [1, 64, 512];

    /// <summary>The measured part of each window.</summary>
    public double Seconds { get; private init; } = 2;

    /// <summary>Windows of each system in each scenario; results are medians.</summary>
    public int Rounds { get; private init; } = 3;

    /// <summary>Load before the first window of a scenario, for the JIT compiler and the caches.</summary>
    public double WarmUpSeconds { get; private init; } = 2;

    /// <summary>Connections of the idle scenario.</summary>
    public int Connections { get; private init; } = 10_000;

    /// <summary>Each comparison runs again with this many processor cores for client and server together.</summary>
    public IReadOnlyList<int> Cores { get; private init; } = [Environment.ProcessorCount];

    /// <summary>The MTU of the loopback in a network namespace; 0 for the machine's own loopback.</summary>
    /// <remarks>
    /// Four bytes more than Ethernet's. msquic tests segmentation offload on the loopback with packets of this size, which a
    /// real machine's loopback always carries. If the test fails, msquic sends every packet by itself, on all devices.
    /// </remarks>
    public int Mtu { get; private init; } = 1504;

    /// <summary>The kernel's congestion control for TCP on simulated paths, such as "cubic"; null for the machine's own.</summary>
    public string? TcpCongestionControl { get; private init; }

    /// <summary>The number of processors that servers and clients see; null for the real number.</summary>
    public int? Processors { get; private init; }

    /// <summary>Whether the processor time of each thread is measured.</summary>
    public bool MeasuresThreads { get; private init; }

    /// <summary>Other builds, each as NAME=FOLDER.</summary>
    public IReadOnlyList<string> OtherBuilds { get; private init; } = [];

    public string? JsonFile { get; private init; }

    public string? HtmlFile { get; private init; }

    /// <exception cref="UsageException">An option or a value is unknown.</exception>
    public static CompareOptions Parse(IEnumerable<string> arguments)
    {
        var options = new CompareOptions();
        var rest = new Queue<string>(arguments);
        while (rest.TryDequeue(out var name))
        {
            options = name switch
            {
                "--quick" => options with
                {
                    Seconds = 0.5,
                    Rounds = 1,
                    WarmUpSeconds = 0.5,
                    Connections = 100,
                    Scenarios = Scenario.Select(["unary", "unary-16k", "order-workers", "server-stream", "bulk", "connect", "mixed", "idle"]),
                },
                "--systems" => options.WithSystems(Names(name, rest)),
                "--scenarios" => options.WithScenarios(Names(name, rest)),
                "--at-once" => options with { AtOnce = (int)Number(name, Value(name, rest), 1, 64) },
                "--logs" => options with { LogFolder = Value(name, rest) },
                "--concurrency" => options with { Concurrency = [.. Names(name, rest).Select(v => (int)Number(name, v, 1, 4096))] },
                "--seconds" => options with { Seconds = Number(name, Value(name, rest), 0.1, 600) },
                "--warmup" => options with { WarmUpSeconds = Number(name, Value(name, rest), 0, 600) },
                "--rounds" => options with { Rounds = (int)Number(name, Value(name, rest), 1, 100) },
                "--connections" => options with { Connections = (int)Number(name, Value(name, rest), 1, 100_000) },
                "--cores" when !OperatingSystem.IsLinux() => throw new UsageException("--cores needs Linux"),
                "--cores" => options with { Cores = [.. Names(name, rest).Select(v => (int)Number(name, v, 1, Environment.ProcessorCount))] },
                "--processors" => options with { Processors = (int)Number(name, Value(name, rest), 1, 1024) },
                "--threads" => options with { MeasuresThreads = true },
                "--beside" => options with { OtherBuilds = [.. options.OtherBuilds, Value(name, rest)] },
                "--mtu" => options with { Mtu = (int)Number(name, Value(name, rest), 0, 65_536) },
                "--tcp" => options with { TcpCongestionControl = Value(name, rest) },
                "--json" => options with { JsonFile = Value(name, rest) },
                "--html" => options with { HtmlFile = Value(name, rest) },
                _ => throw new UsageException($"{name} is no option; try --help"),
            };
        }

        if (options is { Outages.Count: > 0, HtmlFile: not null })
        {
            throw new UsageException("the outages have no --html; use --json");
        }

        var hasLoadOptions = options is { Processors: not null } or { MeasuresThreads: true };
        if (options.Outages.Count > 0 && hasLoadOptions)
        {
            throw new UsageException("the outages have no --processors or --threads");
        }

        return options;
    }

    public static string Value(string option, Queue<string> rest) =>
        rest.TryDequeue(out var value) ? value : throw new UsageException($"{option} needs a value");

    public static double Number(string option, string value, double min, double max) =>
        double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw new UsageException($"{option} takes a number from {min} to {max}, not '{value}'");

    private CompareOptions WithSystems(string[] names) => this with { Systems = names, OutageSystems = names };

    private CompareOptions WithScenarios(string[] names)
    {
        if (!names.Any(Outage.IsName))
        {
            return this with { Scenarios = Scenario.Select(names), Outages = [] };
        }

        if (names.FirstOrDefault(static name => !Outage.IsName(name)) is { } other)
        {
            throw new UsageException($"'{other}' isn't an outage, and outages don't run together with other scenarios");
        }

        return this with { Outages = Outage.Select(names) };
    }

    private static string[] Names(string option, Queue<string> rest) =>
        Value(option, rest).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
