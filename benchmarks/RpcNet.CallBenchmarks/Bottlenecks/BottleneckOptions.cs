using RpcNet.CallBenchmarks.Coordination;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Bottlenecks;

/// <summary>What <c>bottlenecks</c> is to run.</summary>
internal sealed record BottleneckOptions
{
    public IReadOnlyList<Ngtcp2CongestionControl> Controls { get; private init; } =
        [Ngtcp2CongestionControl.Cubic, Ngtcp2CongestionControl.Bbr];

    public TimeSpan Duration { get; private init; } = TimeSpan.FromSeconds(20);

    public IEnumerable<BottleneckCase> Cases
    {
        get
        {
            if (Draws == 0)
            {
                return BottleneckCase.Offices;
            }

            var random = new Random(Seed);
            return [.. Enumerable.Range(0, Draws).Select(_ => BottleneckCase.Draw(random))];
        }
    }

    private int Draws { get; init; }

    private int Seed { get; init; } = 1;

    /// <exception cref="UsageException">An option or a value is unknown.</exception>
    public static BottleneckOptions Parse(IEnumerable<string> arguments)
    {
        var options = new BottleneckOptions();
        var rest = new Queue<string>(arguments);
        while (rest.TryDequeue(out var name))
        {
            var value = CompareOptions.Value(name, rest);
            options = name switch
            {
                "--controls" => options with { Controls = [.. value.Split(',').Select(ParseControl).Distinct()] },
                "--draws" => options with { Draws = (int)CompareOptions.Number(name, value, 1, 10_000) },
                "--seed" => options with { Seed = (int)CompareOptions.Number(name, value, 0, int.MaxValue) },
                "--seconds" => options with { Duration = TimeSpan.FromSeconds(CompareOptions.Number(name, value, 1, 600)) },
                _ => throw new UsageException($"{name} is no option of bottlenecks; try --help"),
            };
        }

        return options;
    }

    private static Ngtcp2CongestionControl ParseControl(string name)
    {
        if (Enum.TryParse<Ngtcp2CongestionControl>(name, ignoreCase: true, out var control) && Enum.IsDefined(control))
        {
            return control;
        }

        throw new UsageException($"--controls takes {string.Join(", ", Enum.GetNames<Ngtcp2CongestionControl>())}, not '{name}'");
    }
}
