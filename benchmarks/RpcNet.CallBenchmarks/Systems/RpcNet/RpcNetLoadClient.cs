using System.Net;
using RpcNet.Client;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>RpcNet's client of one address, or of several addresses that show the same certificate.</summary>
internal sealed class RpcNetLoadClient : RpcNetCaller
{
    private readonly ITransport _transport;
    private readonly IReadOnlyList<ServerAddress> _servers;
    private readonly RpcChannel _channel;

    public RpcNetLoadClient(ITransport transport, params IReadOnlyList<ServerAddress> servers)
    {
        _transport = transport;
        _servers = servers;
        _channel = CreateChannel(_transport, _servers);
        Use(_channel.CreateClient<IEcho>());
    }

    public override async Task ConnectAsync() => await _channel.ConnectAsync();

    public override async Task<IAsyncDisposable> OpenAnotherAsync(byte[] payload)
    {
        var channel = CreateChannel(_transport, _servers);
        await channel.CreateClient<IEcho>(CallOptions).UnaryAsync(new EchoMessage(payload));
        return channel;
    }

    public override async ValueTask DisposeAsync() => await _channel.DisposeAsync();

    public static RpcChannel CreateChannel(ITransport transport, params IReadOnlyList<ServerAddress> servers) => new(transport, new RpcChannelOptions
    {
        Target = servers is [var only] ? new IPEndPoint(LoadAddresses.Call, only.Port) : new RpcTarget("servers", new StaticResolver(servers)),
        Tls = new TlsClientOptions
        {
            TargetHost = "localhost",
            ValidateServer = CertificateValidators.CustomTrust(
                () => [System.Security.Cryptography.X509Certificates.X509CertificateLoader.LoadCertificate(Convert.FromBase64String(servers[0].Certificate))]),
        },
        Limits = RpcNetLoadServer.Limits,
    });
}
