using System.Globalization;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Simulator.Scenarios;

/// <summary>Some members lie about the others without end.</summary>
internal sealed class HostileScenario : Scenario
{
    private static readonly int[] Hostile = [1, 3];
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    public override string Name => "hostile";

    public override string Description => "one member, and then three, try to evict, impersonate and mute the others";

    public override ScenarioParameters Defaults => new(32, 1, 0);

    public override void Run(int seed, ScenarioParameters parameters, Samples samples)
    {
        foreach (var hostile in Hostile)
        {
            Run(seed, hostile, parameters, samples, HostileMember.Attacks);
        }
    }

    public override IEnumerable<Figure> Summarize(ScenarioParameters parameters, Samples samples)
    {
        foreach (var hostile in Hostile)
        {
            yield return new Figure($"{hostile} hostile: longest time that a healthy member was excluded", samples.Max(Excluded(hostile)), "s", Figure.AtMost(10));
            yield return new Figure($"{hostile} hostile: longest time that a member had a forged record", samples.Max(Forged(hostile)), "s", Figure.AtMost(0));
            yield return new Figure($"{hostile} hostile: failures and departures of healthy members reported", samples.Sum(Reported(hostile)), "");
        }
    }

    internal static string Excluded(int hostile) => string.Create(CultureInfo.InvariantCulture, $"{hostile}, excluded");

    internal static string Forged(int hostile) => string.Create(CultureInfo.InvariantCulture, $"{hostile}, forged");

    internal static string Reported(int hostile) => string.Create(CultureInfo.InvariantCulture, $"{hostile}, reported");

    internal static void Run(int seed, int hostile, ScenarioParameters parameters, Samples samples, IReadOnlyList<string> attacks)
    {
        // The invariant checks assume that nobody lies.
        var options = Options(seed, parameters);
        options.CheckInvariants = false;
        var simulation = new ClusterSimulation(options);
        simulation.Run(TimeSpan.FromSeconds(15));
        var healthy = simulation.Nodes.Skip(hostile).ToArray();
        for (var i = 0; i < hostile; i++)
        {
            new HostileMember(simulation, simulation.Nodes[i], healthy, new Random((seed * 31) + i)) { Repertoire = attacks }.Begin();
        }

        var excludedSince = new Dictionary<(int, int), TimeSpan>();
        var forgedSince = new Dictionary<(int, int), TimeSpan>();
        var (excluded, forged) = (TimeSpan.Zero, TimeSpan.Zero);
        var start = simulation.Now;
        while (simulation.Now < start + TimeSpan.FromMinutes(parameters.Minutes))
        {
            simulation.Run(Look);
            foreach (var observer in healthy)
            {
                foreach (var member in healthy)
                {
                    if (observer != member)
                    {
                        var entry = observer.Machine.Table.TryGet(member.Id, out var known) && known.IsLive ? known : null;
                        Track(excludedSince, (observer.Index, member.Index), entry is null || member.Machine.IsConflicted, simulation.Now, ref excluded);
                        Track(forgedSince, (observer.Index, member.Index), entry is not null && !IsOwn(entry.Record!, member.Machine.Local), simulation.Now, ref forged);
                    }
                }
            }
        }

        var names = healthy.Select(static n => n.Id).ToHashSet();
        samples.Add(Excluded(hostile), excluded.TotalSeconds);
        samples.Add(Forged(hostile), forged.TotalSeconds);
        samples.Add(Reported(hostile), simulation.Events.Count(e =>
            e.Kind is SimulationEventKind.Failed or SimulationEventKind.Left && e.Observer >= hostile && names.Contains(e.Subject)));
        samples.Add("trace", simulation.TraceHash);
    }

    private static bool IsOwn(MemberRecord known, MemberRecord own) =>
        known.Generation <= own.Generation && known.Address.Equals(own.Address) && MemberRecord.HaveSameTags(known.Tags, own.Tags);

    private static void Track(Dictionary<(int, int), TimeSpan> since, (int, int) pair, bool holds, TimeSpan now, ref TimeSpan longest)
    {
        if (!holds)
        {
            since.Remove(pair);
            return;
        }

        since.TryAdd(pair, now - Look);
        longest = now - since[pair] > longest ? now - since[pair] : longest;
    }
}
