using RpcNet.Simulator.Scenarios;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Cluster.Tests.Simulation;

public class HostileMemberTests
{
    public static TheoryData<string> Attacks => [.. HostileMember.Attacks];

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Attacks))]
    public void Attack_OfThreeMembers_NeitherEvictsNorImpersonatesAnother(string attack) => Run([attack]);

    [Fact]
    public void AllAttacks_OfThreeMembers_NeitherEvictNorImpersonateAnother() => Run(HostileMember.Attacks);

    private static void Run(IReadOnlyList<string> attacks)
    {
        const int Hostile = 3;
        var samples = new Samples();

        HostileScenario.Run(seed: 1, Hostile, new ScenarioParameters(32, 0.5, 0), samples, attacks);

        var excluded = samples.Max(HostileScenario.Excluded(Hostile));
        var forged = samples.Max(HostileScenario.Forged(Hostile));
        var reported = samples.Sum(HostileScenario.Reported(Hostile));
        Assert.True((excluded, forged, reported) == (0, 0, 0), $"excluded for {excluded} s, forged for {forged} s, {reported} failures and departures reported");
    }
}
