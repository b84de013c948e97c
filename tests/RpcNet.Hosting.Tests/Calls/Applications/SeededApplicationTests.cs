using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Applications;

[Tier(TestKit.Tier.CI)]
public sealed class SeededApplicationTests
{
    /// <summary>One seed, such as "17", whose story then includes the hosts' logs, or a range such as "100-199".</summary>
    private static readonly int[] Range = TestRun.Seeds(fast: 4, slow: 2000);

    public static TheoryData<int> Seeds => new(Range);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Application_OnADayOfItsLife_KeepsTheInvariants(int seed)
    {
        await using var deployment = new Deployment(seed);
        var random = new Random(unchecked((int)(seed * 2654435761 * seed >> 7)));
        var story = new Story(deployment, includesLogs: Range.Length == 1);
        try
        {
            await new Day(deployment, new Application(deployment, story, random), story).RunAsync(new Random(random.Next()));
        }
        catch (Exception e)
        {
            story.Check(false, e.ToString());
        }

        Assert.True(story.IsClean, $"RPCNET_SEEDS={seed}\n{story}");
    }
}
