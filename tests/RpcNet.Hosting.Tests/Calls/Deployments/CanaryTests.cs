using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A call leaves its side only when no member of that side works.</summary>
[Tier(Tier.CI)]
public sealed class CanaryTests : TargetTests
{
    private const string Canary = "jobs-1";

    public static TheoryData<TargetKind> Tagged { get; } = new(TargetKind.Cluster, TargetKind.Director, TargetKind.Agents);

    public static IEnumerable<ITheoryDataRow> BrokenSides => TestRun.Rows(new MatrixTheoryData<TargetKind, int, LoadBalancingStrategy>(
        [TargetKind.Cluster, TargetKind.Director], [5, 100], [default, LoadBalancingStrategy.ConsistentHash]));

    public static IEnumerable<ITheoryDataRow> OverloadedSides => TestRun.Rows(new MatrixTheoryData<int, bool>([5, 95], [true, false]));

    public static IEnumerable<ITheoryDataRow> StableErrors => TestRun.Rows(new MatrixTheoryData<TargetKind, RpcStatusCode, bool>(
        [TargetKind.Cluster, TargetKind.Director], [RpcStatusCode.Unavailable, RpcStatusCode.Internal], [false, true]));

    public static IEnumerable<ITheoryDataRow> ChangedContracts => TestRun.Rows(new MatrixTheoryData<TargetKind, JobKind, bool>(
        [TargetKind.Cluster, TargetKind.Director], [JobKind.Write, JobKind.Download, JobKind.Upload], [false, true]));

