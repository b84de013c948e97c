using System.Diagnostics;
using System.Net;
using System.Net.Security;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.FaultProxy;

/// <summary>One stream over a long path: windows and buffers grow until they hold what the path carries.</summary>
public sealed class LongPathTests
{
    private const int Mebibytes = 768;
    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-long/1");
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(25);

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Stream_OverARoundTripOf50Milliseconds_CarriesSeveralTimesItsFirstWindow()
    {
        Assert.SkipWhen(Ngtcp2Transport.UnsupportedReason is not null, Ngtcp2Transport.UnsupportedReason ?? "");
        var transport = new Ngtcp2Transport(new Ngtcp2TransportOptions());
        await using var listener = await transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [s_alpn],
            Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
        });
        await using var proxy = new UdpFaultProxy(listener.LocalEndPoint);
        proxy.SetFaults(new UdpFaults { Delay = s_delay });
        await using var client = await transport.ConnectAsync(new TransportConnectOptions
        {
            EndPoint = proxy.EndPoint,
            ApplicationProtocols = [s_alpn],
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        });
        await using var server = await listener.AcceptAsync();
        await using var request = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional);
        await request.WriteAsync(new byte[1], endStream: true);
        await using var response = await server.AcceptStreamAsync();
        var write = WriteAsync(response);

        var buffer = new byte[256 << 10];
        long length = 0, last = 0;
        var best = 0.0;
        var clock = Stopwatch.StartNew();
        while (await request.ReadAsync(buffer) is var read and > 0)
        {
            length += read;
            if (clock.Elapsed > TimeSpan.FromSeconds(0.5))
            {
                var rate = (length - last) / clock.Elapsed.TotalSeconds / 1e6;
                TestContext.Current.TestOutputHelper!.WriteLine($"{rate:f0} MB/s");
                (best, last) = (Math.Max(best, rate), length);
                clock.Restart();
            }
        }

        await write;
        Assert.Equal((long)Mebibytes << 20, length);
        Assert.InRange(best, 60, double.MaxValue);
    }

    private static async Task WriteAsync(ITransportStream stream)
    {
        var block = new byte[1 << 20];
        for (var i = 1; i <= Mebibytes; i++)
        {
            await stream.WriteAsync(block, endStream: i == Mebibytes);
        }
    }
}
