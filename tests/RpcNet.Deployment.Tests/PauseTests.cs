namespace RpcNet.Deployment.Tests;

/// <summary>SIGSTOP for a process with calls in flight. The processes run in Development, where nothing but a failure ends the wait.</summary>
[Tier(Tier.CI)]
public sealed class PauseTests
{
    private static readonly string[] s_engines = ["Auto", "Tcp", "Ngtcp2", "SystemNetQuic"];

    public static MatrixTheoryData<string, bool> Targets { get; } = new(s_engines, [false, true]);

    public static MatrixTheoryData<string, string> Sides { get; } = new(s_engines, ["server", "client"]);

    [Fact]
    public Task ShortPause_OfEitherSide_FailsNoCall() => Task.WhenAll(
        PauseAsync("Auto", isCluster: false, "client", seconds: 4),
        PauseAsync("Tcp", isCluster: false, "server", seconds: 4));

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Targets))]
    public Task LongPause_OfEitherSide_FailsNoCall(string engine, bool isCluster)
    {
        return Task.WhenAll(PauseAsync(engine, isCluster, "client", seconds: 45), PauseAsync(engine, isCluster, "server", seconds: 45));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Sides))]
    public async Task Process_KilledWhilePaused_EndsItsCalls(string engine, string side)
    {
        await using var pair = new SlowWorkPair(engine, isCluster: false);
        await pair.BeginAsync("hold", "echo");
        pair[side].Signal(ProcessSignal.Stop);
        await Task.Delay(TimeSpan.FromSeconds(4), TestContext.Current.CancellationToken);
        await pair[side].KillAsync();
        await AssertCallsEndAsync(pair, side);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Sides))]
    public async Task Pause_LongerThanThePauseTimeout_EndsTheCalls(string engine, string side)
    {
        await using var pair = new SlowWorkPair(engine, isCluster: false, ("RpcNet__Transport__PauseTimeout", "00:00:04"));
        await pair.BeginAsync("hold", "echo");
        pair[side].Signal(ProcessSignal.Stop);
        await AssertCallsEndAsync(pair, side);
    }

    private static Task AssertCallsEndAsync(SlowWorkPair pair, string lostSide) => lostSide == "client"
        ? pair.Server.ExpectAsync("hold cancelled")
        : Task.WhenAll(pair.AssertEndsAsync("hold", "Unavailable"), pair.AssertEndsAsync("echo", "Unavailable"));

    private static async Task PauseAsync(string engine, bool isCluster, string side, int seconds)
    {
        await using var pair = new SlowWorkPair(engine, isCluster);
        await pair.BeginAsync("hold", "download", "echo");
        pair[side].Signal(ProcessSignal.Stop);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        pair[side].Signal(ProcessSignal.Continue);
        await pair.AssertCallsFinishAsync();
    }
}
