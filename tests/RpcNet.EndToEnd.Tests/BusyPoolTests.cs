namespace RpcNet.EndToEnd.Tests;

/// <summary>A process whose thread pool is blocked keeps its connections.</summary>
public sealed class BusyPoolTests
{
    public static MatrixTheoryData<string, string> Cases { get; } = new(["Tcp", "Ngtcp2", "SystemNetQuic"], ["server", "client"]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Pool_BlockedForLongerThanTheIdleTimeout_FailsNoCall(string engine, string side)
    {
        if ((engine, side) != ("Tcp", "server"))
        {
            SlowWorkPair.RequireSlowTier();
        }

        await using var pair = new SlowWorkPair(engine, isCluster: false);
        await pair.BeginAsync("hold", "download", "echo");
        pair[side].Send("starve 4");
        await pair[side].ExpectAsync("starve ended");
        await pair.AssertCallsFinishAsync();
    }

    [Theory]
    [InlineData(false)]
    public async Task Handlers_ThatBlockTheirThreads_AllAnswerOverTcp(bool isCluster)
    {
        SlowWorkPair.RequireSlowTier();
        await using var pair = new SlowWorkPair("Tcp", isCluster);
        await pair.BeginAsync("hold");
        pair.Client.Send("block");
        await pair.AssertEndsAsync("block", "ok");
    }
}
