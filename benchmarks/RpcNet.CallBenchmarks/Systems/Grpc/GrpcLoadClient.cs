using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Balancer;
using Grpc.Net.Client.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Grpc.Net.Client over HTTP/2 with TLS. Several servers are called with round robin.</summary>
internal sealed class GrpcLoadClient : GrpcCaller
{
    private readonly IReadOnlyList<ServerAddress> _servers;
    private readonly GrpcChannel _channel;
    private readonly GrpcConfiguration _configuration;

    public GrpcLoadClient(GrpcConfiguration configuration, params IReadOnlyList<ServerAddress> servers)
    {
        _configuration = configuration;
        _servers = servers;
        _channel = CreateChannel();
        Client = new Echo.EchoClient(_channel);
    }

    public override Task ConnectAsync() => _channel.ConnectAsync();

    public override async Task<IAsyncDisposable> OpenAnotherAsync(byte[] payload)
    {
        var channel = CreateChannel();
        await new Echo.EchoClient(channel).UnaryAsync(ToMessage(payload));
        return new Opened(channel);
    }

    public override ValueTask DisposeAsync()
    {
        _channel.Dispose();
        return ValueTask.CompletedTask;
    }

    private GrpcChannel CreateChannel()
    {
        var options = CreateOptions();
        if (_servers is [var only])
        {
            return GrpcChannel.ForAddress($"https://{LoadAddresses.Call}:{only.Port}", options);
        }

        options.Credentials = ChannelCredentials.SecureSsl;
        options.ServiceConfig = new ServiceConfig { LoadBalancingConfigs = { new RoundRobinConfig() } };
        options.ServiceProvider = new ServiceCollection()
            .AddSingleton<ResolverFactory>(new StaticResolverFactory(_ => _servers.Select(static s => new BalancerAddress("127.0.0.1", s.Port))))
            .BuildServiceProvider();
        return GrpcChannel.ForAddress("static:///localhost", options);
    }

    private GrpcChannelOptions CreateOptions() => new()
    {
        MaxReceiveMessageSize = RpcNetLoadServer.Limits.MessageBytes,
        MaxSendMessageSize = RpcNetLoadServer.Limits.MessageBytes,
        DisposeHttpClient = true,
        HttpHandler = new SocketsHttpHandler
        {
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            EnableMultipleHttp2Connections = _configuration.HasSeveralConnections,
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, shown, _, _) => _servers.Any(server => LoadCertificate.IsExpected(shown, server)),
            },
        },
    };

    internal sealed class Opened(GrpcChannel channel) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            channel.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