    [Theory]
    [MemberData(nameof(Tagged))]
    public async Task Share_WithEveryStrategyAndKindOfCall_HoldsAloneAndInABurst(TargetKind kind)
    {
        await using var d = await StartAsync(percent: 5);
        foreach (var strategy in Enum.GetValues<LoadBalancingStrategy>())
        {
            var client = d.Client(kind, o => o.Balancing = new() { Strategy = strategy });

            Assert.InRange((await BurstAsync(d, client, 100)).Count(IsCanary), 4, 6);
            Assert.InRange((await d.RepeatAsync(40, i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length])))).Count(IsCanary), 1, 3);
        }
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(5, false)]
    [InlineData(90, true)]
    [InlineData(90, false)]
    public async Task Share_WhileOneSideIsFull_Holds(int percent, bool hasSlots)
    {
        await using var d = await StartAsync(percent, hasSlots ? SlotTests.Limit(1) : null);
        var client = d.Client(
            TargetKind.Cluster, o => o.Balancing = hasSlots ? null : new() { MaxCallsPerServer = 1, WaitWhenFull = true });

        Assert.InRange((await BurstAsync(d, client, 100)).Count(IsCanary), percent - 2, percent + 2);
    }

    [Theory]
    [MemberData(nameof(OverloadedSides))]
    public async Task Share_WhileOneSideMissesDeadlinesFromOverload_Holds(int percent, bool hasSlots)
    {
        await using var d = await StartAsync(percent, hasSlots ? SlotTests.Limit(1) : null);
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMilliseconds(300));
        await BurstAsync(d, client, 7);
        d.Runs.Clear();
        d.OnJob = (worker, _, token) => Task.Delay(TimeSpan.FromMilliseconds(30 * worker.Running), d.Cluster.Time, token);

        var faults = await d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 600).Select(async i =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(5 * i), d.Cluster.Time);
            return await Record.ExceptionAsync(() => client.RunAsync(new Job(JobKinds[i / 300 * (JobKinds.Length - 1)])));
        })));

        Assert.InRange(faults.Count(static fault => fault is not null), 200, 600);
        Assert.InRange(d.Runs.Count(run => IsCanary(run.Worker) == percent < 50), 28, 32);
    }

    [Theory]
    [InlineData(50, 100, 98, 102)]
    [InlineData(50, 60_000, 2, 20)]
    [InlineData(100, 60_000, 5, 20)]
    public async Task SlowCanary_KeepsItsShare_UnlessItNeverAnswers(int percent, int milliseconds, int least, int most)
    {
        await using var d = await StartAsync(percent);
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMilliseconds(300));
        d.OnJob = (w, _, token) => Task.Delay(TimeSpan.FromMilliseconds(IsCanary(w.Name) ? milliseconds : 0), d.Cluster.Time, token);

        await d.RepeatAsync(200, _ => client.RunAsync(new Job()));

        Assert.InRange(d.Runs.Count(static run => IsCanary(run.Worker)), least, most);
    }

    [Fact]
    public async Task Canary_WithoutAShare_GetsNoRefusedCallNoHedgeAndNoLease()
    {
        await using var d = await StartAsync(percent: 0, SlotTests.Limit(1, waiting: 0));
        var client = d.Client(TargetKind.Cluster, static o => o.Retries.HedgingDelay = TimeSpan.FromMilliseconds(10));
        await d.RepeatAsync(20, _ => client.RunAsync(new Job(JobKind.Read, 50)));
        var busy = await d.BeginAsync(client, new Job(Milliseconds: 20_000), 2);

        Assert.Equal(["ResourceExhausted"], (await d.RepeatAsync(JobKinds.Length, i => client.RunAsync(new Job(JobKinds[i])))).Distinct());
        using var lease = d.Front.Get<WorkerRegistry>().Select();
        Assert.NotEqual(Canary, lease.Worker.Name);
        Assert.DoesNotContain(d.Runs, static run => IsCanary(run.Worker));
        await d.FinishAsync(busy);
    }

    [Fact]
    public async Task Call_ThatFailedEverywhere_AndFindsItsSideFull_Ends()
    {
        await using var d = await StartAsync(percent: 100);
        var client = d.Client(TargetKind.Cluster, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = false });
        Task<string> filling = null!;
        d.OnJob = (_, job, _) =>
        {
            var runs = d.Runs.Count(static run => run.Job.Id == 1);
            filling = job.Id == 1 && runs == 3 ? client.RunAsync(new Job(Milliseconds: 5000)) : filling;
            return job.Id == 1 && runs <= 3 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "Not now.") : Task.CompletedTask;
        };

        Assert.NotEqual(Canary, await d.RunAsync(() => client.RunAsync(new Job(JobKind.Read, Id: 1))));
        Assert.Equal(Canary, await d.FinishAsync(filling));
    }

    [Fact]
    public async Task Share_WhileTheFirstConnectionIsSlow_Holds()
    {
        await using var d = await StartAsync(percent: 100);
        await d.Cluster.PauseAsync(Canary);
        var calls = await d.BeginAsync(d.Client(TargetKind.Director), new Job(), 5);
        await d.Cluster.ResumeAsync(Canary);

        Assert.Equal([Canary], (await d.FinishAsync(calls)).Distinct());
    }

    [Fact]
    public async Task Keys_HaveOneSideForAllCallers_AndKeepItWhenTheShareGrows()
    {
        await using var d = await StartAsync(percent: 20);
        var client = d.Client(TargetKind.Cluster);
        var keys = await FindCanaryKeysAsync(client);
        Assert.InRange(keys.Count, 10, 30);
        foreach (var strategy in (LoadBalancingStrategy[])[default, LoadBalancingStrategy.ConsistentHash, LoadBalancingStrategy.StickyKeys])
        {
            Assert.Equal(keys, await FindCanaryKeysAsync(d.Client(TargetKind.Director, o => o.Balancing = new() { Strategy = strategy })));
        }

        await ConfigureAsync(d, d.Front, percent: 101);
        Assert.Equal(keys, await FindCanaryKeysAsync(client));
        await ConfigureAsync(d, d.Front, percent: 50);
        Assert.ProperSuperset(keys, await FindCanaryKeysAsync(client));

        async Task<HashSet<int>> FindCanaryKeysAsync(IJobs jobs)
        {
            var workers = await d.RunAsync(() => Task.WhenAll(
                Enumerable.Range(0, 100).Select(i => jobs.WithCallOptions(new() { AffinityKey = $"tenant-{i}" }).RunAsync(new Job()))));
            return [.. Enumerable.Range(0, 100).Where(i => IsCanary(workers[i]))];
        }
    }

    [Theory]
    [InlineData("X-Canary", "true", 0, true)]
    [InlineData("x-canary", "False", 100, false)]
    [InlineData("x-canary", "maybe", 100, true)]
    [InlineData(null, "true", 0, false)]
    public async Task Header_IfConfigured_ForcesASide(string? header, string value, int percent, bool expected)
    {
        await using var d = await StartAsync(percent, header: header);
        var client = d.Client(TargetKind.Cluster).WithMetadata(new() { { "x-canary", value } });

        Assert.Equal([expected], (await BurstAsync(d, client, 14)).Select(IsCanary).Distinct());
    }

    [Fact]
    public async Task Side_WithForwardMetadata_HoldsForNestedCalls()
    {
        await using var d = await StartAsync(percent: 50, header: "x-canary");
        var nested = d.Client(TargetKind.Cluster, static o => o.ForwardMetadata("x-canary"));
        d.OnJob = async (worker, job, token) =>
            Assert.True(job.Id == 1 || IsCanary(worker.Name) == IsCanary(await nested.RunAsync(job with { Id = 1 }, token)));

        Assert.InRange((await BurstAsync(d, d.Client(TargetKind.Cluster), 42)).Count(IsCanary), 19, 23);
    }

    [Theory]
    [InlineData(100, "kill", TargetKind.Cluster)]
    [InlineData(100, "stop", TargetKind.Director)]
    [InlineData(100, "pause", TargetKind.Cluster)]
    [InlineData(100, "fail", TargetKind.Director)]
    [InlineData(0, "kill", TargetKind.Director)]
    [InlineData(0, "stop", TargetKind.Cluster)]
    public async Task Side_WithoutAHealthyMember_IsTakenOver(int percent, string fault, TargetKind kind)
    {
        await using var d = await StartAsync(percent);
        var client = d.Client(kind);
        var side = (await BurstAsync(d, client, 20)).Distinct().ToList();
        d.OnJob = (worker, _, _) =>
            side.Contains(worker.Name) ? throw new RpcFaultException(RpcStatusCode.Unavailable, "Broken.") : Task.CompletedTask;
        foreach (var name in fault == "fail" ? [] : side)
        {
            await (fault == "kill" ? d.Cluster.KillAsync(name) : fault == "stop" ? d.Cluster.StopAsync(name) : d.Cluster.PauseAsync(name));
        }

        var outcomes = await d.RepeatAsync(50, _ => client.RunAsync(new Job(JobKind.Read)));

        Assert.Subset(d.Workers.Select(static w => w.Name).Except(side).ToHashSet(), outcomes.ToHashSet());
    }

    [Theory]
    [MemberData(nameof(BrokenSides))]
    public async Task Side_WhoseMembersAllThrow_IsTakenOverUntilItWorks(TargetKind kind, int percent, LoadBalancingStrategy strategy)
    {
        await using var d = await StartAsync(percent);
        var client = d.Client(kind, o => o.Balancing = new() { Strategy = strategy });
        var hasKeys = strategy == LoadBalancingStrategy.ConsistentHash;
        foreach (var job in (JobKind[])[JobKinds[0], JobKinds[^1]])
        {
            d.OnJob = (worker, _, _) => IsCanary(worker.Name) == percent > 50 ? throw new InvalidOperationException() : Task.CompletedTask;
            Assert.InRange((await CallAsync(job)).Count(static outcome => outcome == "Internal"), 2, 30);

            d.OnJob = static (_, _, _) => Task.CompletedTask;
            await d.AdvanceAsync(40);
            Assert.InRange((await CallAsync(job)).Count(IsCanary), (2 * percent) - 7, (2 * percent) + 7);
        }

        Task<List<string>> CallAsync(JobKind job) =>
            d.RepeatAsync(200, i => client.WithCallOptions(new() { AffinityKey = hasKeys ? $"tenant-{i}" : null }).RunAsync(new Job(job)));
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(5, 9, 16)]
    [InlineData(100, 180, 200)]
    public async Task Share_WhenBothSidesThrow_Holds(int percent, int least, int most)
    {
        await using var d = await StartAsync(percent);
        var client = d.Client(TargetKind.Cluster);
        d.OnJob = static (_, _, _) => throw new InvalidOperationException();

        await d.RepeatAsync(200, _ => client.RunAsync(new Job()));

        Assert.InRange(d.Runs.Count(static run => IsCanary(run.Worker)), least, most);
    }

    [Theory]
    [MemberData(nameof(StableErrors))]
    public async Task Canary_WithoutAShare_GetsNoCallBecauseOfErrors(TargetKind kind, RpcStatusCode status, bool hasRun)
    {
        await using var d = await StartAsync(percent: 0, header: "x-canary");
        var client = d.Client(kind);
        var tester = client.WithMetadata(new() { { "x-canary", "true" } });
        d.OnJob = (worker, _, _) =>
            IsCanary(worker.Name) ? Task.CompletedTask : throw new RpcFaultException(status, "Not now.") { MayHaveExecuted = hasRun };

        // The tester's calls show that the canary does better.
        await d.OfferAsync(84, milliseconds: 10, i => (i % 4 == 0 ? tester : client).RunAsync(new Job(JobKinds[i % 7], Id: i)));

        Assert.DoesNotContain(d.Runs, static run => IsCanary(run.Worker) && run.Job.Id % 4 != 0);
    }

    [Theory]
    [MemberData(nameof(ChangedContracts))]
    public async Task Canary_ThatCannotReadTheRequest_LosesItsShare(TargetKind kind, JobKind job, bool hasKeys)
    {
        await using var d = await StartAsync(percent: 10, static worker => worker.After = builder =>
        {
            var rpc = builder.Services.AddRpcNet();
            _ = IsCanary(worker.Name) ? rpc.AddService<IChangedPrices, Prices>() : rpc.AddService<IPrices, Prices>();
        });
        var prices = d.Channel(kind).CreateClient<IPrices>();

        var outcomes = await d.OfferAsync(1000, milliseconds: 10, async i =>
        {
            var client = prices.WithCallOptions(new() { AffinityKey = hasKeys ? $"tenant-{i}" : null });
            return await (job switch
            {
                JobKind.Download => client.WatchAsync("tea").LastAsync(),
                JobKind.Upload => client.SumAsync(AsyncEnumerable.Repeat("tea", 1)),
                _ => client.GetAsync("tea"),
            });
        });

        var failures = outcomes.Count(static outcome => outcome == "InvalidArgument");
        TestContext.Current.TestOutputHelper!.WriteLine($"{failures} calls failed");
        Assert.InRange(failures, 1, 10);
    }

    [Theory]
    [InlineData(RpcStatusCode.NotFound, 0)]
    [InlineData(RpcStatusCode.InvalidArgument, 0.3)]
    [InlineData(RpcStatusCode.InvalidArgument, 1)]
    public async Task Share_WithOrdinaryErrorsOrRequestsThatNoServerCanRead_Holds(RpcStatusCode status, double unreadableShare)
    {
        await using var d = await StartAsync(
            percent: 10, static worker => worker.After = builder => builder.Services.AddRpcNet().AddService<IPrices, Prices>());
        var channel = d.Channel(TargetKind.Cluster);
        var selected = 0;
        d.Front.Get<WorkerRegistry>().Endpoints.DecisionMade += decision =>
            Interlocked.Add(ref selected, decision.Kind == RoutingDecisionKind.Selected && IsCanary(decision.Endpoint!.Name) ? 1 : 0);
        d.OnJob = (worker, _, _) => IsCanary(worker.Name) ? throw new RpcFaultException(status, "Not here.") : Task.CompletedTask;
        var random = new Random(1);
        var isUnreadable = Enumerable.Range(0, 500).Select(_ => random.NextDouble() < unreadableShare).ToList();

        var outcomes = await d.OfferAsync(500, milliseconds: 10, async i => isUnreadable[i]
            ? await channel.CreateClient<IChangedPrices>().GetAsync([1])
            : await channel.CreateClient<IJobs>().RunAsync(new Job()));

        Assert.Contains($"{status}", outcomes);
        Assert.InRange(selected, 47, 58);
    }

    [Fact]
    public async Task Canary_BeginsToThrowWhileJobsWaitForIt_FailsFewOfThem()
    {
        await using var d = await StartAsync(percent: 50, SlotTests.Limit(1, waiting: 1000));
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromMinutes(3));
        var jobs = d.Cluster.RunAsync(() => d.SendAsync(200, milliseconds: 0, _ => client.RunAsync(new Job(Milliseconds: 500))));
        await d.AdvanceAsync(0.7);
        d.OnJob = static (worker, _, _) => IsCanary(worker.Name) ? throw new IOException() : Task.CompletedTask;

        var failures = (await d.FinishAsync(jobs)).Count(static outcome => outcome == "Internal");
        TestContext.Current.TestOutputHelper!.WriteLine($"{failures} jobs failed");
        Assert.InRange(failures, 1, 20);
    }

    [Theory]
    [InlineData("Percent", "5", "Tags")]
    [InlineData("Percent", "-1", "Percent")]
    [InlineData("Tags", "version in (", "Tags")]
    [InlineData("Header", "x canary", "Header")]
    [InlineData("Header", "side-BIN", "Header")]
    public async Task Setting_Wrong_IsNamedAtTheStart(string key, string value, string named)
    {
        await using var d = new Deployment();
        d.Front.Before = builder => builder.Configuration[$"RpcNet:Canary:{key}"] = value;

        Assert.Contains(
            $"RpcNet:Canary:{named} = ", (await Assert.ThrowsAsync<RpcNetStartupException>(() => d.StartAsync(d.Front))).Message);
    }

    private static bool IsCanary(string worker) => worker == Canary;

    private static Task<string[]> BurstAsync(Deployment d, IJobs client, int count) =>
        d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, count).Select(i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length], 20)))));

    private static async Task<Deployment> StartAsync(int percent, Action<Replica>? configure = null, string? header = null)
    {
        var d = await Deployment.StartAsync(3, worker =>
        {
            worker.Before = builder => builder.Configuration["RpcNet:Cluster:Tags:VERSION"] = IsCanary(worker.Name) ? "2" : "1";
            configure?.Invoke(worker);
        });
        await ConfigureAsync(d, d.Front, percent, header);
        return d;
    }

    private static Task ConfigureAsync(Deployment d, Replica caller, int percent, string? header = null) => d.RunAsync(async () =>
    {
        var configuration = (IConfigurationRoot)caller.Get<IConfiguration>();
        configuration["RpcNet:Canary:Tags"] = "version=2";
        configuration["RpcNet:Canary:Percent"] = $"{percent}";
        configuration["RpcNet:Canary:Header"] = header;
        configuration.Reload();
        await Task.Delay(TimeSpan.FromMilliseconds(10), d.Cluster.Time);
        return 0;
    });
}
