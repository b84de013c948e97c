using System.Net;
using RpcNet.Client;
using RpcNet.Transports;

namespace RpcNet.LoadTest.Systems;

/// <summary>RpcNet's client of one address.</summary>
internal sealed class RpcNetLoadClient : RpcNetCaller
{
    private readonly ITransport _transport;
    private readonly ServerAddress _address;
    private readonly RpcChannel _channel;

    public RpcNetLoadClient(ITransport transport, ServerAddress address)
    {
        _transport = transport;
        _address = address;
        _channel = CreateChannel(_transport, _address);
        Use(_channel.CreateClient<IEcho>());
    }

    public override async Task ConnectAsync() => await _channel.ConnectAsync();

    public override async Task<IAsyncDisposable> OpenAnotherAsync(byte[] payload)
    {
        var channel = CreateChannel(_transport, _address);
        await channel.CreateClient<IEcho>(CallOptions).UnaryAsync(new EchoMessage(payload));
        return channel;
    }

    public override async ValueTask DisposeAsync()
    {
        await _channel.DisposeAsync();
        await base.DisposeAsync();
    }

    public static RpcChannel CreateChannel(ITransport transport, ServerAddress address) => new(transport, new RpcChannelOptions
    {
        Target = new IPEndPoint(LoadAddresses.Call, address.Port),
        Tls = new TlsClientOptions
        {
            TargetHost = "localhost",
            ValidateServer = CertificateValidators.CustomTrust(
                () => [System.Security.Cryptography.X509Certificates.X509CertificateLoader.LoadCertificate(Convert.FromBase64String(address.Certificate))]),
        },
        Limits = RpcNetLoadServer.Limits,
    });
}
