using System.Security.Cryptography;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>What a seed draws: a farm, its calls and its disturbances. Times are milliseconds.</summary>
internal sealed class Scenario
{
    private const int Calls = 400;

    /// <summary>Detecting a silent process takes about a second, which must be a small part of a run.</summary>
    private const int ShortestDisturbedRun = 20_000;

    private readonly Random _random;
    private readonly int _tenants;
    private readonly int _patience;
    private readonly JobKind? _kind;

    public Scenario(int seed)
    {
        // Consecutive seeds would give Random similar first numbers.
        _random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        HasPause = OneIn(4);
        HasRestart = OneIn(3);
        IsKilled = HasRestart && OneIn(2);
        Options = DrawFarm(seed);
        Load = Pick(0.3, 0.6, 0.8, 1.2, 2, 3);
        Length = Pick(10, 50, 200, 500, 1500);
        if (HasPause || HasRestart)
        {
            Length = Math.Max(Length, (int)(ShortestDisturbedRun * Load * Options.TotalSlots / Calls));
        }

        Spread = (int)(Length * Pick(0, 0.3, 0.9));
        _patience = (Length + Options.RoundTrip) * Pick(3, 6, 20, 100);
        _tenants = Pick(0, 0, 4, Calls);
        _kind = OneIn(2) ? null : Pick(Enum.GetValues<JobKind>());
    }

    public FarmOptions Options { get; }

    /// <summary>The offered work as a share of the capacity.</summary>
    public double Load { get; }

    public int Length { get; }

    /// <summary>How much a job can be shorter or longer than <see cref="Length"/>.</summary>
    public int Spread { get; }

    public bool HasPause { get; }

    public bool HasRestart { get; }

    public bool IsKilled { get; }

    /// <summary>How long calls arrive. Runs with few slots and long jobs have fewer calls, to save time.</summary>
    public double Duration => Math.Min(Calls * Interval, 90_000);

    private double Interval => (Length + Options.RoundTrip) / (Load * Options.TotalSlots);

    /// <summary>Draws Poisson arrivals.</summary>
    public List<Arrival> DrawCalls(Farm farm)
    {
        List<Arrival> calls = [];
        for (var at = 1.0; at < Duration; at -= Interval * Math.Log(1 - _random.NextDouble()))
        {
            calls.Add(farm.Plan(Math.Floor(at), Length + _random.Next(-Spread, Spread + 1), _kind) with
            {
                Process = _random.Next(Options.Processes),
                Tenant = _tenants > 0 ? $"tenant-{calls.Count % _tenants}" : null,
                IsForCanary = Options.HasCanary && OneIn(Options.Workers),
                Patience = _patience,
            });
        }

        return calls;
    }

    /// <summary>Draws an absence of 1 to 4 s that begins between two shares of the run.</summary>
    public Absence DrawAbsence(double earliest, double latest)
    {
        var from = _random.Next((int)(earliest * Duration), (int)(latest * Duration));
        return new Absence(from, from + _random.Next(1000, 4000));
    }

    public override string ToString() =>
        $"seed={Options.Seed} {Options.Target} {Options.Workers}x{Options.Slots} rtt={Options.RoundTrip} "
        + $"processes={Options.Processes} tenants={_tenants} keys={Options.Keys} canary={Options.HasCanary} "
        + $"{_kind?.ToString() ?? "Mixed"} {Length}±{Spread} deadline={_patience} load={Load} "
        + $"pause={HasPause} restart={HasRestart} kill={IsKilled}";

    private FarmOptions DrawFarm(int seed)
    {
        var target = Pick(
            TargetKind.Address, TargetKind.Names, TargetKind.Cluster,
            TargetKind.Cluster, TargetKind.Director, TargetKind.Agents);
        var workers = target == TargetKind.Address ? 1 : Pick(1, 2, 3, 4, 6);
        var canHaveCanary = workers >= 3 && target != TargetKind.Names;
        return new FarmOptions(target, workers, Pick(1, 2, 4))
        {
            Seed = seed,
            Processes = Pick(1, 2, 4),
            RoundTrip = Pick(4, 4, 12, 40),
            Keys = workers > 1 ? Pick(0, 0, 24) : 0,
            HasCanary = canHaveCanary && OneIn(3),

            // By default, a new call fails at once while no worker is up.
            WaitsForReady = workers == 1 && HasRestart,
        };
    }

    private bool OneIn(int count) => _random.Next(count) == 0;

    private T Pick<T>(params T[] values) => values[_random.Next(values.Length)];
}
