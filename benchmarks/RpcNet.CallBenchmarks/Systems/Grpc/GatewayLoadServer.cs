using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Systems.GrpcContract;
using RpcNet.Hosting;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>
/// A gRPC front end and its worker in one process. The front end is RpcNet's gateway, or a gRPC service that forwards
/// each call with grpc-dotnet.
/// </summary>
internal sealed class GatewayLoadServer(bool usesRpcNet) : LoadServer
{
    private readonly LoadServer _worker =
        usesRpcNet ? new GrpcOnRpcNetServer(new Ngtcp2Transport()) : new GrpcLoadServer(GrpcConfiguration.All[0]);

    private WebApplication? _application;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        var worker = new ServerAddress(await _worker.StartAsync(identity), Convert.ToBase64String(identity.RawData));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(LoadAddresses.Listen, 0, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.UseHttps(identity);
        }));
        if (usesRpcNet)
        {
            builder.Services.AddSingleton<IRpcCertificates>(new LoadCertificates(identity));
            builder.Services.AddRpcClients();
            _application = builder.Build();
            _application.MapRpcGrpcGateway($"127.0.0.1:{worker.Port}", Echo.Descriptor.FullName);
        }
        else
        {
            builder.Services.AddGrpc();
            builder.Services.AddSingleton(new GrpcLoadClient(GrpcConfiguration.All[0], worker).Client);
            _application = builder.Build();
            _application.MapGrpcService<Forwarder>();
        }

        await _application.StartAsync();
        return new Uri(_application.Urls.First()).Port;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_application is not null)
        {
            await LoadHost.StopAsync(_application);
        }

        await _worker.DisposeAsync();
    }

    internal sealed class Forwarder(Echo.EchoClient worker) : Echo.EchoBase
    {
        public override Task<Message> Unary(Message request, global::Grpc.Core.ServerCallContext context) =>
            worker.UnaryAsync(request, cancellationToken: context.CancellationToken).ResponseAsync;

        public override Task<OrderMessage> Order(OrderMessage request, global::Grpc.Core.ServerCallContext context) =>
            worker.OrderAsync(request, cancellationToken: context.CancellationToken).ResponseAsync;
    }
}
