using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>The controller decides by statistics, so some bounds hold for a share of the seeds.</summary>
[Tier(Tier.System)]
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

            // With many different deadlines, little work is wasted, and the patient calls must keep their answers.
            if (run.Goodput < (name == "mixed deadlines" ? 0.7 : 0.9))
            {
                misses.Add($"seed {seed} ({run}): {run.Goodput:P0}");
            }
        }

        Assert.True(misses.Count <= (Seeds.Length + 9) / 10, string.Join('\n', misses));
    }

    [Theory]
    [MemberData(nameof(Healthy))]
    public void Calls_ThatALimitWouldNotHelp_AreNotRefused(string name)
    {
        foreach (var seed in Seeds)
        {
            var run = new Workloads(name, seed);
            var without = new Workloads(name, seed, isControlled: false).Count(Outcome.Answered);
            Assert.True(run.Count(Outcome.Answered) >= (0.9 * without) - 1, $"seed {seed} ({run})");
            Assert.True(run.Count(Outcome.Refused) == 0, $"seed {seed} ({run}) refuses");
        }
    }

    [Theory]
    [InlineData(true, 300, true)]
    [InlineData(false, 60, true)]
    [InlineData(false, 300, false)]
    public void Calls_UntilTooManyAreKnownToHaveCome_AreNotPassedOver(bool isGuess, int callers, bool servesAll)
    {
        var controller = new OverloadController(mayProbe: true, () => 0, new(double.NegativeInfinity));
        for (var i = 0; i < 20; i++)
        {
            controller.OnEnded(i * 0.01, null, new CallEnd(1, callers, 1) { GaveUp = 1, Queued = 0.9, IsGuess = isGuess });
        }

        // The method answers 100 calls within the callers' patience, and each caller calls again.
        Queue<OverloadEntry> running = [];
        List<int> starts = [];
        for (var i = 0; i < callers + 600; i++)
        {
            var number = i;
            var now = 0.2 + (Math.Max(0, i - callers) * 0.01);
            if (i >= callers)
            {
                controller.OnEnded(now, running.Dequeue(), new CallEnd(0.3, callers, 1) { IsAnswered = true, Queued = 0.075 });
            }

            OverloadEntry call = null!;
            call = new OverloadEntry("main", 1, hasStarted =>
            {
                if (hasStarted)
                {
                    running.Enqueue(call);
                    starts.Add(number);
                }
            });
            controller.OnArrived(now, call);
        }

        Assert.NotNull(controller.Limit);
        Assert.Equal(servesAll, starts.Order().SequenceEqual(Enumerable.Range(0, starts.Count)));
    }
}
