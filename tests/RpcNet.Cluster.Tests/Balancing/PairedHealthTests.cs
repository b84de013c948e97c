using RpcNet.Balancing;

namespace RpcNet.Cluster.Tests.Balancing;

/// <summary>The same seeded workload runs with the health policy and without it. The worst seed counts.</summary>
[Tier(Tier.CI)]
public sealed class PairedHealthTests
{
    private const int Calls = 1500;

    /// <summary>The runs choose different workers, so their failures also differ by chance.</summary>
    private const int Tolerance = Calls / 100;

    private static readonly LoadBalancingStrategy[] Strategies =
    [
        LoadBalancingStrategy.LeastConnections, LoadBalancingStrategy.PowerOfTwoChoices, LoadBalancingStrategy.RoundRobin,
        LoadBalancingStrategy.Random,
    ];

    public enum Disturbance
    {
        BadRequests,
        AllFail,
        AllUnreachable,
        OneFails,
        OneFailsSometimes,
        OneIsSlow,
        SeveralFail,
    }

    public static TheoryData<Disturbance> Disturbances { get; } = new(Enum.GetValues<Disturbance>());

    [Theory]
    [MemberData(nameof(Disturbances))]
    public void Policy_InAnyDisturbance_IsNoWorseThanNoneAndLetsGo(Disturbance disturbance)
    {
        // For a worker that fails only sometimes, the gain is too close to its bound to show in a few seeds.
        var pairs = TestRun.Seeds(fast: disturbance == Disturbance.OneFailsSometimes ? 500 : 30, slow: 500)
            .Select(seed => (Seed: seed, With: Run(seed, disturbance, failuresBeforeEjection: 5), Without: Run(seed, disturbance, 0)))
            .ToList();

        var worst = pairs.MaxBy(static p => p.With.Failures - p.Without.Failures);
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{pairs.Sum(static p => p.With.Failures)} failures with the policy, "
            + $"{pairs.Sum(static p => p.Without.Failures)} without; worst: {worst}");
        Assert.True(worst.With.Failures <= worst.Without.Failures + Tolerance, $"{worst}");
        Assert.All(pairs, static p => Assert.True(p.With.LeastLaterShare >= 0.75 * p.Without.LeastLaterShare, $"{p}"));
        if (disturbance is Disturbance.BadRequests or Disturbance.AllFail or Disturbance.AllUnreachable)
        {
            // By chance, five bad requests in a row may go to one worker.
            var allowed = disturbance == Disturbance.BadRequests ? pairs.Count / 100 : 0;
            var ejecting = pairs.FindAll(static p => p.With.LastingEjections > 0);
            Assert.True(ejecting.Count <= allowed, string.Join(", ", ejecting.Select(static p => p.Seed)));
        }
        else if (disturbance != Disturbance.OneIsSlow)
        {
            Assert.InRange(pairs.Sum(static p => p.With.Failures), 1, pairs.Sum(static p => p.Without.Failures) / 2);
        }
    }

    private static Result Run(int seed, Disturbance disturbance, int failuresBeforeEjection)
    {
        var random = new Random(seed);
        var workers = random.Next(2, 9);
        var strategy = Strategies[random.Next(Strategies.Length)];
        var traffic = new Traffic(seed, strategy, callers: random.Next(1, 4), workers, failuresBeforeEjection) { FailsOver = true };
        var perSecond = Between(2, 1000);
        var callsPerWorker = Between(1, 30);
        var seconds = callsPerWorker * workers / perSecond;

        // Workers refuse further calls, so a wrong guess costs capacity.
        var capacity = 2 + (callsPerWorker * Between(1.1, 3));
        var share = Between(0.02, 0.6);
        var failureSeconds = random.Next(2) * seconds;
        var broken = disturbance == Disturbance.SeveralFail ? (workers + 1) / 2 : 1;
        var start = Between(0.01, 0.3) * Calls / perSecond;
        var end = start + (Between(0.02, 0.6) * Calls / perSecond);

        traffic.Serve = worker =>
        {
            var isUnlucky = random.NextDouble() < share;
            var isDisturbed = traffic.Now >= start && traffic.Now <= end;
            var outcome = disturbance switch
            {
                Disturbance.AllUnreachable when isDisturbed => CallOutcome.Unreachable,
                _ when traffic.Running[worker] >= capacity => CallOutcome.Busy,
                _ when !isDisturbed => CallOutcome.Answered,
                Disturbance.BadRequests when isUnlucky => CallOutcome.Error,
                Disturbance.AllFail => CallOutcome.Error,
                Disturbance.OneFails or Disturbance.SeveralFail when worker < broken => CallOutcome.Error,
                Disturbance.OneFailsSometimes when worker < broken && isUnlucky => CallOutcome.Error,
                _ => CallOutcome.Answered,
            };
            var isSlow = disturbance == Disturbance.OneIsSlow && worker < broken && isDisturbed;
            if (outcome != CallOutcome.Answered)
            {
                return (outcome, outcome == CallOutcome.Error ? failureSeconds : 0);
            }

            return (outcome, isSlow ? 10 * seconds : seconds);
        };
        traffic.Offer(Calls, perSecond);
        var failures = traffic.Failures;

        // An ejection that is taken back during an outage costs nothing.
        var ejections = disturbance == Disturbance.AllUnreachable ? traffic.Ejected : traffic.Ejections.Count;
        traffic.Offer(100 * workers, Math.Min(perSecond, workers));
        traffic.Offer(300 * workers, perSecond);
        return new Result(failures, ejections, traffic.Received.Min() / 300.0);

        // Evenly distributed over the orders of magnitude.
        double Between(double least, double most) => least * Math.Pow(most / least, random.NextDouble());
    }

    private sealed record Result(int Failures, int LastingEjections, double LeastLaterShare);
}
