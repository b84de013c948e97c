using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Compares drawn scenarios with an ideal shared queue. To repeat one seed, set RPCNET_SEEDS.</summary>
[Tier(Tier.CI)]
public sealed class SeededSlotTests
{
    /// <summary>The ideal queue knows the jobs' lengths from the start. A real queue first loses a round of calls.</summary>
    private const double LeastAnswered = 0.85;

    /// <summary>In the ideal queue, an upload doesn't wait for the server to accept it.</summary>
    private const double MostTime = 1.5;

    /// <summary>The milliseconds that callers get to notice that a worker has crashed or is back.</summary>
    private const int NoticeTime = 1000;

    public static TheoryData<int> Seeds => new(TestRun.Seeds(fast: 4, slow: 200));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Calls_InADrawnScenario_FareAsInAnIdealQueue(int seed)
    {
        var scenario = new Scenario(seed);
        await using var farm = await Farm.StartAsync(scenario.Options);
        var routes = new Routes(farm);
        await routes.FindOwnersAsync(scenario.Length);
        await farm.AdvanceAsync(500);
        farm.Reset();
        var calls = scenario.DrawCalls(farm);

        var sent = farm.SendAsync(calls);
        var pause = scenario.HasPause ? await PauseAsync(farm, scenario) : default;
        var downtime = scenario.HasRestart ? await RestartAsync(farm, scenario) : default;
        var outcomes = await farm.FinishAsync(sent);

        routes.FindSubstitutes(calls);
        var queue = new IdealQueue(farm.Options, (call, worker, now) => routes.Allows(call, worker, downtime.Contains(now)))
        {
            Pause = pause,
            Starved = FindStarvedJobs(farm, calls, pause),
            Downtime = downtime,
            IsKilled = scenario.IsKilled,
        };

        // The ideal queue knows the range of the lengths, and skips calls by the length that answers the most.
        int[] lengths = [scenario.Length - scenario.Spread, scenario.Length, scenario.Length + scenario.Spread];
        var ideal = lengths.Distinct().Select(length => queue.Serve(calls, length)).MaxBy(static result => result.Count)!;
        var answered = outcomes.Where(static o => o.IsAnswered).ToList();
        var answeredRatio = (double)answered.Count / ideal.Count;
        var common = answered.FindAll(o => ideal.ContainsKey(o.Call));
        var time = common.Sum(static o => o.Duration) / common.Count;
        var idealTime = common.Sum(o => ideal[o.Call]) / common.Count;
        var lost = FindLostCalls(farm, outcomes, scenario.IsKilled ? downtime.From : null);
        Farm.Report($"{scenario}: answered {answeredRatio:F2} ({answered.Count}/{ideal.Count} of {calls.Count}), "
            + $"time {time / idealTime:F2} ({time:F0}/{idealTime:F0} ms), lost {lost.Count}");

        await farm.AssertInvariantsAsync();
        Assert.True(lost.Count == 0, $"A call failed before it started: {lost.FirstOrDefault()}");
        Assert.True(answeredRatio >= LeastAnswered, $"Only {answeredRatio:P0} of the ideal queue's answers arrived.");
        if (scenario.Load < 1)
        {
            // A caller can't see other callers' jobs, so it may spend a round trip on a worker that is full.
            Assert.InRange(time, 0, (MostTime * idealTime) + farm.Options.RoundTrip);
        }
    }

    private static async Task<Absence> PauseAsync(Farm farm, Scenario scenario)
    {
        var pause = scenario.DrawAbsence(0.1, 0.3);
        await farm.AdvanceToAsync(pause.From);
        await farm.Cluster.PauseAsync(farm.Processes[0].Name);
        await farm.AdvanceToAsync(pause.Until);
        await farm.Cluster.ResumeAsync(farm.Processes[0].Name);
        return pause;
    }

    private static async Task<Absence> RestartAsync(Farm farm, Scenario scenario)
    {
        var planned = scenario.DrawAbsence(0.5, 0.7);
        await farm.AdvanceToAsync(planned.From);
        await farm.EndAsync(farm.Workers[0].Name, scenario.IsKilled);
        await farm.AdvanceToAsync(planned.Until);
        await farm.StartAgainAsync(farm.Workers[0].Name);
        return planned with { Until = farm.Now + NoticeTime };
    }

    /// <summary>Finds uploads that started so late that their caller was paused before it could send their input.</summary>
    private static HashSet<Job> FindStarvedJobs(Farm farm, List<Arrival> calls, Absence pause) =>
    [
        .. from call in calls
           where call is { Process: 0, Job.Kind: JobKind.Upload or JobKind.Converse }
           join start in farm.Starts on call.Job equals start.Job
           where start.At > pause.From - farm.Options.RoundTrip && start.At < pause.Until
           select call.Job,
    ];

    /// <summary>Finds calls that never started, and failed before their deadline. No scenario fills a queue.</summary>
    private static List<Outcome> FindLostCalls(Farm farm, Outcome[] outcomes, double? killedAt)
    {
        var started = farm.Starts.Select(static s => s.Job).ToHashSet();
        var lost = outcomes.Where(o => !started.Contains(o.Call.Job) && !HasExpired(o)).ToList();

        // A caller can't know whether a request on its way to a crashing worker ran. Such a call is new or had a slot.
        var uncertain = lost.FindAll(
            o => o.Fault is { MayHaveExecuted: true } && o.EndedAt - killedAt is >= 0 and < NoticeTime);
        var recent = uncertain.FindAll(o => o.Call.At >= killedAt - (2 * farm.Options.RoundTrip));
        var granted = uncertain.Except(recent).Take(farm.Options.Slots);
        return [.. lost.Except(recent).Except(granted)];

        static bool HasExpired(Outcome outcome) => outcome.Fault is { Status: RpcStatusCode.DeadlineExceeded };
    }
}
