using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Balancer;
using Grpc.Net.Client.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Outages;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>grpc-dotnet over TLS, with round robin and retries for reads.</summary>
/// <remarks>Keep-alive pings are off, as by default. They would end the connections that outlast an outage without them.</remarks>
internal sealed class GrpcOutageProgram(HostPlan plan) : IOutageProgram
{
    // The most attempts that grpc-dotnet allows by default, with short pauses because the next attempt goes to another server.
    private static readonly RetryPolicy ReadRetries = new()
    {
        MaxAttempts = 5,
        InitialBackoff = TimeSpan.FromMilliseconds(20),
        MaxBackoff = TimeSpan.FromSeconds(1),
        BackoffMultiplier = 2,
        RetryableStatusCodes = { StatusCode.Unavailable },
    };

    // All channels share the factory, because each console logger has a thread of its own.
    private readonly ILoggerFactory _loggers = LoggerFactory.Create(plan.Configure);

    public IHost CreateServer()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = plan.Certificates });
        plan.Configure(builder.Logging);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(plan.Address), HostPlan.Port, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(X509Certificate2.CreateFromPemFile(FindFile("tls.crt"), FindFile("tls.key")), https =>
            {
                // With its default of 10 s, Kestrel abandons most handshakes of a storm, and their clients begin again.
                if (plan.TunesGrpc)
                {
                    https.HandshakeTimeout = RestartStorm.Limit;
                }
            });
        }));

        // With its minimum data rates, Kestrel aborts a connection that stalls for 5 s in the middle of a message.
        builder.WebHost.ConfigureKestrel(static kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
        });
        builder.Services.AddSingleton(new OutageWork(plan)).AddGrpc();
        var application = builder.Build();
        application.MapGrpcService<Service>();
        return application;
    }

    public Task<IOutageCalls> StartCallerAsync() => Task.FromResult<IOutageCalls>(CreateCalls(plan.Servers));

    private Calls CreateCalls(string[] servers)
    {
        var handler = new SocketsHttpHandler { EnableMultipleHttp2Connections = plan.TunesGrpc };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(FindFile("ca.crt")) },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        var read = new MethodName { Service = OutageService.Descriptor.FullName, Method = "Read" };
        var resolver = new StaticResolverFactory(_ => servers.Select(static server => new BalancerAddress(server, HostPlan.Port)));
        var channel = GrpcChannel.ForAddress("static:///localhost", new GrpcChannelOptions
        {
            HttpHandler = handler,
            Credentials = ChannelCredentials.SecureSsl,
            ServiceProvider = new ServiceCollection().AddSingleton<ResolverFactory>(resolver).BuildServiceProvider(),
            LoggerFactory = _loggers,
            ServiceConfig = new ServiceConfig
            {
                LoadBalancingConfigs = { new RoundRobinConfig() },
                MethodConfigs = { new MethodConfig { Names = { read }, RetryPolicy = ReadRetries } },
            },
        });
        return new Calls(this, channel, new OutageService.OutageServiceClient(channel));
    }

    private string FindFile(string name) => Path.Combine(plan.Certificates, name);

    internal sealed class Service(OutageWork work) : OutageService.OutageServiceBase
    {
        public override async Task<Answer> Read(Job request, ServerCallContext context) =>
            new() { Value = await work.ReadAsync(context.CancellationToken) };

        public override async Task<Answer> Write(Job request, ServerCallContext context) =>
            new() { Value = await work.WriteAsync(request.Id, request.Size, context.CancellationToken) };

        public override async Task Count(Job request, IServerStreamWriter<Answer> responseStream, ServerCallContext context)
        {
            await foreach (var item in OutageWork.CountAsync(request.Id, request.Size, context.CancellationToken))
            {
                await responseStream.WriteAsync(new Answer { Value = item });
            }
        }

        public override async Task<Answer> Upload(Job request, ServerCallContext context) =>
            new() { Value = await work.UploadAsync(request.Id, context.CancellationToken) };

        public override async Task Subscribe(
            Job request, IServerStreamWriter<Answer> responseStream, ServerCallContext context)
        {
            await foreach (var item in OutageWork.SubscribeAsync(context.CancellationToken))
            {
                await responseStream.WriteAsync(new Answer { Value = item });
            }
        }
    }

    private sealed class Calls(GrpcOutageProgram program, GrpcChannel channel, OutageService.OutageServiceClient client)
        : IOutageCalls
    {
        public string Protocols => "tcp";

        public bool HasFallenBack => false;

        public ValueTask DisposeAsync()
        {
            channel.Dispose();
            return ValueTask.CompletedTask;
        }

        public IOutageCalls OpenChannel(string server) => program.CreateCalls([server]);

        public async Task<int> ReadAsync(TimeSpan timeout) => (await client.ReadAsync(new Job(), deadline: DateTime.UtcNow + timeout)).Value;

        public Task<int> WriteAsync(long id, TimeSpan timeout) => WorkAsync(id, OutageWork.CallTime, timeout);

        public async Task<int> WorkAsync(long id, TimeSpan length, TimeSpan timeout)
        {
            var job = new Job { Id = id, Size = (int)length.TotalMilliseconds };
            return (await client.WriteAsync(job, deadline: DateTime.UtcNow + timeout)).Value;
        }

        public async IAsyncEnumerable<int> CountAsync(long id, int items, TimeSpan timeout)
        {
            using var call = client.Count(new Job { Id = id, Size = items }, deadline: DateTime.UtcNow + timeout);
            await foreach (var answer in call.ResponseStream.ReadAllAsync())
            {
                yield return answer.Value;
            }
        }

        public async Task<int> UploadAsync(long id, byte[] payload, TimeSpan timeout)
        {
            var job = new Job { Id = id, Payload = ByteString.CopyFrom(payload) };
            return (await client.UploadAsync(job, deadline: DateTime.UtcNow + timeout)).Value;
        }

        public async IAsyncEnumerable<int> SubscribeAsync(
            TimeSpan timeout, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            using var call = client.Subscribe(new Job(), headers: null, DateTime.UtcNow + timeout, cancellationToken);
            await foreach (var answer in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                yield return answer.Value;
            }
        }
    }
}
