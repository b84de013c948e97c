using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A server loses calls only for failures that the others don't have, and gets them back.</summary>
[Tier(Tier.CI)]
public sealed class HealthTests : TargetTests
{
    private static readonly TargetKind[] Kinds =
        [TargetKind.Name, TargetKind.Service, TargetKind.Cluster, TargetKind.Director, TargetKind.Agents];

    public static IEnumerable<ITheoryDataRow> SharedErrors => TestRun.Rows(new MatrixTheoryData<TargetKind, RpcStatusCode, bool>(
        Kinds, [RpcStatusCode.Unavailable, RpcStatusCode.Internal, RpcStatusCode.InvalidArgument], [false, true]));

    public static IEnumerable<ITheoryDataRow> BrokenWorkers => TestRun.Rows(new MatrixTheoryData<TargetKind, JobKind, RpcStatusCode>(
        Kinds,
        [JobKind.Write, JobKind.LargeWrite, JobKind.Download, JobKind.Upload, JobKind.Converse],
        [RpcStatusCode.Internal, RpcStatusCode.PermissionDenied, RpcStatusCode.Unavailable]));

    [Theory]
    [MemberData(nameof(SharedErrors))]
    public async Task Error_OfAllServersForASecond_EjectsNone(TargetKind kind, RpcStatusCode status, bool hasRun)
    {
        await using var d = await Deployment.StartAsync(3);
        var channel = d.Channel(kind);
        var client = channel.CreateClient<IJobs>();
        var ejections = 0;
        d.OnJob = (_, job, _) =>
        {
            Interlocked.Add(ref ejections, CountEjected(channel));
            var fails = job.Id is >= 100 and < 200;
            return fails ? throw new RpcFaultException(status, "Not now.") { MayHaveExecuted = hasRun } : Task.CompletedTask;
        };

        var outcomes = await d.OfferAsync(400, milliseconds: 10, i => client.RunAsync(new Job(JobKinds[i % 4], 20, i)));

        Assert.Equal(0, ejections);
        Assert.All(d.Workers, w => Assert.InRange(outcomes[300..].Count(o => o == w.Name), 20, 50));
    }

    [Theory]
    [MemberData(nameof(BrokenWorkers))]
    public Task Worker_BeginsToThrowWhileJobsWait_FailsFewOfThem(TargetKind kind, JobKind job, RpcStatusCode status) =>
        BreakWorkersAsync(kind, job, status);

    [Theory]
    [InlineData(4, 1, 1, 1000, false)]
    [InlineData(1, 1, 1, 1000, true)]
    [TierData(Tier.Nightly, 1, 2, 1, 1000, false)]
    [TierData(Tier.Nightly, 2, 1, 2, 500, false)]
    [TierData(Tier.Nightly, 1, 1, 1, 50, false)]
    [TierData(Tier.Nightly, 1, 1, 1, 5000, false)]
    public Task Workers_BreakInOtherWaysWhileJobsWait_FailFewOfThem(int slots, int broken, int period, int milliseconds, bool isLate) =>
        BreakWorkersAsync(TargetKind.Cluster, JobKind.Download, RpcStatusCode.Internal, slots, broken, period, milliseconds, isLate);

