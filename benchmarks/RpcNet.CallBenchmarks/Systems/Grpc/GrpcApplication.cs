using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>grpc-dotnet with default settings and mutual TLS. The client runs in a host, as RpcNet's does.</summary>
internal sealed class GrpcApplication : IApplication
{
    public async Task<(IHost Host, int Port)> StartServerAsync(string certificates)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { ContentRootPath = certificates });
        Configure(builder.Logging);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            var trust = CertificateFolder.LoadTrust(certificates);
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(CertificateFolder.LoadIdentity(certificates), https =>
            {
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.OnAuthenticate = (_, tls) => tls.CertificateChainPolicy = trust;
            });
        }));
        builder.Services.AddGrpc();
        var application = builder.Build();
        application.MapGrpcService<Service>();
        await application.StartAsync();
        return (application, new Uri(application.Urls.First()).Port);
    }

    public async Task<PatternClient> StartClientAsync(string certificates, int port)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = certificates });
        Configure(builder.Logging);
        var host = builder.Build();
        await host.StartAsync();
        var (identity, trust) = (CertificateFolder.LoadIdentity(certificates), CertificateFolder.LoadTrust(certificates));
        return new GrpcPatternClient(host, () => GrpcChannel.ForAddress($"https://127.0.0.1:{port}", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            HttpHandler = new SocketsHttpHandler
            {
                // As in the handler that a channel makes for itself.
                EnableMultipleHttp2Connections = true,

                // Otherwise it would close its connections while their quiet is measured.
                PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
                SslOptions = { ClientCertificates = [identity], CertificateChainPolicy = trust },
            },
        }));
    }

    private static void Configure(ILoggingBuilder logging) =>
        logging.SetMinimumLevel(LogLevel.Warning).AddConsole(static c => c.LogToStandardErrorThreshold = LogLevel.Trace);

    internal sealed class Service : PatternService.PatternServiceBase
    {
        public override Task<NoteMessage> Echo(NoteMessage request, ServerCallContext context) => Task.FromResult(request);

        public override async Task Chat(
            IAsyncStreamReader<NoteMessage> requestStream, IServerStreamWriter<NoteMessage> responseStream, ServerCallContext context)
        {
            while (await requestStream.MoveNext(CancellationToken.None))
            {
                await responseStream.WriteAsync(requestStream.Current);
            }
        }

        public override async Task List(Query request, IServerStreamWriter<NoteMessage> responseStream, ServerCallContext context)
        {
            var batching = new GrpcBatching(PatternData.Text.Length);
            for (var i = 0L; i < request.Number && !context.CancellationToken.IsCancellationRequested; i++)
            {
                responseStream.WriteOptions = batching.Next();
                await responseStream.WriteAsync(new NoteMessage { Number = i, Text = PatternData.Text });
            }
        }

        public override async Task Generate(Query request, IServerStreamWriter<NoteMessage> responseStream, ServerCallContext context)
        {
            while (true)
            {
                await Task.Delay(PatternData.TokenInterval, context.CancellationToken);
                await responseStream.WriteAsync(new NoteMessage { Number = Stopwatch.GetTimestamp(), Text = PatternData.Text });
            }
        }

        public override Task<PageMessage> GetPage(Query request, ServerCallContext context) =>
            Task.FromResult(new PageMessage { Number = request.Number, Content = UnsafeByteOperations.UnsafeWrap(PatternData.Page) });

        public override Task<NoteMessage> Find(Query request, ServerCallContext context) =>
            throw new RpcException(new Status(StatusCode.NotFound, "There's no such note."));

        public override async Task<NoteMessage> Wait(NoteMessage request, ServerCallContext context)
        {
            await Task.Delay(PatternData.Wait, context.CancellationToken);
            return request;
        }

        public override async Task Download(Query request, IServerStreamWriter<PageMessage> responseStream, ServerCallContext context)
        {
            using var file = new MemoryStream(PatternData.File, writable: false);
            var buffer = new byte[PatternData.ChunkBytes];
            while (await file.ReadAsync(buffer, context.CancellationToken) is var read and > 0)
            {
                await responseStream.WriteAsync(new PageMessage { Content = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)) });
            }
        }
    }
}
