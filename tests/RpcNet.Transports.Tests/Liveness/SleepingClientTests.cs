using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Peer;
using RpcNet.Transports.Tests.Paths;

namespace RpcNet.Transports.Tests.Liveness;

/// <summary>A client that has slept for longer than its server waits mustn't give a call to the old connection.</summary>
public sealed class SleepingClientTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(40);

    private static CancellationToken Limit => TestContext.Current.CancellationToken;

    [Theory(Timeout = 90_000)]
    [Tier(Tier.CI)]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    [InlineData("Tcp")]
    public Task FirstCall_AfterTheServerHasDroppedTheFrozenClient_IsAnswered(string engine) => CallAfterSleepAsync(
        engine,
        new RpcServerOptions { PauseTimeout = TimeSpan.FromSeconds(4) },
        clientPauseSeconds: 40,
        static server => Eventually.True(() => server.Connections == 0, Limit));

    // One address can have half of MaxConnections.
    [Theory(Timeout = 90_000)]
    [Tier(Tier.CI)]
    [InlineData("Tcp")]
    [TierData(Tier.Nightly, "Ngtcp2")]
    [TierData(Tier.Nightly, "SystemNetQuic")]
    public Task FirstCall_WhileTheOldConnectionHasTheServersLastPlace_IsAnswered(string engine) => CallAfterSleepAsync(
        engine, new RpcServerOptions { MaxConnections = 2 }, clientPauseSeconds: 7, static _ => Task.Delay(TimeSpan.FromSeconds(5), Limit));

    [Fact]
    public void Alarm_NoticesOneLongSleepAtOnce_ButNotManyShortOnes()
    {
        var time = new FakeTimeProvider();
        var clock = new SleepClock(time);
        using var alarm = clock.Watch(TimeSpan.FromSeconds(37));
        for (var i = 0; i < 10; i++)
        {
            time.Advance(TimeSpan.FromSeconds(30));
        }

        time.AdjustTime(time.GetUtcNow().AddHours(-1));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(alarm.HasOverslept);

        // A sleeping machine's timers stand still.
        time.AdjustTime(time.GetUtcNow().AddSeconds(50));
        using var later = clock.Watch(TimeSpan.FromSeconds(37));
        Assert.Equal((true, false), (alarm.HasOverslept, later.HasOverslept));

        time.AdjustTime(time.GetUtcNow().AddSeconds(50));
        Assert.True(later.HasOverslept);
    }

    private static async Task CallAfterSleepAsync(string engine, RpcServerOptions options, int clientPauseSeconds, Func<RpcServer, Task> sleep)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs SIGSTOP.");
        IsolatedPeer.SkipWithout(engine);
        var server = new RpcServer(new RpcServiceMap().AddService<IOnce>(new Once()), options);
        await using var listener = await RpcListener.StartAsync(
            engine switch { "Ngtcp2" => new Ngtcp2Transport(), "Tcp" => new TcpTransport(), _ => new SystemNetQuicTransport() },
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server, ClientCertificates = ClientCertificateMode.None },
            [server],
            cancellationToken: Limit);
        string[] arguments = [IsolatedPeer.Program, "call-on-request", engine, $"{listener.LocalEndPoint.Port}", $"{clientPauseSeconds}"];
        await using var client = new ChildProcess(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true });
        await client.Input.WriteLineAsync();
        Assert.Equal("answered", await client.ReadLineAsync(s_patience));

        client.Signal(ProcessSignal.Stop);
        await sleep(server);
        await client.Input.WriteLineAsync();
        client.Signal(ProcessSignal.Continue);

        Assert.Equal("answered", await client.ReadLineAsync(s_patience));
    }
}
