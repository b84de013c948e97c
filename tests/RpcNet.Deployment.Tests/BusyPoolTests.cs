namespace RpcNet.Deployment.Tests;

/// <summary>A process whose thread pool is blocked keeps its connections.</summary>
[Tier(Tier.CI)]
public sealed class BusyPoolTests
{
    public static MatrixTheoryData<string, string> Cases { get; } = new(["Tcp", "Ngtcp2", "SystemNetQuic"], ["server", "client"]);

    [Theory]
    [InlineData("Tcp", "server")]
    [TierData(Tier.Nightly, "Tcp", "client")]
    [TierData(Tier.Nightly, "Ngtcp2", "server")]
    [TierData(Tier.Nightly, "Ngtcp2", "client")]
    [TierData(Tier.Nightly, "SystemNetQuic", "server")]
    [TierData(Tier.Nightly, "SystemNetQuic", "client")]
    public async Task Pool_BlockedForLongerThanTheIdleTimeout_FailsNoCall(string engine, string side)
    {
        // The process must stay audible: it doesn't help here that peers wait for paused ones.
        await using var pair = new SlowWorkPair(engine, isCluster: false, ("RpcNet__Transport__PauseTimeout", "00:00:00"));
        await pair.BeginAsync("hold", "download", "echo");
        pair[side].Send("starve 4");
        await pair[side].ExpectAsync("starve ended");
        await pair.AssertCallsFinishAsync();
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Cases))]
    public async Task Pool_BlockedForLongerThanGossipWaits_FailsNoCall(string engine, string side)
    {
        await using var pair = new SlowWorkPair(engine, isCluster: true);

        // Over TCP, a server refuses a message that stops arriving from a client that it still hears.
        await pair.BeginAsync((engine, side) == ("Tcp", "client") ? ["hold", "download"] : ["hold", "download", "echo"]);
        pair[side].Send("starve 20");
        await pair[side].ExpectAsync("starve ended");
        await pair.AssertCallsFinishAsync();
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handlers_ThatBlockTheirThreads_AllAnswerOverTcp(bool isCluster)
    {
        await using var pair = new SlowWorkPair("Tcp", isCluster);
        await pair.BeginAsync("hold");
        pair.Client.Send("block");
        await pair.AssertEndsAsync("block", "ok");
    }
}
