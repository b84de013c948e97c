using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>Runs a workload with overload control and without, and names the target that it misses, if any.</summary>
internal static class Targets
{
    public const string Disturbed = "disturbed";

    /// <summary>The run ends ten timeouts after the disturbance, so nearly any trial in vain misses the target.</summary>
    public const string ShortRun = "disturbed, short run";

    public static string? FindMiss(string workload, int seed, OverloadRules rules = OverloadRules.All) => workload switch
    {
        Disturbed => FindHarm(seed, rules, aftermath: 150),
        ShortRun => FindHarm(seed, rules, aftermath: 10),
        _ => FindHarm(workload, seed, rules) ?? FindLackOfHelp(workload, seed, rules),
    };

    public static string? FindHarm(string workload, int seed, OverloadRules rules = OverloadRules.All)
    {
        var run = new Workloads(workload, new Simulation(seed, rules));
        if (!HasActed(run.World))
        {
            return null;
        }

        var without = new Workloads(workload, new Simulation(seed, rules: null));
        var miss = workload switch
        {
            "long streams" => "holds streams",
            "queue polls" or "long polls" or "broadcast polls" when run.LastRefusal > 0 => "refuses polls",
            "polls that look overloaded" when run.LastRefusal > 110 => "keeps refusing polls",
            "nearly quick" => run.LastRefusal > 30 ? "keeps refusing calls" : null,

            // Only a trial can show that the hits outnumber the capacity, and it holds them for up to ten timeouts.
            "more hits than capacity" => Compare(run.World, without.World, least: 0.95),
            _ when run.World.Calls.Any(static c => c is { Caller: "spared", WasHeld: true }) => "holds calls that would succeed",
            _ => Compare(run.World, without.World),
        };
        return miss is null ? null : $"seed {seed} ({run}) {miss}";
    }

    public static string? FindLackOfHelp(string workload, int seed, OverloadRules rules = OverloadRules.All)
    {
        if (Workloads.Healthy.Contains(workload))
        {
            return null;
        }

        var run = new Workloads(workload, new Simulation(seed, rules));
        return run.Goodput >= 0.8 ? null : $"seed {seed} ({run}) answers {run.Goodput:P0} of the capacity";
    }

    private static string? FindHarm(int seed, OverloadRules rules, int aftermath)
    {
        var run = new Disturbance(new Simulation(seed, rules), aftermath);
        if (!HasActed(run.World))
        {
            return null;
        }

        var without = new Disturbance(new Simulation(seed, rules: null), aftermath);
        var held = run.LastHeld - without.Recovery;
        var miss = held > 3 ? $"holds a call {held:0.0} timeouts after the disturbance" : Compare(run.World, without.World);
        return miss is null ? null : $"seed {seed} ({run}) {miss}";
    }

    /// <summary>A run in which no call was held is the run without control.</summary>
    private static bool HasActed(Simulation world) => world.Calls.Any(static c => c.WasHeld);

    private static string? Compare(Simulation with, Simulation without, double least = 0.99)
    {
        var share = (double)with.Count(Outcome.Answered) / without.Count(Outcome.Answered);
        return share < least ? $"gives {share:P1} of the answers" : null;
    }
}