    [Theory]
    [InlineData(TargetKind.Name, 0)]
    [InlineData(TargetKind.Cluster, 50)]
    public async Task Worker_BeginsToThrowWhileJobsWaitInTheClientsLine_FailsFewOfThem(TargetKind kind, int milliseconds)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = d.Client(kind, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = true })
            .WithTimeout(TimeSpan.FromMinutes(3));
        d.OnJob = (worker, job, _) => worker == d.Workers[0] && job.Id > 5 ? throw new IOException() : Task.CompletedTask;

        var outcomes = await d.OfferAsync(200, milliseconds, i => client.RunAsync(new Job(Milliseconds: 200, Id: i)));

        var failures = outcomes.Count(static o => o == "Internal");
        TestContext.Current.TestOutputHelper!.WriteLine($"{failures} jobs failed");
        Assert.InRange(failures, 1, 20);
    }

    [Fact]
    public async Task Worker_RecoversWhileJobsWait_GetsJobsAgain()
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(1, waiting: 1000));
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMinutes(10));
        var jobs = d.Cluster.RunAsync(() => d.SendAsync(100, milliseconds: 0, _ => client.RunAsync(new Job(Milliseconds: 1000))));
        await d.AdvanceAsync(1.5);
        d.OnJob = (worker, _, _) => worker == d.Workers[0] ? throw new IOException() : Task.CompletedTask;
        await d.AdvanceAsync(1);
        d.OnJob = static (_, _, _) => Task.CompletedTask;

        Assert.InRange((await d.FinishAsync(jobs)).Count(o => o == d.Workers[0].Name), 22, 34);
    }

    /// <summary>With the last seed, one worker gets so many bad jobs that it's limited.</summary>
    [Theory]
    [InlineData(0.03, 1)]
    [InlineData(0.3, 1)]
    [InlineData(0.3, 1309899830)]
    public async Task Jobs_ThatAreBadForAllWorkers_LeaveNoSlotIdle(double badShare, int seed)
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(1, waiting: 1000));
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMinutes(10));
        var random = new Random(seed);
        var jobs = Enumerable.Range(0, 150).Select(_ => new Job(Milliseconds: 500, Throws: random.NextDouble() < badShare)).ToList();
        var start = d.Cluster.Time.GetTimestamp();

        // Jobs of the same instant would arrive in the order of their threads, which the seed doesn't decide.
        await d.OfferAsync(jobs.Count, milliseconds: 1, i => client.RunAsync(jobs[i]));

        var ideal = jobs.Count(static job => !job.Throws) * 0.5 / 3;
        Assert.InRange(d.Cluster.Time.GetElapsedTime(start).TotalSeconds / ideal, 1, 1.15);
    }

    /// <summary>Bad jobs fail at once, so a good worker's first result can be a failure while its other jobs still run.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task Worker_ThatAlwaysThrowsWhileSomeJobsAreBad_FailsFewOfTheGoodOnes(int seed)
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(1, waiting: 1000));
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMinutes(10));
        var random = new Random(seed);
        var jobs = Enumerable.Range(0, 200).Select(_ => new Job(Milliseconds: 500, Throws: random.NextDouble() < 0.3)).ToList();
        d.OnJob = (worker, _, _) => worker == d.Workers[0] ? throw new IOException() : Task.CompletedTask;

        var outcomes = await d.OfferAsync(jobs.Count, milliseconds: 1, i => client.RunAsync(jobs[i]));

        var failures = outcomes.Count(static o => o == "Internal") - jobs.Count(static job => job.Throws);
        TestContext.Current.TestOutputHelper!.WriteLine($"{failures} good jobs failed");
        Assert.InRange(failures, 0, 30);
    }

    [Fact]
    public async Task UnreliableWorker_WhileJobsExpireWithoutIt_IsUsed()
    {
        var without = await CountFailuresAsync(failuresBeforeEjection: 0);
        var with = await CountFailuresAsync(failuresBeforeEjection: 5);

        TestContext.Current.TestOutputHelper!.WriteLine($"{with} jobs fail with the policy, {without} without it");
        Assert.InRange(with, 0, without + 10);

        static async Task<int> CountFailuresAsync(int failuresBeforeEjection)
        {
            await using var d = await Deployment.StartAsync(3, SlotTests.Limit(1, waiting: 1000));
            var client = d.Client(TargetKind.Cluster, o => o.Balancing = new() { FailuresBeforeEjection = failuresBeforeEjection })
                .WithTimeout(TimeSpan.FromSeconds(2));
            var calls = 0;
            d.OnJob = (worker, _, _) =>
                worker == d.Workers[0] && Interlocked.Increment(ref calls) % 5 == 0 ? throw new IOException() : Task.CompletedTask;
            var outcomes = await d.OfferAsync(600, milliseconds: 80, _ => client.RunAsync(new Job(Milliseconds: 200)));
            return outcomes.Count(static o => o is "Internal" or "DeadlineExceeded");
        }
    }

    [Theory]
    [InlineData(TargetKind.Name, false)]
    [InlineData(TargetKind.Director, true)]
    [TierData(Tier.Nightly, TargetKind.Service, false)]
    [TierData(Tier.Nightly, TargetKind.Name, true)]
    [TierData(Tier.Nightly, TargetKind.Cluster, true)]
    public async Task Outage_OfAllServersAtOnce_LeavesNoRestriction(TargetKind kind, bool isSilent)
    {
        await using var d = await Deployment.StartAsync(3);
        var channel = d.Channel(kind);
        var client = channel.CreateClient<IJobs>().WithTimeout(TimeSpan.FromSeconds(1));
        var calls = d.Cluster.RunAsync(() => d.SendAsync(500, milliseconds: 50, _ => client.RunAsync(new Job(JobKind.Read, 100))));
        var workers = d.Workers.ConvertAll(static w => w.Name);
        await d.AdvanceAsync(2);
        if (isSilent)
        {
            await d.Cluster.PartitionAsync([d.Front.Name], workers);
        }

        foreach (var worker in isSilent ? [] : workers)
        {
            await d.Cluster.StopAsync(worker);
        }

        await d.AdvanceAsync(12);
        await d.Cluster.HealAsync();
        foreach (var worker in isSilent ? [] : workers)
        {
            await d.Cluster.StartAsync(worker);
        }

        await d.AdvanceAsync(4);

        Assert.Equal(0, CountEjected(channel));
        var outcomes = await d.FinishAsync(calls);
        Assert.All(workers, w => Assert.InRange(outcomes[400..].Count(o => o == w), 20, 50));
    }

    [Theory]
    [InlineData(RpcStatusCode.Internal)]
    [InlineData(RpcStatusCode.InvalidArgument)]
    [InlineData(RpcStatusCode.Unimplemented)]
    public async Task Failures_OfTwoKeys_MoveNoOtherKey(RpcStatusCode status)
    {
        const int Keys = 30;
        await using var d = await Deployment.StartAsync(3);
        var client = d.Client(TargetKind.Cluster, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.ConsistentHash });
        var owners = await d.RepeatAsync(Keys, CallAsync);
        var bad = owners.Index().GroupBy(static o => o.Item, static o => o.Index).MaxBy(static g => g.Count())!.Take(2).ToList();
        d.OnJob = (_, job, _) => bad.Contains(job.Id) ? throw new RpcFaultException(status, "Wrong.") : Task.CompletedTask;

        var outcomes = await d.RepeatAsync(20 * Keys, CallAsync);

        Assert.DoesNotContain(outcomes.Index(), o => !bad.Contains(o.Index % Keys) && o.Item != owners[o.Index % Keys]);

        Task<string> CallAsync(int i) => client.WithCallOptions(new() { AffinityKey = $"{i % Keys}" }).RunAsync(new Job(Id: i % Keys));
    }

    private static int CountEjected(RpcChannel channel) => channel.Endpoints.Count(static e => e.State == RpcEndpointState.Ejected);

    /// <param name="period">Each broken worker fails one job in this many.</param>
    /// <param name="isLate">Whether a job fails after its first item.</param>
    private static async Task BreakWorkersAsync(
        TargetKind kind, JobKind job, RpcStatusCode status,
        int slots = 1, int broken = 1, int period = 1, int milliseconds = 500, bool isLate = false)
    {
        await using var d = await Deployment.StartAsync(3, SlotTests.Limit(slots, waiting: 1000));
        var client = d.Client(kind).WithTimeout(TimeSpan.FromHours(1));
        var jobs = d.Cluster.RunAsync(() => d.SendAsync(200, milliseconds: 0, _ => client.RunAsync(new Job(job))));
        var breaksAt = d.Cluster.Time.GetUtcNow().AddMilliseconds(1.5 * milliseconds);
        var calls = 0;
        if (isLate)
        {
            d.AfterJob = WorkAsync;
        }
        else
        {
            d.OnJob = WorkAsync;
        }

        await d.Cluster.AdvanceUntilAsync(jobs, TimeSpan.FromHours(1));

        var failures = (await jobs).Count(o => o == $"{status}");
        TestContext.Current.TestOutputHelper!.WriteLine($"{failures} jobs failed");
        Assert.InRange(failures, 1, 20 * broken);

        Task WorkAsync(Replica worker, Job _, CancellationToken token)
        {
            var isBroken = d.Workers.IndexOf(worker) < broken && d.Cluster.Time.GetUtcNow() > breaksAt;
            if (isBroken && Interlocked.Increment(ref calls) % period == 0)
            {
                throw new RpcFaultException(status, "Broken.");
            }

            return Task.Delay(TimeSpan.FromMilliseconds(milliseconds), d.Cluster.Time, token);
        }
    }
}
