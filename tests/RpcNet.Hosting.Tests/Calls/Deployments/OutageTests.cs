using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>An outage below the pause timeout delays calls, and fails none.</summary>
[Tier(Tier.CI)]
public sealed class OutageTests : TargetTests
{
    public static MatrixTheoryData<TargetKind, int> Seeds { get; } = new(Enum.GetValues<TargetKind>(), [1, 2]);

    public static MatrixTheoryData<TargetKind, int> MoreSeeds { get; } = new(Enum.GetValues<TargetKind>(), Enumerable.Range(3, 20));

    [Theory]
    [Tier(Tier.Everyday)]
    [InlineData(TargetKind.Address, 4)]
    [InlineData(TargetKind.Cluster, 15)]
    public async Task Caller_AwayForSeconds_LosesNoCall(TargetKind kind, int seconds)
    {
        await using var d = await Deployment.StartAsync(kind == TargetKind.Address ? 1 : 3);
        await RunAsync(d, kind, new Outage(d.Front, seconds, LosesOutgoing: true, LosesIncoming: true));

        // The servers fall silent and answer one after the other. That's no reason to start a call again.
        Assert.Equal(d.Runs.Count, d.Runs.DistinctBy(static run => run.Job).Count());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Outage_OfAnyLengthLinkAndDirection_FailsNoCall(TargetKind kind, int seed)
    {
        var random = new Random((100 * seed) + (int)kind);
        await using var d = await Deployment.StartAsync(workers: random.Next(2) == 0 ? 1 : 3);
        var host = random.GetItems(d.Replicas.ToArray(), 1)[0];
        var direction = random.Next(4);
        await RunAsync(d, kind, new Outage(host, 38 * random.NextDouble(), LosesOutgoing: direction != 0, LosesIncoming: direction != 1));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(MoreSeeds))]
    public Task Outage_WithMoreSeeds_FailsNoCall(TargetKind kind, int seed) => Outage_OfAnyLengthLinkAndDirection_FailsNoCall(kind, seed);

    [Theory]
    [InlineData(TargetKind.Agents, Deployment.Role)]
    [InlineData(TargetKind.Agents, Deployment.Hub)]
    [InlineData(TargetKind.Agents, "front")]
    [InlineData(TargetKind.Cluster, Deployment.Role)]
    [InlineData(TargetKind.Director, Deployment.Role)]
    public async Task Outage_OfAllHostsOfARole_FailsNoCall(TargetKind kind, string role)
    {
        await using var d = await Deployment.StartAsync(1);
        await RunAsync(d, kind, [.. d.Of(role).Select(static host => new Outage(host, 20, LosesOutgoing: true, LosesIncoming: true))]);
    }

    [Fact]
    public async Task FirstCall_OfAMemberThatHasLostEveryone_WaitsForTheLastKnownServers()
    {
        await using var d = await Deployment.StartAsync(2);
        await d.Cluster.PartitionAsync([d.Front.Name], d.Workers.Select(static w => w.Name));
        await d.AdvanceAsync(20);

        var call = await d.BeginAsync(d.Channel(TargetKind.Cluster).CreateClient<IJobs>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) }), new Job());
        var stranger = d.Channel(TargetKind.Cluster, role: "never").CreateClient<IJobs>();
        var refused = await d.BeginAsync(stranger, new Job());
        Assert.Equal(RpcStatusCode.Unavailable, Assert.IsType<RpcFaultException>(refused.Exception?.InnerException).Status);
        await d.AdvanceAsync(6);
        await d.Cluster.HealAsync();
        await d.AdvanceAsync(1);

        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    /// <summary>Starts calls of all kinds before, during and after the outages. Their deadlines outlast the outages by 3 s.</summary>
    private static async Task RunAsync(Deployment d, TargetKind kind, params Outage[] outages)
    {
        const double Before = 2;
        const int Steps = 12;
        var seconds = outages.Max(static o => o.Seconds);
        var channel = d.Channel(kind);
        await d.RepeatAsync(6, i => channel.CreateClient<IJobs>().RunAsync(new Job(JobKind.Read, Id: -1 - i)));
        List<Task<string>> calls = [];

        StartCalls(milliseconds: 3000, left: Before + seconds + 3 + 3);
        await d.AdvanceAsync(Before);
        await d.Cluster.RunAsync(() =>
        {
            Array.ForEach(outages, outage => outage.Begin(d));
            return Task.CompletedTask;
        });
        for (var step = 0; step < Steps; step++)
        {
            StartCalls(milliseconds: 20, left: (seconds * (Steps - step) / Steps) + 3);
            await d.AdvanceAsync(seconds / Steps);
        }

        await d.Cluster.HealAsync();
        for (var step = 0; step < 6; step++)
        {
            StartCalls(milliseconds: 20, left: 3);
            await d.AdvanceAsync(1);
        }

        var failures = calls.Where(static call => !call.IsCompletedSuccessfully).Select(static call => call.Exception?.Message ?? "It hangs.");
        Assert.True(!failures.Any(), $"{string.Join(", ", outages)}: {string.Join('\n', failures.Distinct().Take(5))}");
        Assert.DoesNotContain(d.Runs.CountBy(static run => run.Job), static runs => runs.Value > 1 && !runs.Key.IsIdempotent);

        void StartCalls(int milliseconds, double left)
        {
            var client = channel.CreateClient<IJobs>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(left) });
            foreach (var jobKind in JobKinds)
            {
                var job = new Job(jobKind, milliseconds, Id: calls.Count);
                calls.Add(d.Cluster.RunAsync(() => client.RunAsync(job)));
            }
        }
    }

    private sealed record Outage(Replica Host, double Seconds, bool LosesOutgoing, bool LosesIncoming)
    {
        public void Begin(Deployment d)
        {
            var own = (InMemoryTransport)Host.Transport.Engine;
            foreach (var other in d.Replicas.Where(r => r != Host).Select(static r => (InMemoryTransport)r.Transport.Engine))
            {
                if (LosesOutgoing)
                {
                    d.Cluster.Network.PartitionOneWay(own, other);
                }

                if (LosesIncoming)
                {
                    d.Cluster.Network.PartitionOneWay(other, own);
                }
            }
        }

        public override string ToString() => $"{Host.Name} for {Seconds:0.0} s (outgoing: {LosesOutgoing}, incoming: {LosesIncoming})";
    }
}
