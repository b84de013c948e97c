using System.Security.Cryptography.X509Certificates;
using System.Threading.RateLimiting;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Grpc.AspNetCore on Kestrel, HTTP/2 over TLS, without interceptors, deadlines or metrics listeners.</summary>
internal sealed class GrpcLoadServer(GrpcConfiguration configuration) : LoadServer
{
    private WebApplication? _application;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        // With a file watcher each, many servers would exceed the system's limit on watchers.
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.Http2.MaxStreamsPerConnection = configuration.MaxStreams;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Listen(LoadAddresses.Listen, 0, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.UseHttps(identity);
            });
        });
        builder.Services.AddGrpc(static grpc =>
        {
            grpc.MaxReceiveMessageSize = RpcNetLoadServer.Limits.MessageBytes;
            grpc.MaxSendMessageSize = RpcNetLoadServer.Limits.MessageBytes;
        });
        if (configuration.HasLimiter)
        {
            // Without spare threads, calls would wait in the thread pool, where the limiter doesn't see them.
            ThreadPool.SetMinThreads(4 * Environment.ProcessorCount, 1);
            builder.Services.AddRateLimiter(TuneLimiter);
        }

        _application = builder.Build();
        if (configuration.HasLimiter)
        {
            _application.UseRateLimiter();
        }

        _application.MapGrpcService<Service>();
        await _application.StartAsync();
        return new Uri(_application.Urls.First()).Port;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_application is not null)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            await _application.StopAsync(limit.Token);
            await _application.DisposeAsync();
        }
    }

    // One call for each core, and a queue of 100 ms.
    private static void TuneLimiter(RateLimiterOptions options) =>
        options.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, int>(static _ =>
            RateLimitPartition.GetConcurrencyLimiter(0, static _ => new ConcurrencyLimiterOptions
            {
                PermitLimit = Environment.ProcessorCount,
                QueueLimit = 20 * Environment.ProcessorCount,
            }));

    internal sealed class Service : Echo.EchoBase
    {
        public override Task<Message> Unary(Message request, ServerCallContext context) => Task.FromResult(request);

        public override Task<OrderMessage> Order(OrderMessage request, ServerCallContext context) => Task.FromResult(request);

        public override Task<Number> Compute(Number request, ServerCallContext context) =>
            Task.FromResult(new Number { Value = Computation.Run(request.Value) });

        public override async Task Receive(
            GrpcContract.StreamOrder request, IServerStreamWriter<Message> responseStream, ServerCallContext context)
        {
            var message = new Message { Payload = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(new byte[request.PayloadBytes]) };
            var pacer = new Pacer(request.PayloadBytes, request.BytesPerSecond);
            var batching = new GrpcBatching(request.PayloadBytes);
            try
            {
                while (!context.CancellationToken.IsCancellationRequested)
                {
                    await pacer.NextAsync();
                    responseStream.WriteOptions = batching.Next();
                    await responseStream.WriteAsync(message);
                }
            }
            catch (Exception e) when (e is InvalidOperationException or OperationCanceledException)
            {
                // The client has had enough.
            }
        }

        public override async Task<Received> Send(IAsyncStreamReader<Message> requestStream, ServerCallContext context)
        {
            var count = 0L;
            while (await requestStream.MoveNext(CancellationToken.None))
            {
                count++;
            }

            return new Received { Count = count };
        }

        public override async Task Exchange(
            IAsyncStreamReader<Message> requestStream, IServerStreamWriter<Message> responseStream, ServerCallContext context)
        {
            var batching = new GrpcBatching(100);
            while (await requestStream.MoveNext(CancellationToken.None))
            {
                responseStream.WriteOptions = batching.Next();
                await responseStream.WriteAsync(requestStream.Current);
            }
        }
    }
}
