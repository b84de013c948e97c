using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>Small writes of several streams leave together, and don't depend on the thread pool for that.</summary>
[Collection(nameof(BlockedPoolTests))]
[Tier(Tier.CI)]
public sealed class SharedPacketTests
{
    public static MatrixTheoryData<string, string> Endings { get; } = new(["Ngtcp2", "Tcp"], ["nothing", "abort", "dispose", "close"]);

    [Fact]
    public async Task Turn_RequestedManyTimes_SendsOnceOnThePoolOrElseByItsTimer()
    {
        var time = new FakeTimeProvider();
        var (sends, lateSends) = (0, 0);
        var turn = new SendTurn(() => Interlocked.Increment(ref sends), () => lateSends++, time);
        using (new BlockedPool())
        {
            for (var round = 1; round <= 2; round++)
            {
                turn.Request();
                turn.Request();
                time.Advance(TimeSpan.FromMilliseconds(5));
                Assert.Equal((0, round), (sends, lateSends));
            }

            turn.Request();
            turn.Request();
        }

        await Eventually.True(() => sends == 1 && ThreadPool.PendingWorkItemCount == 0);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((1, 2), (sends, lateSends));
    }

    [Theory]
    [MemberData(nameof(Endings))]
    public async Task SharedWrite_ThePoolIsBlocked_ReachesThePeerBeforeWhatFollows(string engine, string ending)
    {
        Assert.SkipWhen(engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported, "ngtcp2 can't be loaded.");
        ITransport transport = engine == "Ngtcp2" ? new Ngtcp2Transport() : new TcpTransport { AllowTls12 = Needs.Tls12 };

        // A keep-alive would take the bytes along.
        await using var listener = await transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [RpcProtocol.Alpn],
            Tls = new TlsServerOptions
            {
                SelectIdentity = static _ => TestCertificates.Shared.Server,
                ClientCertificates = ClientCertificateMode.None,
            },
            IdleTimeout = TimeSpan.FromHours(1),
        });
        await using var client = await transport.ConnectAsync(new TransportConnectOptions
        {
            EndPoint = listener.LocalEndPoint,
            ApplicationProtocols = [RpcProtocol.Alpn],
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            IdleTimeout = TimeSpan.FromHours(1),
            KeepAliveInterval = Timeout.InfiniteTimeSpan,
        });
        await using var server = await listener.AcceptAsync();
        await using var sending = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional);
        await sending.WriteAsync(new byte[1], endStream: false);
        await using var receiving = await server.AcceptStreamAsync();
        Assert.Equal(1, await receiving.ReadAsync(new byte[8]));

        // The time itself is the subject: the timers of acknowledgements and probes would take the bytes along too.
        await Task.Delay(TimeSpan.FromSeconds(0.5), TestContext.Current.CancellationToken);
        var reading = receiving.ReadAsync(new byte[8]);
        using (var pool = new BlockedPool())
        {
            ((IPacketSharingStream)sending).SharesPackets = true;
            Assert.True(sending.WriteAsync(new byte[3], endStream: false).AsTask().IsCompletedSuccessfully);
            switch (ending)
            {
                case "abort":
                    sending.AbortWrite(errorCode: 1);
                    break;
                case "dispose":
                    _ = sending.DisposeAsync().AsTask();
                    break;
                case "close":
                    _ = client.CloseAsync(errorCode: 0).AsTask();
                    break;
            }

            Assert.True(pool.WaitFor(() => reading.IsCompleted || Carrier.Of(server) is { HasUnreadData: true }));
        }

        Assert.Equal(3, await reading);
    }
}
