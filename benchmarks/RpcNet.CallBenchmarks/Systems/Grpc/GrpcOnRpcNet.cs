using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Systems.GrpcContract;
using RpcNet.Client;
using RpcNet.Grpc;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The service class of <see cref="GrpcLoadServer"/> on RpcNet, also without interceptors, deadlines or metrics listeners.</summary>
internal sealed class GrpcOnRpcNetServer(ITransport transport) : LoadServer
{
    private IHost? _host;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        var builder = LoadHost.Create(transport);
        RpcNetLoadServer.Configure(builder, identity);
        builder.Services.AddRpcNet().AddGrpcService<GrpcLoadServer.Service>();
        _host = builder.Build();
        await _host.StartAsync();
        return _host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;
    }

    public override ValueTask DisposeAsync() => _host is null ? default : new(LoadHost.StopAsync(_host));
}

/// <summary>The generated gRPC client on a channel of RpcNet.</summary>
internal sealed class GrpcOnRpcNetClient : GrpcCaller
{
    private readonly RpcChannel _channel;

    public GrpcOnRpcNetClient(ITransport transport, ServerAddress address)
    {
        _channel = RpcNetLoadClient.CreateChannel(transport, address);
        Client = new Echo.EchoClient(_channel.AsGrpcChannel());
    }

    public override async Task ConnectAsync() => await _channel.ConnectAsync();

    public override ValueTask DisposeAsync() => _channel.DisposeAsync();
}
