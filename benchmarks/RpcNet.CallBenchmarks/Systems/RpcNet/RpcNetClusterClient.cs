using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A hosted member of the workers' cluster that calls them through a <c>cluster:</c> target, with mutual TLS.</summary>
internal sealed class RpcNetClusterClient : RpcNetCaller
{
    private readonly IHost _host;
    private readonly int _workers;

    public RpcNetClusterClient(ITransport transport, IReadOnlyList<ServerAddress> workers)
    {
        var builder = LoadHost.CreateMember(transport, "caller", workers);
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddCluster();
        builder.Services.AddRpcClient<IEcho>("cluster:role=worker");
        (_host, _workers) = (builder.Build(), workers.Count);
    }

    public override async Task ConnectAsync()
    {
        await _host.StartAsync();
        Use(_host.Services.GetRequiredService<IEcho>());
        var registry = _host.Services.GetRequiredService<WorkerRegistry>();
        while (registry.Workers.Count(static w => w.State == RpcEndpointState.Ready) < _workers)
        {
            await Task.Delay(20);
        }
    }

    public override async ValueTask DisposeAsync() => await LoadHost.StopAsync(_host);
}
