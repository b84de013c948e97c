namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>The controller decides by statistics, so some bounds hold for a share of the seeds.</summary>
public sealed class OverloadControllerTests
{
    private static readonly int[] Seeds = TestRun.Seeds(fast: 6, slow: 100);

    public static TheoryData<string> Overloaded { get; } = new(Workloads.Overloaded);

    public static TheoryData<string> Healthy { get; } = new(Workloads.Healthy);

    [Theory]
    [MemberData(nameof(Overloaded))]
    public void Overload_OfAnyKind_IsAnsweredAtCapacity(string name)
    {
        var misses = new List<string>();
        foreach (var seed in Seeds)
        {
            var run = new Workloads(name, seed);
            Assert.DoesNotContain(run.World.Calls, static c => c is { Caller: "spared", Outcome: Outcome.Refused } or { HasEnded: false });
            if (run.Goodput < 0.9)
            {
                misses.Add($"seed {seed} ({run}): {run.Goodput:P0}");
            }
        }

        Assert.True(misses.Count <= Seeds.Length / 4, string.Join('\n', misses));
    }

    [Theory]
    [MemberData(nameof(Healthy))]
    public void Calls_ThatALimitWouldNotHelp_AreNotRefused(string name)
    {
        var refusing = new List<int>();
        foreach (var seed in Seeds)
        {
            var run = new Workloads(name, seed);
            var without = new Workloads(name, seed, isControlled: false).Count(Outcome.Answered);
            Assert.True(run.Count(Outcome.Answered) >= (0.8 * without) - 1, $"seed {seed} ({run})");
            if (run.Count(Outcome.Refused) > 0)
            {
                refusing.Add(seed);
            }
        }

        // A producer that pauses and resumes at the wrong moments looks exactly like a limit that helps.
        var tolerated = name == "uneven queue polls" ? Seeds.Length / 10 : 0;
        Assert.True(refusing.Count <= tolerated, $"seeds {string.Join(", ", refusing)}");
    }
}
