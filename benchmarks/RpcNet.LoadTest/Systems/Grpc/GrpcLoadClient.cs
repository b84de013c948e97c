using System.Diagnostics;
using System.Net.Security;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Balancer;
using Grpc.Net.Client.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.LoadTest.Coordination;
using RpcNet.LoadTest.Measuring;
using RpcNet.LoadTest.Systems.GrpcContract;

namespace RpcNet.LoadTest.Systems;

/// <summary>Grpc.Net.Client over HTTP/2 with TLS. Several servers are called with round robin.</summary>
internal sealed class GrpcLoadClient : LoadClient
{
    private readonly IReadOnlyList<ServerAddress> _servers;
    private readonly GrpcChannel _channel;
    private readonly Echo.EchoClient _client;

    private readonly GrpcConfiguration _configuration;

    public GrpcLoadClient(GrpcConfiguration configuration, params IReadOnlyList<ServerAddress> servers)
    {
        _configuration = configuration;
        _servers = servers;
        _channel = CreateChannel();
        _client = new Echo.EchoClient(_channel);
    }

    public override Task ConnectAsync() => _channel.ConnectAsync();

    public override async Task CallAsync(byte[] payload, int worker, Workload workload)
    {
        var message = ToMessage(payload);
        while (!workload.Stopped)
        {
            var started = Stopwatch.GetTimestamp();
            try
            {
                var answer = await _client.UnaryAsync(message);
                Check(answer.Payload.Length, payload.Length);
                workload.Completed(started);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override async Task OrderAsync(Order order, Workload workload)
    {
        var message = OrderMessage.From(order);
        while (await workload.NextCallAsync() is { } due)
        {
            try
            {
                Check((await _client.OrderAsync(message)).Lines.Count, order.Lines.Count);
                workload.Completed(due);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override async Task ReceiveAsync(int payloadBytes, long bytesPerSecond, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        using var call = _client.Receive(
            new GrpcContract.StreamOrder { PayloadBytes = payloadBytes, BytesPerSecond = bytesPerSecond },
            cancellationToken: workload.StopToken);
        try
        {
            while (!workload.Stopped && await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                counter.Items++;
            }
        }
        catch (RpcException) when (workload.Stopped)
        {
            // With many streams some get nothing for longer than the window.
        }
    }

    public override async Task SendAsync(byte[] payload, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        var message = ToMessage(payload);
        using var call = _client.Send();
        var batching = new GrpcBatching(payload.Length);
        while (!workload.Stopped)
        {
            call.RequestStream.WriteOptions = batching.Next();
            await call.RequestStream.WriteAsync(message);
            counter.Items++;
        }

        await call.RequestStream.CompleteAsync();
        await call.ResponseAsync;
    }

    public override async Task ExchangeAsync(byte[] payload, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        var message = ToMessage(payload);
        using var call = _client.Exchange();
        var batching = new GrpcBatching(payload.Length);
        var sending = Task.Run(async () =>
        {
            while (!workload.Stopped)
            {
                call.RequestStream.WriteOptions = batching.Next();
                await call.RequestStream.WriteAsync(message);
            }

            await call.RequestStream.CompleteAsync();
        });
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            counter.Items++;
        }

        await sending;
    }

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

    private static Message ToMessage(byte[] payload) => new() { Payload = UnsafeByteOperations.UnsafeWrap(payload) };

    private GrpcChannel CreateChannel()
    {
        var options = CreateOptions();
        if (_servers is [var only])
        {
            return GrpcChannel.ForAddress($"https://127.0.0.1:{only.Port}", options);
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

    private sealed class Opened(GrpcChannel channel) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            channel.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
