using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Agents;

/// <summary>An agent that misbehaves beside one that doesn't.</summary>
[Tier(TestKit.Tier.CI)]
public sealed class BadAgentTests
{
    private static readonly KeyValuePair<string, string> Tier = new("tier", Deployment.Role);

    [Theory]
    [InlineData("stall")]
    [InlineData("streams")]
    [InlineData("frame")]
    [InlineData("notices")]
    [InlineData("garbage")]
    [InlineData("loop")]
    public async Task Agent_Misbehaves_CallsGoToTheOtherAndTheMemberStopsInTime(string misdeed)
    {
        await using var d = await MoveTests.StartAsync(agents: 1, hubs: 1);
        var client = d.Client(TargetKind.Agents).WithTimeout(TimeSpan.FromSeconds(1));
        var raw = Connect(d);
        var bad = await d.RunAsync(() => raw.RegisterAsync("bad", Tier));
        await d.AdvanceAsync(0.2);
        var acting = d.Cluster.RunAsync(() => Task.WhenAny(MisbehaveAsync(misdeed, raw, bad, d.Cluster.Time)));

        var served = await d.RepeatAsync(100, _ => client.RunAsync(new Job(Milliseconds: 20)));

        Assert.Equal([d.Workers[0].Name], served.Distinct());
        Assert.Equal(misdeed is "streams" or "frame" or "notices", bad.Transport.Closed.IsCompleted);
        var started = d.Cluster.Time.GetTimestamp();
        await d.RemoveAsync(d.Of(Deployment.Hub)[0]);
        Assert.InRange(d.Cluster.Time.GetElapsedTime(started).TotalSeconds, 0, 1.5);
        await d.FinishAsync(acting);
    }

    [Fact]
    public async Task Agent_ReconnectsInALoop_IsSlowedDownAlone()
    {
        await using var d = await MoveTests.StartAsync(agents: 0, hubs: 1);
        var raw = Connect(d);

        var outcomes = await d.RepeatAsync(21, i => RawAgent.TryAsync(raw.RegisterAsync(i < 20 ? "bad" : "good")));

        Assert.Equal(AgentLimits.Burst + 1, outcomes.Count(static o => o == "accepted"));
        Assert.Contains("'bad' connects too often", outcomes[^2], StringComparison.Ordinal);
        await d.AdvanceAsync(1);
        Assert.Equal("accepted", await d.RunAsync(() => RawAgent.TryAsync(raw.RegisterAsync("bad"))));
    }

    [Theory]
    [InlineData(true, AgentLimits.MaxPerName, "have the name 'a' already")]
    [InlineData(false, 9, "RpcNet:AcceptedAgents:MaxAgents = 9")]
    public async Task Agents_BeyondALimit_AreRefusedUntilOneLeaves(bool shareName, int limit, string reason)
    {
        await using var d = await MoveTests.StartAsync(agents: 0, hubs: 1, "AcceptedAgents:MaxAgents=9");
        var raw = Connect(d);
        var held = await d.RunAsync(() =>
            Task.WhenAll(Enumerable.Range(0, limit).Select(i => raw.RegisterAsync(shareName ? "a" : $"{i}"))));

        Assert.Contains(reason, await d.RunAsync(() => RawAgent.TryAsync(raw.RegisterAsync("a"))), StringComparison.Ordinal);
        await d.RunAsync(() => RawAgent.TryAsync(Task.FromResult(held[0])));
        Assert.Equal("accepted", await d.RunAsync(() => RawAgent.TryAsync(raw.RegisterAsync("a"))));
    }

    [Fact]
    public async Task Request_WithRandomBytes_IsRefusedWithoutAnError()
    {
        await using var d = await MoveTests.StartAsync(agents: 0, hubs: 1);
        var raw = Connect(d);
        var random = new Random(53);

        var outcomes = await d.RepeatAsync(200, i =>
            RawAgent.TryAsync(raw.AskAsync(w => w.Write([1, .. random.GetItems<byte>([0, 1, 2, 58, 127, 128, 255], i % 40)]))));

        Assert.All(outcomes, static outcome => Assert.Matches("it refuses|code 0", outcome));
    }

    private static RawAgent Connect(Deployment d) =>
        new(d.Cluster.Network.CreateTransport("bad"), d.Of(Deployment.Hub)[0].Node.Address, TestCertificates.Shared.Client, d.Cluster.Time);

    private static async Task MisbehaveAsync(string misdeed, RawAgent raw, HubConnection bad, TimeProvider time)
    {
        for (var i = 0; i < 100; i++)
        {
            await (misdeed switch
            {
                "streams" => FloodAsync(await bad.Transport.OpenStreamAsync(TransportStreamDirection.Bidirectional)),
                "garbage" => FloodAsync(await bad.Transport.AcceptStreamAsync()),
                "frame" => bad.Control.WriteFieldsAsync(static w => w.Write(new byte[100_000]), isLast: false, default).AsTask(),
                "notices" => AgentProtocol.WriteAsync(bad.Control, AgentNotice.Present, default).AsTask(),
                "loop" => RawAgent.TryAsync(LingerAsync()),
                _ => Task.CompletedTask,
            });
        }

        static Task FloodAsync(ITransportStream stream) => Task.WhenAny(stream.WriteAsync(new byte[4 << 20], endStream: false).AsTask());

        async Task<HubConnection> LingerAsync()
        {
            var connection = await raw.RegisterAsync("bad", Tier);
            await Task.Delay(TimeSpan.FromMilliseconds(80), time);
            return connection;
        }
    }
}
