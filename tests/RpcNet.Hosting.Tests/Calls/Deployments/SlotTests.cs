using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A call gets the first slot that becomes free at any worker, and callers share the slots.</summary>
[Tier(Tier.CI)]
public sealed class SlotTests : TargetTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Jobs_OfASilentCaller_HoldNoSlotsAndRunWhenItIsBack()
    {
        await using var d = await Deployment.StartAsync(2, Limit(1));
        var clients = await AddCallersAsync(d, 2);
        var away = await d.BeginAsync(clients[0], new Job(Milliseconds: 1000), count: 40);
        await d.Cluster.PartitionAsync([d.Of("caller")[0].Name], d.Replicas.Except([d.Of("caller")[0]]).Select(static r => r.Name));
        await d.AdvanceAsync(4);

        var others = await d.BeginAsync(clients[1], new Job(Milliseconds: 100, Id: 1), count: 40);
        await d.AdvanceAsync(3);
        Assert.True(others.IsCompletedSuccessfully);

        await d.AdvanceAsync(10);
        await d.Cluster.HealAsync();
        await d.FinishAsync(away);
        Assert.Equal(80, d.Runs.Count);
    }

    [Theory]
    [InlineData(2, 100, 120)]
    [TierData(Tier.Nightly, 1, 1000, 400)]
    [TierData(Tier.Nightly, 5, 1000, 400)]
    public async Task Jobs_AtSeventyPercentLoad_WaitAsInOneSharedQueue(int callers, int shortest, int count)
    {
        await using var d = await Deployment.StartAsync(3, Limit(2));
        var clients = await AddCallersAsync(d, callers);
        var random = new Random(callers);
        var jobs = new List<(double At, Job Job)>();
        var freeAt = new double[6];
        double ideal = 0;
        for (var at = 0.0; jobs.Count < count; at -= 2.5 * shortest * Math.Log(random.NextDouble()))
        {
            var job = new Job(JobKinds[jobs.Count % JobKinds.Length], random.Next(shortest, 20 * shortest));
            jobs.Add((at, job));
            Array.Sort(freeAt);
            ideal += Math.Max(0, freeAt[0] - at);
            freeAt[0] = Math.Max(freeAt[0], at) + job.Milliseconds;
        }

        d.OnJob = static (worker, _, _) => worker.Running <= 2 ? Task.CompletedTask : throw new InvalidOperationException();
        var time = d.Cluster.Time;
        var waits = d.Cluster.RunAsync(() => Task.WhenAll(jobs.Select(async (j, i) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(j.At), time);
            var start = time.GetTimestamp();
            await clients[i % callers].RunAsync(j.Job);
            return time.GetElapsedTime(start).TotalMilliseconds - j.Job.Milliseconds;
        })));
        await d.Cluster.AdvanceUntilAsync(waits, TimeSpan.FromHours(1));

        var ratio = (await waits).Sum() / ideal;
        TestContext.Current.TestOutputHelper!.WriteLine($"{ratio:F2} times the shared queue's {ideal / jobs.Count:F0} ms");
        Assert.InRange(ratio, 0.5, 1.5);
        Assert.Equal(jobs.Count, d.Runs.Count);
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task Call_OfEveryKind_GetsTheFirstFreeSlotWithoutARetry(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2, Limit(1));
        var client = d.Client(kind, static o => o.Retries.MaxAttempts = 1);
        var slow = await d.BeginAsync(client, new Job(Milliseconds: 8000));
        var quick = await d.BeginAsync(client, new Job(Milliseconds: 2000));
        var waiting = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(k => client.RunAsync(new Job(k, 100)))));
        await d.AdvanceAsync(1);
        Assert.Equal(JobKinds.Length, Waiting(d));

        Assert.Equal(await d.FinishAsync(quick), (await d.FinishAsync(waiting)).Distinct());
        Assert.False(slow.IsCompleted);
        Assert.Equal((JobKinds.Length + 2, 0), (d.Runs.Count, Waiting(d)));
    }

    [Theory]
    [InlineData(TargetKind.Agents)]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Director)]
    [InlineData(TargetKind.Name)]
    public async Task Waiter_WhenAWorkerJoins_RunsThere(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, Limit(1));
        var client = d.Client(kind).WithTimeout(Patience);
        await d.BeginAsync(client, new Job(Milliseconds: 60_000));
        var waiting = await d.BeginAsync(client, new Job());
        var joined = await d.StartAsync(d.Add(Deployment.Role));
        Assert.Equal([joined.Name], await d.FinishAsync(waiting));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(false, "sticky")]
    public async Task Waiter_WhoseWorkerGoes_RunsAtAnother(bool isKilled, string? key)
    {
        await using var d = await Deployment.StartAsync(2, Limit(1));
        var client = d.Client(TargetKind.Cluster, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.ConsistentHash });
        await d.BeginAsync(client, new Job(Milliseconds: 4000), count: 2);
        var waiting = await d.BeginAsync(client.WithCallOptions(new() { AffinityKey = key }), new Job(JobKind.Upload), count: 6);
        var workers = d.Workers.OrderByDescending(Waiting).ToList();
        await (isKilled ? d.Cluster.KillAsync(workers[0].Name) : d.RemoveAsync(workers[0]));
        Assert.Equal([workers[1].Name], (await d.FinishAsync(waiting)).Distinct());
    }

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Agents)]
    [InlineData(TargetKind.Cluster)]
    public async Task Waiter_WhoseCallerLeft_NeverStarts_AndAHandlerKeepsItsSlot(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, Limit(1));
        d.OnJob = (_, job, _) => Task.Delay(TimeSpan.FromSeconds(job.Id), d.Cluster.Time);
        var client = d.Client(kind);
        var hasty = client.WithTimeout(TimeSpan.FromMilliseconds(200));
        await d.FaultAsync(() => hasty.RunAsync(new Job(Id: 5)));
        foreach (var job in JobKinds)
        {
            Assert.Equal(RpcStatusCode.DeadlineExceeded, (await d.FaultAsync(() => hasty.RunAsync(new Job(job)))).Status);
            using var left = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), d.Cluster.Time);
            await d.RunAsync(() => Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.RunAsync(new Job(job), left.Token)));
        }

        await d.AdvanceAsync(0.1);
        Assert.Equal(0, Waiting(d));
        await d.RunAsync(() => client.RunAsync(new Job()));
        Assert.Equal(2, d.Runs.Count);
    }

    [Fact]
    public async Task Waiter_AtAWorkerThatAnOperatorDrains_DoesNotStartThere()
    {
        await using var d = await Deployment.StartAsync(2, Limit(1));
        var client = d.Client(TargetKind.Cluster);
        await d.BeginAsync(client, new Job(Milliseconds: 3000));
        var slow = await d.BeginAsync(client, new Job(Milliseconds: 4000));
        var waiting = await d.BeginAsync(client, new Job());
        var drained = d.Workers.Single(w => w.Name == d.Runs.First().Worker).Get<IClusterMembership>();
        var tags = new Dictionary<string, string> { ["role"] = "worker", ["tier"] = Deployment.Role, [StateTags.Draining] = "true" };
        await d.Cluster.AdvanceUntilAsync(d.Cluster.RunAsync(() => drained.UpdateTagsAsync(tags).AsTask()), Patience);
        Assert.Equal(await d.FinishAsync(slow), await d.FinishAsync(waiting));
    }

    [Fact]
    public async Task Waiter_WhoseChannelIsFullAtAnotherWorker_UsesItsTicket()
    {
        await using var d = await Deployment.StartAsync(2, Limit(1));
        var client = d.Client(TargetKind.Names, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = true });
        var slow = await d.BeginAsync(client, new Job(Milliseconds: 8000));
        var quick = await d.BeginAsync(d.Client(TargetKind.Cluster), new Job(Milliseconds: 2000));
        var waiting = d.Cluster.RunAsync(() => client.RunAsync(new Job()));

        Assert.Equal((await d.FinishAsync(quick)).Single(), await d.FinishAsync(waiting));
        Assert.False(slow.IsCompleted);
    }

    [Fact]
    public async Task Slot_GrantedToAPausedCaller_GoesToTheNext()
    {
        await using var d = await Deployment.StartAsync(1, Limit(1));
        var clients = await AddCallersAsync(d, 2);
        await d.BeginAsync(clients[0], new Job(Milliseconds: 1000), count: 2);
        await d.Cluster.PauseAsync(d.Of("caller")[0].Name);
        await d.AdvanceAsync(0.7);
        await d.RunAsync(() => clients[1].WithTimeout(TimeSpan.FromSeconds(1.5)).RunAsync(new Job()));
        await d.Cluster.ResumeAsync(d.Of("caller")[0].Name);
        await d.Cluster.AdvanceUntilAsync(() => d.Runs.Count == 3, Patience);
    }

    [Fact]
    public async Task Queues_OfAllWorkers_AddUpAndThenRefuse()
    {
        await using var d = await Deployment.StartAsync(3, Limit(1, waiting: 2));
        var client = d.Client(TargetKind.Cluster);
        var calls = await d.BeginAsync(client, new Job(Milliseconds: 1000), count: 9);
        var fault = await d.FaultAsync(() => client.RunAsync(new Job()));
        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        await d.FinishAsync(calls);
    }

    [Theory]
    [InlineData(1, 1200, false)]
    [InlineData(3, 60, true)]
    public async Task Burst_BeyondAConnectionsLimitOrHedged_IsServed(int workers, int count, bool isHedged)
    {
        await using var d = await Deployment.StartAsync(workers, Limit(count / 30, waiting: 2000));
        var client = d.Client(TargetKind.Cluster, o => o.Retries.HedgingDelay = isHedged ? TimeSpan.FromMilliseconds(3) : null);
        await d.FinishAsync(await d.BeginAsync(client.WithTimeout(TimeSpan.FromSeconds(2)), new Job(JobKind.Read, 30), count));
    }

    [Theory]
    [InlineData(TargetKind.Address, false)]
    [InlineData(TargetKind.Cluster, false)]
    [InlineData(TargetKind.Cluster, true)]
    public async Task Caller_BehindAnotherOnesFullQueue_IsServedSoon(TargetKind kind, bool isTenant)
    {
        await using var d = await Deployment.StartAsync(1, Limit(1, waiting: 10));
        var greedy = d.Client(kind, static o => o.Connections = 4);
        var modest = isTenant ? greedy.WithMetadata(new() { { "tenant", "b" } }) : (await AddCallersAsync(d, 1))[0];
        var calls = await d.BeginAsync(greedy, new Job(Milliseconds: 1000), count: 11);
        await d.RunAsync(() => modest.RunAsync(new Job(Id: 1)));

        Assert.Contains(d.Runs.Take(3), static r => r.Job.Id == 1);
        var fault = await d.FaultAsync(() => calls);
        Assert.Equal((RpcStatusCode.ResourceExhausted, false, 11), (fault.Status, fault.MayHaveExecuted, d.Runs.Count));
    }

    internal static Action<Replica> Limit(int slots, int waiting = 100) => worker => worker.After = builder =>
    {
        builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/*:MaxCalls"] = $"{slots}";
        builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/*:MaxWaiting"] = $"{waiting}";
        builder.Services.Configure<RpcNetOptions>(static o => o.Server.CallerKey = static call => call.RequestMetadata["tenant"]);
    };

    private static int Waiting(Deployment d) => d.Workers.Sum(Waiting);

    private static int Waiting(Replica worker) => worker.Get<RpcServer>().Services.Methods.Sum(static m => m.Load.Waiting);

    private static async Task<List<IJobs>> AddCallersAsync(Deployment d, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var caller = d.Add("caller");
            caller.After = builder => builder.Services.AddRpcClient<IJobs>(d.Target(TargetKind.Cluster));
            await d.StartAsync(caller);
        }

        await d.AdvanceAsync(1);
        return d.Of("caller").ConvertAll(static c => c.Get<IJobs>().WithTimeout(Patience));
    }
}
