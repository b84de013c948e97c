using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Hosting;

namespace RpcNet.Testing.Tests.Support;

public enum StartKind
{
    Join,
    Network,
    JoinMethod,
    Cluster,
}

/// <summary>Starts hosts in one of the ways that a test can. The first host is the seed.</summary>
internal sealed class Hosts(StartKind kind) : IAsyncDisposable
{
    private readonly RpcTestCluster? _cluster = kind == StartKind.Cluster ? new() : null;
    private readonly Dictionary<string, IHost> _byName = [];
    private readonly Stack<IAsyncDisposable> _owned = new();
    private RpcTestHost? _first;

    public async Task<IServiceProvider> StartAsync(string name, Action<IRpcNetBuilder> configure)
    {
        if (_cluster is not null)
        {
            var node = _cluster.Nodes.FirstOrDefault(n => n.Name == name) ?? _cluster.Add(name, Configure);
            await _cluster.StartAsync(name);
            return node.Services;
        }

        if (kind == StartKind.JoinMethod && _first is not null)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
            Configure(builder);
            _first.Join(builder.Services);
            _byName[name] = builder.Build();
            _owned.Push((IAsyncDisposable)_byName[name]);
            await _byName[name].StartAsync();
            return _byName[name].Services;
        }

        var options = new RpcTestHostOptions { HostName = name, Join = _first };
        if (kind == StartKind.Network && _first is not null)
        {
            options = new() { HostName = name, Network = _first.Network, Settings = { ["RpcNet:Cluster:Seeds:0"] = "hub:61000" } };
        }

        var host = await RpcTestHost.StartAsync(Configure, options);
        _first ??= host;
        _owned.Push(host);
        _byName[name] = host.Host;
        return host.Services;

        void Configure(HostApplicationBuilder builder) => configure(builder.Services.AddRpcNet());
    }

    public Task StopAsync(string name) => _cluster?.StopAsync(name) ?? _byName[name].StopAsync();

    public Task KillAsync(string name) => _cluster!.KillAsync(name);

    public RpcChannel Connect(IServiceProvider caller, string target)
    {
        var channel = caller.GetRequiredService<IRpcChannelFactory>().Create(target);
        _owned.Push(channel);
        return channel;
    }

    public async Task<string> CallAsync(RpcChannel channel)
    {
        if (_cluster is null)
        {
            return await channel.CreateClient<INamed>().GetNameAsync();
        }

        var call = _cluster.RunAsync(channel.CreateClient<INamed>().GetNameAsync);
        await _cluster.AdvanceUntilAsync(call, TimeSpan.FromMinutes(1));
        return await call;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in _owned)
        {
            await owned.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}
