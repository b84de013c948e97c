using System.Net;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Core.Tests.Support;

/// <summary>A server and a channel to it on loopback, with the QUIC engine of the test.</summary>
internal sealed class EngineFixture : IAsyncDisposable
{
    private readonly ITransport _transport;
    private RpcListener? _listener;

    private EngineFixture(string engine, RpcServerOptions options, Ngtcp2TransportOptions? ngtcp2)
    {
        _transport = CreateTransport(engine, ngtcp2);
        Server = new RpcServer(new RpcServiceMap().AddService<IProbe>(Service), options);
    }

    /// <summary>All engines. Tests are skipped if their engine can't be loaded.</summary>
    public static TheoryData<string> Engines => new("InMemory", "Ngtcp2", "SystemNetQuic");

    public ProbeService Service { get; } = new();

    public RpcServer Server { get; }

    public RpcChannel Channel { get; private set; } = null!;

    public IProbe Client { get; private set; } = null!;

    public static async Task<EngineFixture> StartAsync(string engine, RpcServerOptions? server = null, Ngtcp2TransportOptions? ngtcp2 = null)
    {
        var fixture = new EngineFixture(engine, server ?? new RpcServerOptions(), ngtcp2);
        await fixture.ListenAsync();
        fixture.Channel = new RpcChannel(fixture._transport, new RpcChannelOptions
        {
            Target = fixture._listener!.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        });
        fixture.Client = fixture.Channel.CreateClient<IProbe>();
        return fixture;
    }

    /// <summary>Closes the server's port and all connections.</summary>
    public ValueTask StopServerAsync() => _listener!.DisposeAsync();

    public async ValueTask DisposeAsync()
    {
        Service.Gate.TrySetResult(0);
        if (Channel is not null)
        {
            await Channel.DisposeAsync();
        }

        if (_listener is not null)
        {
            await _listener.DisposeAsync();
        }
    }

    public static ITransport CreateTransport(string engine, Ngtcp2TransportOptions? ngtcp2 = null)
    {
        if (engine == "InMemory")
        {
            return new InMemoryNetwork().CreateTransport("host");
        }

        var reason = engine == "Ngtcp2" ? Ngtcp2Transport.UnsupportedReason : SystemNetQuicTransport.UnsupportedReason;
        Assert.SkipWhen(reason is not null, $"{engine} cannot load here: {reason}");
        return engine == "Ngtcp2" ? new Ngtcp2Transport(ngtcp2 ?? new()) : new SystemNetQuicTransport();
    }

    private async Task ListenAsync() => _listener = await RpcListener.StartAsync(
        _transport,
        new IPEndPoint(IPAddress.Loopback, 0),
        new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
        [Server]);
}
