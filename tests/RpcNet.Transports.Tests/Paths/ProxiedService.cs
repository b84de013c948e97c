using System.Net;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Peer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>A client and a server with a fault proxy between them.</summary>
internal sealed class ProxiedService : IAsyncDisposable
{
    private readonly RpcListener _listener;
    private readonly RpcChannel _channel;

    private ProxiedService(RpcListener listener, ITransport client)
    {
        _listener = listener;
        Proxy = new UdpFaultProxy(listener.LocalEndPoint);
        _channel = new RpcChannel(client, new RpcChannelOptions
        {
            Target = Proxy.EndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        });
        Client = _channel.CreateClient<ISizes>();
    }

    /// <summary>5 Mbit/s with a queue of 15 ms, and a round trip of 40 ms.</summary>
    public static UdpFaults SlowLine { get; } = new()
    {
        Delay = TimeSpan.FromMilliseconds(20),
        BytesPerSecond = 625_000,
        RateLimitQueue = TimeSpan.FromMilliseconds(15),
    };

    public UdpFaultProxy Proxy { get; }

    public ISizes Client { get; }

    /// <summary>The ngtcp2 engine with the packets of a real network. One packet on the loopback would carry ten calls.</summary>
    public static ITransport CreateNgtcp2(Ngtcp2CongestionControl control = default)
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        return new Ngtcp2Transport(new Ngtcp2TransportOptions { MaxUdpPayloadSize = 1452, CongestionControl = control });
    }

    public static async Task<ProxiedService> StartAsync(ITransport? server = null, ITransport? client = null)
    {
        var listener = await RpcListener.StartAsync(
            server ?? CreateNgtcp2(),
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions
            {
                SelectIdentity = static _ => TestCertificates.Shared.Server,
                ClientCertificates = ClientCertificateMode.None,
            },
            [new RpcServer(new RpcServiceMap().AddService<ISizes>(new Sizes()), new RpcServerOptions())]);
        return new ProxiedService(listener, client ?? CreateNgtcp2());
    }

    public async ValueTask DisposeAsync()
    {
        await _channel.DisposeAsync();
        await Proxy.DisposeAsync();
        await _listener.DisposeAsync();
    }
}
