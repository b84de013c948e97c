using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.ClusterBenchmarks.Agents;

[RpcService("bench.Echo")]
internal interface IEcho
{
    ValueTask<byte[]> EchoAsync(byte[] data);
}

internal sealed class Echo : IEcho
{
    public ValueTask<byte[]> EchoAsync(byte[] data) => new(data);
}

/// <summary>The hosts of the benchmark, in Production, each with a certificate of its own.</summary>
internal sealed class Roles(string folder, string engine, string hub)
{
    private readonly List<IHost> _hosts = [];

    public Task<IHost> StartMemberAsync(string name) => StartAsync(name, isAgent: false, rpc =>
    {
        rpc.AddCluster(cluster =>
        {
            cluster.Tags["role"] = name;
            cluster.Seeds = name == "hub" ? [] : [hub];
        });
        _ = name == "hub" ? rpc.AcceptAgents() : rpc;
    });

    /// <summary>Agents of one process share the engine's threads, but each has its own connection.</summary>
    public Task<IHost> StartAgentAsync(string name) => StartAsync(name, isAgent: true, rpc =>
    {
        rpc.AddAgent(hub);
        _ = _hosts is [var first, ..] ? rpc.Services.AddSingleton(first.Services.GetRequiredService<ITransport>()) : null;
    });

    private async Task<IHost> StartAsync(string name, bool isAgent, Action<IRpcNetBuilder> configure)
    {
        var certificates = Path.Combine(folder, name);
        using var authority = ClusterAuthority.Open(folder);
        using var issued = isAgent ? authority.IssueAgent(certificates, name) : authority.IssueMember(certificates, name);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["RpcNet:Certificates:Directory"] = certificates;
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Configuration["RpcNet:Transport:Engine"] = engine;
        configure(builder.Services.AddRpcNet().AddService<IEcho, Echo>());
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
        return _hosts[^1];
    }
}
