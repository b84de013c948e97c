using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Slots;

[RpcService("tests.calls.Turnstile")]
public interface ITurnstile
{
    [RpcConcurrencyLimit(1)]
    Task PassAsync(CancellationToken cancellationToken = default);
}

/// <summary>Each wait is measured once, where it happens and however it ends. Each open call counts once.</summary>
[Tier(Tier.CI)]
[CollectionDefinition(nameof(WaitTelemetryTests), DisableParallelization = true)]
[Collection(nameof(WaitTelemetryTests))]
public sealed class WaitTelemetryTests : IDisposable
{
    private const string Admitted = "client admitted";

    private readonly WaitListener _listener = new();

    public void Dispose() => _listener.Dispose();

    [Theory]
    [TierData(Tier.Nightly, TargetKind.Address, false)]
    [InlineData(TargetKind.Cluster, true)]
    [InlineData(TargetKind.Agents, false)]
    [TierData(Tier.Nightly, TargetKind.Director, true)]
    public async Task Wait_OfEachKindOfCall_IsMeasuredOnce(TargetKind target, bool hasFilter)
    {
        await using var farm = await Farm.StartAsync(FarmOptions.For(target, workers: 2, slots: 1));
        var channel = farm.Processes[0].Get<IRpcChannelFactory>().Create($"{farm.Channels[0].Target}", client =>
        {
            if (hasFilter)
            {
                client.AddBearerToken(static (_, _) => new("token"));
            }
        });
        farm.Channels.Insert(0, channel);
        var kinds = Enum.GetValues<JobKind>();
        var running = farm.SendAsync(farm.PlanMany(2, 4000, JobKind.Write, interval: 100));
        await farm.AdvanceAsync(1000);
        var waiting = farm.SendAsync([.. kinds.SelectMany(kind => new[]
        {
            farm.Plan(1000, 0, kind) with { Patience = 1000, Cancels = true },
            farm.Plan(1000, 0, kind) with { Patience = 2000 },
            farm.Plan(1000, 500, kind),
        })]);

        await farm.AdvanceAsync(500);
        Assert.Equal(2 + (3 * kinds.Length), CountOpenCalls(farm.Workers));
        await farm.FinishAsync(Task.WhenAll(running, waiting));

        var waits = _listener.GetWaits().Chunk(kinds.Length).ToList();
        Assert.Equal([kinds.Length, kinds.Length, kinds.Length], waits.Select(static w => w.Length));
        Assert.All(waits[0], static w => Assert.Equal(("client cancelled", 1), w));
        Assert.All(waits[1], static w => Assert.Equal(("client deadline_exceeded", 2), w));
        Assert.All(waits[2], static w => Assert.True(w is (Admitted, >= 3 and <= 5), $"{w}"));
        Assert.Equal(0, CountOpenCalls(farm.Workers));
    }

    [Fact]
    public async Task Ticket_OfEachKindOfCall_LeavesNoSpanAndThrowsNothing()
    {
        await using var d = await Deployment.StartAsync(2, SlotTests.Limit(1));
        var client = d.Client(TargetKind.Cluster);
        var thrown = new System.Collections.Concurrent.ConcurrentQueue<string>();
        await d.RepeatAsync(4, _ => client.RunAsync(new Job(JobKind.Converse, 1000)));
        AppDomain.CurrentDomain.FirstChanceException += Note;
        try
        {
            await d.RunAsync(() => Task.WhenAll(
            [
                .. Enum.GetValues<JobKind>().SelectMany(kind => Enumerable.Range(0, 3).Select(_ => client.RunAsync(new Job(kind, 1000)))),
                client.WriteAsync(new Job(), new byte[100_000]).AsTask(),
            ]));
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Note;
        }

        var spans = RpcContracts.Get<IJobs>().Methods.SelectMany(method => _listener.ListSpans(method.FullName)).ToLookup(static s => s.Kind);
        Assert.Empty(thrown);
        Assert.NotEmpty(_listener.GetWaits());
        Assert.Equal(d.Runs.Count, spans[System.Diagnostics.ActivityKind.Server].Count());
        Assert.Equal(
            spans[System.Diagnostics.ActivityKind.Client].Select(static s => $"{s.SpanId}").Order(),
            spans[System.Diagnostics.ActivityKind.Server].Select(static s => $"{s.ParentSpanId}").Order());

        void Note(object? sender, System.Runtime.ExceptionServices.FirstChanceExceptionEventArgs e)
        {
            if (e.Exception is RpcFaultException { Status: RpcStatusCode.ResourceExhausted })
            {
                thrown.Enqueue(e.Exception.Message);
            }
        }
    }

