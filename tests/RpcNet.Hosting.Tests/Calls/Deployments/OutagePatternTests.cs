using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Balancing;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Outages fail no call, however they follow each other and whatever the client uses.</summary>
[Tier(Tier.CI)]
public sealed class OutagePatternTests : TargetTests
{
    public enum Feature { None, Slots, ClientLine, StickyKeys, Hedging, TwoConnections, OneAttempt, OneEarlierCall, Forwarded }

    public enum Pattern { Caller, OneWorker, AllWorkers, CallerFlaps, CallerTwice, WorkersInTurn }

    public static IEnumerable<ITheoryDataRow> Cases => TestRun.Rows(new MatrixTheoryData<TargetKind, Feature, Pattern>(
        [TargetKind.Address, TargetKind.Name, TargetKind.Cluster, TargetKind.Director, TargetKind.Agents],
        Enum.GetValues<Feature>(),
        Enum.GetValues<Pattern>()));

    public static IEnumerable<ITheoryDataRow> Returns => TestRun.Rows(new MatrixTheoryData<TargetKind, double>(
        [TargetKind.Cluster, TargetKind.Director, TargetKind.Agents], [0.1, 0.3, 0.6, 1, 1.5, 2, 3, 5]));

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Outages_InAnyPatternWithAnyFeature_FailNoCall(TargetKind kind, Feature feature, Pattern pattern)
    {
        await using var d = await Deployment.StartAsync(3, FindServerSetup(feature));
        var channel = d.Channel(kind, options => Configure(options, feature));
        var earlierCalls = feature == Feature.OneEarlierCall ? 1 : 6;
        await d.RepeatAsync(earlierCalls, _ => channel.CreateClient<IJobs>().RunAsync(new Job(JobKind.Read)));
        List<(Job Job, Task Outcome)> calls = [];

        StartCalls(milliseconds: 3000);
        await d.AdvanceAsync(1);
        foreach (var (hosts, down, up) in ListOutages(d, pattern))
        {
            await d.CutOffAsync(hosts);
            StartCalls(milliseconds: 20);
            await d.AdvanceAsync(0.7 * down);
            StartCalls(milliseconds: 20);
            await d.AdvanceAsync(0.3 * down);
            await d.Cluster.HealAsync();
            StartCalls(milliseconds: 20);
            await d.AdvanceAsync(up);
        }

        await d.FinishAsync(Task.WhenAny(Task.WhenAll(calls.Select(static call => call.Outcome))));
        var failed = calls.FindAll(static call => !call.Outcome.IsCompletedSuccessfully);
        Assert.True(failed.Count == 0, string.Join('\n', failed.Take(5).Select(static f => $"{f.Job}: {f.Outcome.Exception?.InnerException?.Message}")));
        Assert.DoesNotContain(d.Runs.CountBy(static run => run.Job), static runs => runs.Value > 1 && !runs.Key.IsIdempotent);

        void StartCalls(int milliseconds)
        {
            foreach (var jobKind in JobKinds)
            {
                var job = new Job(jobKind, milliseconds, Id: calls.Count);
                var key = feature == Feature.StickyKeys ? $"tenant-{job.Id}" : null;
                var options = feature == Feature.Forwarded ? AdaptedCalls.Forwarded([], null, null!) : new();
                var client = channel.CreateClient<IJobs>(options with { Timeout = TimeSpan.FromSeconds(90), AffinityKey = key });
                calls.Add((job, d.Cluster.RunAsync(() => client.RunAsync(job))));
            }
        }
    }

    [Fact]
    public Task ForwardedCalls_ThatNeedAnotherConnectionDuringAnOutage_Wait() =>
        Outages_InAnyPatternWithAnyFeature_FailNoCall(TargetKind.Address, Feature.Forwarded, Pattern.Caller);

