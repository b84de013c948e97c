using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Lifetime;
using RpcNet.Testing.Hosting;
using RpcNet.Testing.InMemory;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing;

/// <summary>A node of an <see cref="RpcTestCluster"/>. It keeps its name and address when it restarts.</summary>
public sealed class RpcTestNode
{
    private readonly RpcTestCluster _cluster;
    private readonly Action<HostApplicationBuilder> _configure;
    private readonly RpcTestNodeOptions _options;
    private readonly Lazy<RpcChannel> _channel;

    internal RpcTestNode(
        RpcTestCluster cluster, string name, IPEndPoint address, Action<HostApplicationBuilder> configure, RpcTestNodeOptions options)
    {
        _cluster = cluster;
        _configure = configure;
        _options = options;
        Name = name;
        Address = address;
        _channel = new Lazy<RpcChannel>(() => TestHosting.CreateChannel(
            cluster.Network.CreateTransport($"client of {name}"), address, cluster.Time));
    }

    /// <summary>The node's name. Other nodes can also use it as an address: "name:61000".</summary>
    public string Name { get; }

    /// <summary>Where the node listens.</summary>
    public IPEndPoint Address { get; }

    /// <summary>Whether the node has been started and not stopped or killed since. A paused node counts as running.</summary>
    public bool IsRunning => Host is not null;

    /// <summary>Whether the node is paused or suspended, until <see cref="RpcTestCluster.ResumeAsync"/>.</summary>
    public bool IsPaused { get; internal set; }

    /// <summary>The services of the running host.</summary>
    /// <exception cref="InvalidOperationException">The node isn't running.</exception>
    public IServiceProvider Services
    {
        get
        {
            _cluster.Join();
            return Host?.Services ?? throw new InvalidOperationException($"The node '{Name}' isn't running.");
        }
    }

    internal IHost? Host { get; private set; }

    internal InMemoryTransport? Transport { get; private set; }

    internal StartedHost? Started { get; private set; }

    internal NodeClock? Clock { get; private set; }

    /// <summary>
    /// Creates a client, outside the cluster, of a contract that the node serves. The client works across the node's restarts.
    /// </summary>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <exception cref="InvalidOperationException">TService isn't a contract.</exception>
    public TService CreateClient<TService>(RpcCallOptions? options = null)
        where TService : class
    {
        _cluster.Join();
        return RpcContracts.Get<TService>().CreateClient(new ClusterInvoker(_cluster, _channel.Value), options);
    }

    /// <summary>Builds and starts the node's host.</summary>
    internal async Task StartAsync(InMemoryTransport transport, NodeClock clock)
    {
        (Transport, Clock) = (transport, clock);
        ThreadWork.BuildsHost = true;
        var host = TestHosting.Build(
            _configure, transport, clock, _cluster.SettingsOf(this), _options.Settings, _options.Environment, Name, AddServices);
        ThreadWork.BuildsHost = false;
        _ = host.Services.GetRequiredService<LogFlush>();
        Host = host;
        await host.StartAsync().ConfigureAwait(false);
        Started = StartedHost.Register(host.Services);
        if (_channel.IsValueCreated)
        {
            // The test's own clients must find the node too.
            host.Services.GetRequiredService<TestHostMarker>().AddChannel(_channel.Value);
        }
    }

    /// <summary>Marks the node as not running, and returns its host.</summary>
    internal IHost DetachHost()
    {
        var host = Host!;
        (Host, IsPaused) = (null, false);
        return host;
    }

    internal ValueTask CloseChannelAsync() => _channel.IsValueCreated ? _channel.Value.DisposeAsync() : default;

    private void AddServices(IServiceCollection services)
    {
        TestLeases.Add(services, _ => _cluster.Network);
        _options.ConfigureServices?.Invoke(services);
        services.AddSingleton(_ => new LogFlush(_cluster.Tracker));
    }
}
