using System.Globalization;

namespace RpcNet.ComponentBenchmarks.Transports;

/// <summary>The engines without RPC.</summary>
internal static class TransportsCommand
{
    private const string Usage = """
        usage: transports [bare|idle|faults] [options]

          (no word)   the rates of each engine
          bare        the ngtcp2 engine beside a plain libngtcp2 loop
          idle        what idle connections cost, and whether they answer
          faults      transfers over a path with delay and loss; "faults --help" lists its options

          --seconds N       the length of a round (2; bare: 1)
          --rounds N        the rounds of each scenario (3; bare: 12)
          --scenarios A,…   only the scenarios whose names begin like this, such as bulk or handshakes
          --connections N   the idle connections (10000)
        """;

    public static async Task<int> RunAsync(string[] args)
    {
        if (args is ["faults", ..])
        {
            if (args.Contains("--help"))
            {
                Console.WriteLine(FaultFigures.Usage);
                return 0;
            }

            return await FaultFigures.RunAsync(Text, name => args.Contains(name));
        }

        if (args.Contains("--help") || args.Contains("-h"))
        {
            Console.WriteLine(Usage);
            return 0;
        }

        if (args is [not ("bare" or "idle") and var word, ..] && !word.StartsWith('-'))
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        var seconds = Number("--seconds", 2);
        var rounds = (int)Number("--rounds", 3);
        var wanted = Text("--scenarios")?.Split(',');

        if (args.FirstOrDefault() == "bare")
        {
            await BareScenarios.RunAsync((int)Number("--rounds", 12), TimeSpan.FromSeconds(Number("--seconds", 1)), Wanted);
            return 0;
        }

        foreach (var engine in Engines.All())
        {
            Console.WriteLine(engine.Reason is { } reason ? $"{engine.Name}: skipped, {reason}" : $"{engine.Name}: {engine.Version}");
            if (engine.Reason is not null)
            {
                continue;
            }

            if (args.FirstOrDefault() == "idle")
            {
                await IdleScenario.RunAsync(engine, (int)Number("--connections", 10_000));
                continue;
            }

            foreach (var (name, run) in Scenarios.All())
            {
                if (!Wanted(name))
                {
                    continue;
                }

                var results = new List<Result>();
                for (var round = 0; round < rounds; round++)
                {
                    results.Add(await run(engine, TimeSpan.FromSeconds(seconds)));
                }

                results.Sort((a, b) => a.Rate.CompareTo(b.Rate));
                var median = results[results.Count / 2];
                Console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {name,-24} {median.Rate,12:N0} {median.Unit,-12} ({results[0].Rate:N0} … {results[^1].Rate:N0}), {median.CpuMicrosecondsPerOperation:N2} µs of CPU and {median.BytesPerOperation:N0} B per operation"));
            }
        }

        return 0;

        bool Wanted(string name) => wanted is null || wanted.Any(name.StartsWith);

        double Number(string name, double fallback) =>
            Text(name) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : fallback;

        string? Text(string name)
        {
            var at = Array.IndexOf(args, name);
            return at >= 0 && at + 1 < args.Length ? args[at + 1] : null;
        }
    }
}