    /// <summary>The caller has joined again, or has new routes to its agents, but hasn't connected to the servers yet.</summary>
    [Theory]
    [MemberData(nameof(Returns))]
    public async Task Outage_SoonAfterAnother_FailsNoCall(TargetKind kind, double secondsBetween)
    {
        await using var d = await Deployment.StartAsync(2);
        var client = d.Client(kind).WithTimeout(TimeSpan.FromSeconds(40));
        await d.RunAsync(() => client.RunAsync(new Job()));
        await d.CutOffAsync(d.Front);
        await d.AdvanceAsync(30);
        await d.Cluster.HealAsync();
        await d.AdvanceAsync(secondsBetween);

        await d.CutOffAsync(d.Front);
        var call = await d.BeginAsync(client, new Job());
        await d.AdvanceAsync(30);
        await d.Cluster.HealAsync();
        await d.AdvanceAsync(3);

        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task FirstCall_OfAMemberEarlyInItsOutage_Waits(int seconds)
    {
        await using var d = await Deployment.StartAsync(3);
        var caller = await d.StartAsync(d.Add(Deployment.Hub));
        await d.AdvanceAsync(1);
        await d.CutOffAsync(caller);
        await d.AdvanceAsync(seconds);

        var client = caller.Get<IRpcChannelFactory>().Create(d.Target(TargetKind.Cluster)).CreateClient<IJobs>();
        var call = await d.BeginAsync(client.WithTimeout(TimeSpan.FromSeconds(30)), new Job());
        await d.AdvanceAsync(15);
        await d.Cluster.HealAsync();
        await d.AdvanceAsync(3);

        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Agents)]
    [TierData(Tier.Nightly, TargetKind.Address)]
    [TierData(Tier.Nightly, TargetKind.Director)]
    public async Task Outage_WithinARaisedPauseTimeout_FailsNoCall(TargetKind kind)
    {
        await using var d = new Deployment();
        foreach (var host in new[] { d.Front, d.Add(Deployment.Hub), d.Add(Deployment.Role) })
        {
            host.Before = static builder => builder.Configuration["RpcNet:Transport:PauseTimeout"] = "00:02:00";
            await d.StartAsync(host);
        }

        await d.AdvanceAsync(1);
        var client = d.Client(kind).WithTimeout(TimeSpan.FromMinutes(3));
        var running = await d.BeginAsync(client, new Job(Milliseconds: 3000));
        await d.CutOffAsync(d.Front);
        await d.AdvanceAsync(100);
        var waiting = await d.BeginAsync(client, new Job());
        await d.Cluster.HealAsync();
        await d.AdvanceAsync(3);

        Assert.All([running, waiting], static call => Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message));
    }

    private static Action<Replica>? FindServerSetup(Feature feature) => feature switch
    {
        Feature.Slots => SlotTests.Limit(2, waiting: 1000),

        // Forwarded calls get half of a connection, so the outage makes them need more connections.
        Feature.Forwarded => static w => w.Before = AcceptFewOutsideCalls,
        _ => null,
    };

    private static void AcceptFewOutsideCalls(IHostApplicationBuilder builder)
    {
        builder.Configuration["RpcNet:Authorization:AllowAnonymous"] = "true";
        builder.Services.Configure<RpcNetOptions>(static o => o.Server.MaxCallsPerConnection = 32);
    }

    /// <summary>Who is cut off for how many seconds, and how long the network then works.</summary>
    private static IEnumerable<(Replica[] Hosts, double Down, double Up)> ListOutages(Deployment d, Pattern pattern) => pattern switch
    {
        Pattern.Caller => [([d.Front], 20, 1)],
        Pattern.OneWorker => [([d.Workers[0]], 20, 1)],
        Pattern.AllWorkers => [([.. d.Workers], 20, 1)],
        Pattern.CallerFlaps => Enumerable.Repeat((new[] { d.Front }, 4.0, 0.5), 6),

        // Together they're longer than the pause timeout.
        Pattern.CallerTwice => Enumerable.Repeat((new[] { d.Front }, 30.0, 1.0), 2),
        _ => d.Workers.Concat(d.Workers).Select(static worker => (new[] { worker }, 4.0, 0.1)),
    };

    private static void Configure(RpcClientOptions options, Feature feature)
    {
        switch (feature)
        {
            case Feature.ClientLine:
                options.Balancing = new() { MaxCallsPerServer = 2, WaitWhenFull = true };
                break;
            case Feature.StickyKeys:
                options.Balancing = new() { Strategy = LoadBalancingStrategy.StickyKeys };
                break;
            case Feature.Hedging:
                options.Retries.HedgingDelay = TimeSpan.FromMilliseconds(100);
                break;
            case Feature.TwoConnections:
                options.Connections = 2;
                break;
            case Feature.OneAttempt:
                options.Retries.MaxAttempts = 1;
                break;
        }
    }
}
