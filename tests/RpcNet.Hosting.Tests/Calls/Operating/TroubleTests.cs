using System.Buffers;
using System.Diagnostics;
using System.Security.Claims;
using System.Text;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Serialization;

namespace RpcNet.Hosting.Tests.Calls.Operating;

/// <summary>An operator who arrives after the trouble has begun finds what's slow, what's stuck and what has failed.</summary>
public sealed class TroubleTests : TargetTests
{
    /// <summary>Agents aren't members, so nobody lists their calls.</summary>
    public static TheoryData<TargetKind> OfMembers { get; } = new(Enum.GetValues<TargetKind>().Except([TargetKind.Agents]));

    [Fact]
    [Tier(Tier.CI)]
    public async Task Worker_FourTimesSlowerWithLongJobs_IsAProblemAtFirstSight()
    {
        await using var d = await Deployment.StartAsync(workers: 3, SlotTests.Limit(2));
        var slow = d.Workers[1];

        // Which worker gets which job differs between runs, so each worker draws the sizes of its own jobs.
        var sizes = d.Workers.Index().ToDictionary(static w => w.Item, static w => new Random(w.Index));
        d.OnJob = (worker, _, token) => Task.Delay(
            TimeSpan.FromMilliseconds(sizes[worker].Next(5000, 15_000) * (worker == slow ? 4 : 1)), d.Cluster.Time, token);
        var client = d.Client(TargetKind.Cluster).WithTimeout(TimeSpan.FromHours(1));
        using var user = new CancellationTokenSource(TimeSpan.FromSeconds(155), d.Cluster.Time);
        var calls = d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 100).Select(_ => client.RunAsync(new Job(), user.Token))));
        await d.AdvanceAsync(150);

        var view = await d.LookAsync();

        Assert.Matches($@"^{slow.Name} is [345] times slower than its peers: tests.calls.Jobs/Write usually takes \d+ s", Assert.Single(new ClusterSummary(view).Problems));
        Assert.Equal(3, view.Traffic!.Methods.Count(static m => m.Durations.Count > 0));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => d.FinishAsync(calls));
    }

    [Theory]
    [MemberData(nameof(OfMembers))]
    public async Task Calls_ThatAnOperatorCancels_FailOnce_EvenIfTheirHandlerReturns(TargetKind target)
    {
        await using var d = await Deployment.StartAsync(workers: 2);
        d.OnJob = static async (_, job, token) => await Task.Delay(job.Id == 0 ? Timeout.Infinite : 0, token);
        d.AfterJob = static async (_, _, token) => await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var client = d.Client(target).WithTimeout(TimeSpan.FromHours(1));
        List<Task<string[]>> calls = [];
        foreach (var job in JobKinds.SelectMany(static kind => (Job[])[new(kind, Id: 0), new(kind, Id: 1)]))
        {
            calls.Add(await d.BeginAsync(client, job));
        }

        var running = (await d.LookAsync()).Traffic!.Calls!.Running;
        Assert.Equal(calls.Count, running.Count);
        foreach (var (listed, call) in running.Zip(calls))
        {
            Assert.Equal(("running", false), (listed.State, call.IsCompleted));
            Assert.Equal($"{listed.Member} has cancelled the call {listed.Id} of {listed.Method}", await CancelAsync(d, listed));
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => d.FinishAsync(call));
            Assert.Equal((RpcStatusCode.Cancelled, $"An operator cancelled this call of {listed.Method}."), (fault.Status, fault.Message));
        }

        var after = (await d.LookAsync()).Traffic!.Calls!;
        Assert.Equal((0, calls.Count), (after.RunningCount, d.Runs.Count));
        Assert.Equal(running.Select(static c => c.Id).Order(), after.Failed.Select(static c => c.Id).Order());
        Assert.Equal(RpcStatusCode.NotFound, (await Assert.ThrowsAsync<RpcFaultException>(() => CancelAsync(d, running[0]))).Status);
    }

    [Fact]
    public async Task Handler_ThatIgnoresItsToken_StaysListedUntilItEnds()
    {
        await using var d = await Deployment.StartAsync(workers: 1);
        var stuck = new TaskCompletionSource();
        d.AfterJob = (_, _, _) => stuck.Task;
        var call = await d.BeginAsync(d.Client(TargetKind.Cluster), new Job());

        var text = await CancelAsync(d, Assert.Single((await d.LookAsync()).Traffic!.Calls!.Running));

        Assert.Contains("its handler still runs", text, StringComparison.Ordinal);
        Assert.Equal("cancelled", Assert.Single((await d.LookAsync()).Traffic!.Calls!.Running).State);
        await d.Cluster.RunAsync(() => Task.FromResult(stuck.TrySetResult()));
        Assert.Equal(RpcStatusCode.Cancelled, (await Assert.ThrowsAsync<RpcFaultException>(() => d.FinishAsync(call))).Status);
    }

    [Fact]
    public async Task Calls_OfOneMethod_DoNotHideTheOthers()
    {
        await using var d = await Deployment.StartAsync(workers: 1);
        var client = d.Client(TargetKind.Cluster);
        d.OnJob = static (_, job, _) => job.Id == 1 ? throw new RpcFaultException(RpcStatusCode.NotFound, "None.") : Task.CompletedTask;
        await d.FaultAsync(() => client.RunAsync(new Job(Throws: true)));
        await d.RepeatAsync(150, _ => client.RunAsync(new Job(Id: 1)));
        var streams = await d.BeginAsync(client, new Job(JobKind.Download, 5000), count: 150);
        var stuck = await d.BeginAsync(client, new Job(JobKind.Read, 5000));

        var calls = (await d.LookAsync()).Traffic!.Calls!;

        Assert.Equal((151, Operator.ListedCalls), (calls.RunningCount, calls.Running.Count));
        Assert.Equal("tests.calls.Jobs/Read", calls.Running[^1].Method);
        Assert.Equal(RpcStatusCode.Internal, calls.Failed[^1].Status);
        await d.FinishAsync(Task.WhenAll(streams, stuck));
    }

    [Fact]
    public async Task Failures_HaveTheirUserAndTrace_ButNoData()
    {
        const string Secret = "4111-1111";
        await using var d = await Deployment.StartAsync(workers: 1);
        d.OnJob = static (_, _, _) =>
        {
            Context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", "alice"), new Claim("token", Secret)], "Bearer"));
            throw new RpcFaultException(RpcStatusCode.Internal, $"The card {Secret} is broken.");
        };
        var client = d.Client(TargetKind.Cluster).WithCallOptions(new() { Metadata = new() { { "card", Secret } } });
        var trace = ActivityTraceId.CreateRandom();
        foreach (var kind in JobKinds)
        {
            await d.FaultAsync(async () =>
            {
                using var request = new Activity("request").SetParentId(trace, ActivitySpanId.CreateRandom()).Start();
                await client.RunAsync(new Job(kind));
            });
        }

        await d.AdvanceAsync(20);
        var view = await d.LookAsync();

        var failed = view.Traffic!.Calls!.Failed;
        Assert.Equal(JobKinds.Length, failed.Count);
        Assert.All(failed, f => Assert.Equal((RpcStatusCode.Internal, "alice", trace.ToHexString()), (f.Status, f.User, f.TraceId)));
        Assert.Contains(
            new ClusterSummary(view).Problems,
            static p => p.Contains("failed with Internal (100 % of the calls, 2", StringComparison.Ordinal));
        var bytes = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(bytes, view.Last);
        Assert.DoesNotContain(Secret, Encoding.Latin1.GetString(bytes.WrittenSpan), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limit_ThatMethodsShare_CountsOnce()
    {
        await using var d = await Deployment.StartAsync(workers: 2, SlotTests.Limit(3));
        var client = d.Client(TargetKind.Cluster);
        var calls = Task.WhenAll(await d.BeginAsync(client, new Job(JobKind.Write, 5000), 2), await d.BeginAsync(client, new Job(JobKind.Read, 5000), 2));

        var capacity = Assert.Single(new ClusterSummary(await d.LookAsync()).Capacity);

        Assert.Equal(("tests.calls.Jobs/*", 6, 4), (capacity.Method, capacity.Slots, capacity.InFlight));
        await d.FinishAsync(calls);
    }

    private static Task<string> CancelAsync(Deployment d, CallInfo call) =>
        d.RunAsync(async () => (await d.Front.Get<IAdminService>().CancelAsync(new() { Member = call.Member, Call = call.Id })).Text);
}
