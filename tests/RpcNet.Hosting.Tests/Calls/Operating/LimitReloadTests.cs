using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Operating;

/// <summary>After a change, a call starts exactly when the new limit has room for it. No call fails.</summary>
[Tier(Tier.CI)]
public sealed class LimitReloadTests : TargetTests
{
    private const string Service = "tests.calls.Jobs/*";

    /// <summary>Each limit is a key and its number of slots.</summary>
    private static readonly string[] Changes =
    [
        $"{Service} 2 > {Service} 5",
        $"{Service} 5 > {Service} 2",
        $"{Service} 2 > tests.* 5",
        $"{Service} 5 > tests.* 2",
        $"{Service} 2 > none",
        $"none > {Service} 2",
    ];

    public static IEnumerable<ITheoryDataRow> Rows =>
        TestRun.Rows(new MatrixTheoryData<TargetKind, string>(Enum.GetValues<TargetKind>(), Changes));

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Limit_ChangedWhileCallsRunAndWait_AppliesToAllOfThem(TargetKind target, string change)
    {
        var (before, after) = (change.Split(" > ")[0], change.Split(" > ")[1]);
        var limits = new SharedSection("Server:ConcurrencyLimits", SettingsOf(before));
        await using var d = await Deployment.StartAsync(workers: 1, limits.AddTo);
        var worker = d.Workers[0];
        var client = d.Client(target);
        var early = await BeginAsync(d, client, 3000);
        Assert.Equal(Math.Min(SlotsOf(before), JobKinds.Length), worker.Running);
        List<int> runningAtStarts = [];
        d.OnJob = (_, _, _) =>
        {
            runningAtStarts.Add(worker.Running);
            return Task.CompletedTask;
        };

        await limits.EditAsync(d, SettingsOf(after));
        Assert.Equal(Math.Min(Math.Max(SlotsOf(before), SlotsOf(after)), JobKinds.Length), worker.Running);
        var late = await BeginAsync(d, client, 500);
        await d.FinishAsync(Task.WhenAll(early, late));

        Assert.Equal(2 * JobKinds.Length, d.Runs.Count);
        Assert.Equal(Math.Min(SlotsOf(after), d.Runs.Count), runningAtStarts.Max());
    }

    [Fact]
    public async Task Limit_AddedWhileAClientIsConnected_MakesItsCallsWaitAtTheClient()
    {
        var limits = new SharedSection("Server:ConcurrencyLimits");
        await using var d = await Deployment.StartAsync(workers: 1, limits.AddTo);
        var client = d.Client(TargetKind.Address);
        await d.RunAsync(() => client.RunAsync(new Job()));

        await limits.EditAsync(d, SettingsOf($"{Service} 2"));
        var calls = await BeginAsync(d, client, 1000);

        Assert.Equal(2, d.Workers[0].Get<RpcServer>().CallsInFlight);
        await d.FinishAsync(calls);
    }

    public static TheoryData<int> Seeds => [.. TestRun.Seeds(fast: 2, slow: 60)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Limits_ChangedAtRandomUnderLoad_LoseNoCallAndNoSlot(int seed)
    {
        var random = new Random(seed);
        var limits = new SharedSection("Server:ConcurrencyLimits");
        await using var d = await Deployment.StartAsync(workers: 2, limits.AddTo);
        var client = d.Client(TargetKind.Cluster);
        var jobs = Enumerable.Range(0, 100).Select(i => new Job(JobKinds[random.Next(JobKinds.Length)], random.Next(600), i)).ToList();
        var calls = d.Cluster.RunAsync(() => d.SendAsync(jobs.Count, milliseconds: 33, i => client.RunAsync(jobs[i])));
        string[] keys = ["*", Service, "tests.calls.Jobs/Write", "tests.calls.Jobs/Re*", "tests.calls.Jobs/Upload"];
        for (var i = 0; i < 8; i++)
        {
            await limits.EditAsync(d, [.. keys.Where(_ => random.Next(3) == 0).Select(key => $"{key}:MaxCalls={random.Next(1, 4)}")]);
        }

        await limits.EditAsync(d, SettingsOf($"{Service} 3"));

        Assert.All(await d.FinishAsync(calls), static worker => Assert.StartsWith("jobs-", worker, StringComparison.Ordinal));
        Assert.Equal(jobs.Count, d.Runs.Count);
        var last = await BeginAsync(d, client, 1000);
        Assert.Equal([3, 3], d.Workers.Select(static w => w.Running));
        Assert.Equal(1, d.Workers.Sum(static w => w.Get<RpcServer>().Services.Methods.Sum(static m => m.Load.Waiting)));
        await d.FinishAsync(last);
    }

    private static int SlotsOf(string limit) => limit.Split(' ') is [_, var slots] ? slots[0] - '0' : int.MaxValue;

    private static string[] SettingsOf(string limit) => limit.Split(' ') is [var key, var slots] ? [$"{key}:MaxCalls={slots}"] : [];

    private static async Task<Task<string[]>> BeginAsync(Deployment d, IJobs client, int milliseconds)
    {
        var calls = d.Cluster.RunAsync(() => Task.WhenAll(JobKinds.Select(kind => client.RunAsync(new Job(kind, milliseconds)))));
        await d.AdvanceAsync(0.7);
        return calls;
    }
}
