using RpcNet.Balancing;

namespace RpcNet.Cluster.Tests.Balancing;

/// <summary>A worker that fails or refuses at once looks idle, but doesn't attract the calls.</summary>
[Tier(Tier.CI)]
public sealed class PauseTests
{
    private static readonly (CallOutcome, double) Job = (CallOutcome.Answered, 5);
    private static readonly (CallOutcome, double) Query = (CallOutcome.Answered, 0.1);
    private static readonly (CallOutcome, double) Error = (CallOutcome.Error, 0);
    private static readonly (CallOutcome, double) Busy = (CallOutcome.Busy, 0);

    private static readonly Action<Traffic>[] Loads =
    [
        static t => t.Offer(400, perSecond: 0.5),
        static t => t.Offer(400, perSecond: 4),
        static t => t.Offer(400, perSecond: 50),
        static t => t.Repeat(400, concurrency: 1),
        static t => t.Repeat(400, concurrency: 6),
    ];

    public static TheoryData<LoadBalancingStrategy> Strategies { get; } = new(Enum.GetValues<LoadBalancingStrategy>());

    [Theory]
    [MemberData(nameof(Strategies))]
    public void Worker_FailsFast_FailsFewCallsAndGetsItsShareBack(LoadBalancingStrategy strategy)
    {
        var seed = 100 * (int)strategy;
        foreach (var period in new[] { 1, 2, 5 })
        {
            foreach (var load in period == 1 ? Loads : [.. Loads, static t => t.Repeat(400, concurrency: 24)])
            {
                var traffic = new Traffic(seed++, strategy);
                traffic.Serve = w => w == 0 && traffic.Received[0] % period == 0 ? Error : Job;
                load(traffic);
                Assert.InRange(traffic.Failures, 1, 16);

                traffic.Serve = static _ => Job;
                traffic.Offer(200, perSecond: 2);
                traffic.Offer(200, perSecond: 2);
                Assert.InRange(traffic.Received[0], 45, 90);
            }
        }
    }

    [Fact]
    public void Worker_FailsFastForFiveCallers_FailsFewCallsOfEach()
    {
        var traffic = new Traffic(seed: 1, callers: 5);
        traffic.Serve = w => w == 0 && traffic.Received[0] % 2 == 0 ? Error : Job;
        traffic.Offer(5 * 400, perSecond: 10);
        Assert.InRange(traffic.Failures, 5, 5 * 10);
        Assert.NotEmpty(traffic.Ejections);
    }

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(5, 1, 0)]
    [InlineData(5, 2, 0)]
    [InlineData(5, 1, 4)]
    [InlineData(5, 2, 4)]
    [InlineData(5, 2, 50)]
    public void Worker_FailsFastForManyAtOnce_FailsFewCallsInTotal(int callers, int period, int perSecond)
    {
        Action<Traffic> load = perSecond > 0 ? t => t.Offer(400, perSecond) : static t => t.Repeat(400, concurrency: 30);
        for (var seed = 0; seed < 5; seed++)
        {
            var traffic = new Traffic(seed, callers: callers);
            traffic.Serve = w => w == 0 && traffic.Received[0] % period == 0 ? Error : Job;
            load(traffic);
            Assert.InRange(traffic.Failures, 1, 16);

            traffic.Serve = static _ => Job;
            traffic.Offer(120 * callers, perSecond: 4);
            traffic.Offer(200, perSecond: 4);
            Assert.InRange(traffic.Received[0], 45, 90);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(10)]
    public void Errors_DependOnTheRequest_EjectNoneAndKeepTheShares(int workers)
    {
        foreach (var share in new[] { 0.005, 0.02, 0.2, 0.5, 1 })
        {
            var traffic = new Traffic(seed: workers, workers: workers);
            traffic.Serve = _ => traffic.Random.NextDouble() < share ? Error : Query;
            traffic.Offer(2000 * workers, perSecond: 100);
            Assert.Empty(traffic.Ejections);
            Assert.All(traffic.Received, static calls => Assert.InRange(calls, 1600, 2400));
        }
    }

    [Theory]
    [MemberData(nameof(Strategies))]
    public void Workers_FillUpOneAfterTheOther_AllKeepWorking(LoadBalancingStrategy strategy)
    {
        var traffic = new Traffic(seed: 1, strategy, callers: 2);
        traffic.Serve = w => w == 0 && traffic.Running[0] >= 2 ? Busy : Query;
        traffic.Offer(3600, perSecond: 360);
        Assert.InRange(traffic.Failures, 1, 360);
        Assert.InRange(traffic.Received[0] - traffic.Failures, 100, 220);

        // Twelve places, for 1,200 calls in these 10 s.
        traffic.Serve = w => traffic.Running[w] >= 2 + (2 * w) ? Busy : Query;
        traffic.Offer(3600, perSecond: 360);
        Assert.InRange(3600 - traffic.Failures, 1020, 1250);
        Assert.Empty(traffic.Ejections);
    }

    [Fact]
    public void Worker_IsEjectedAsSlow_ReturnsWhenTheOthersAreFull()
    {
        var traffic = new Traffic(seed: 1) { Serve = static w => w == 0 ? (CallOutcome.Answered, 1) : Query };
        traffic.Offer(900, perSecond: 300);
        Assert.Single(traffic.Ejections);

        traffic.Serve = w => w == 0 ? (CallOutcome.Answered, 1) : traffic.Running[w] >= 4 ? Busy : Query;
        traffic.Offer(1500, perSecond: 300);
        Assert.InRange(traffic.Received[0], 500, 1500);
        Assert.Single(traffic.Ejections);
    }
}