    [Fact]
    public async Task Waits_AtTheClientAndThenAtTheServer_AddUpToTheTimeBeforeTheJob()
    {
        await using var farm = await Farm.StartAsync(new(TargetKind.Address, Workers: 1, Slots: 1));

        // The server takes calls ahead of their slots while jobs are short, and returns them when a job is long.
        await farm.RunAsync(Enumerable.Range(0, 30).Select(i => farm.Plan(i, i == 20 ? 1000 : 10, JobKind.Write)).ToList());

        Assert.Superset(new HashSet<string> { Admitted, "server admitted" }, _listener.GetWaits().Select(static w => w.Kind).ToHashSet());
        var beforeJobs = farm.Starts.Sum(static s => s.At - s.Job.Id) / 1000;
        Assert.InRange(_listener.TotalSeconds, 0.9 * beforeJobs, beforeJobs);
    }

    [Theory]
    [TierData(Tier.Nightly, TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    public async Task Wait_ThroughARestartOfTheOnlyWorker_IsOneWait(TargetKind target)
    {
        await using var farm = await Farm.StartAsync(new(target, Workers: 1, Slots: 1));
        var calls = farm.SendAsync(farm.PlanMany(3, 1000, JobKind.Write, interval: 100));
        await farm.AdvanceAsync(500);

        await farm.EndAsync(farm.Workers[0].Name, isKilled: true);
        await farm.AdvanceAsync(3000);
        Assert.Equal(2, CountOpenCalls([]));
        await farm.StartAgainAsync(farm.Workers[0].Name);
        await farm.FinishAsync(calls);

        Assert.Equal([Admitted, Admitted], _listener.GetWaits().Select(static w => w.Kind));
    }

    [Fact]
    public async Task Wait_OfACallThatLosesItsPlace_EndsAsRefused()
    {
        await using var farm = await Farm.StartAsync(new(TargetKind.Address, Workers: 1, Slots: 1) { MaxWaiting = 1 });

        // The third call finds the queue full, so it doesn't wait.
        await farm.RunAsync([.. farm.PlanMany(3, 3000, JobKind.Write, interval: 50), farm.Plan(1000, 0) with { Tenant = "other" }]);

        Assert.Equal([("client refused", 1), (Admitted, 2)], _listener.GetWaits());
    }

    [Fact]
    public async Task Wait_ForMaxCallsPerServer_LeavesOutTheJob()
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Cluster, static o => o.Balancing = new() { MaxCallsPerServer = 1, WaitWhenFull = true });

        var calls = await d.BeginAsync(client, new Job(Milliseconds: 2000), count: 3);

        Assert.Equal(3, CountOpenCalls(d.Workers));
        await d.FinishAsync(calls);
        Assert.Equal([(Admitted, 2), (Admitted, 4)], _listener.GetWaits().Where(static w => w.Seconds > 0));
    }

    [Fact]
    public async Task Calls_WithoutAnyWorker_CountAndWaitOnce()
    {
        await using var d = await Deployment.StartAsync(0);
        var client = d.Client(TargetKind.Cluster).WithCallOptions(new() { WaitForReady = true });
        var calls = await d.BeginAsync(client, new Job(Milliseconds: 1000), count: 3);
        await d.AdvanceAsync(6);
        Assert.Equal(3, CountOpenCalls(d.Workers));

        var worker = d.Add(Deployment.Role);
        SlotTests.Limit(1)(worker);
        await d.StartAsync(worker);
        await d.FinishAsync(calls);

        Assert.Equal([Admitted, Admitted, Admitted], _listener.GetWaits().Select(static w => w.Kind));
        Assert.Equal(0, CountOpenCalls(d.Workers));
    }

    [Fact]
    public async Task Wait_OfALocalHttpRequest_IsMeasuredAtTheServer()
    {
        var turnstile = new Turnstile();
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Services.AddRpcNet().AddService<ITurnstile>(turnstile);
        await using var app = builder.Build();
        app.MapRpcService<ITurnstile>();
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };
        using var user = new CancellationTokenSource();
        var calls = Task.WhenAll(PassAsync(default), PassAsync(default));
        await Eventually.True(() => _listener.OpenWaits == 1, "the second request waits");
        var cancelled = PassAsync(user.Token);
        await Eventually.True(() => _listener.OpenWaits == 2, "the third request waits");
        Assert.Equal(3, _listener.CountOpenCalls([app.Services.GetRequiredService<RpcServer>()]));

        await user.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Eventually.True(() => _listener.OpenWaits == 1, "the third request has left");
        turnstile.Open.SetResult();
        await calls;
        await app.StopAsync();

        Assert.Equal(["server admitted", "server cancelled"], _listener.GetWaits().Select(static w => w.Kind).Order());

        async Task PassAsync(CancellationToken token)
        {
            using var body = new StringContent("{}", null, "application/json");
            using var response = await http.PostAsync("/tests.calls.Turnstile/Pass", body, token);
            response.EnsureSuccessStatusCode();
        }
    }

    private long CountOpenCalls(List<Replica> workers) => _listener.CountOpenCalls(workers.Select(static w => w.Get<RpcServer>()));

    private sealed class Turnstile : ITurnstile
    {
        public TaskCompletionSource Open { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task PassAsync(CancellationToken cancellationToken) => Open.Task.WaitAsync(cancellationToken);
    }
}
