using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Lifetime;
using RpcNet.Testing.Hosting;
using RpcNet.Testing.InMemory;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing;

/// <summary>
/// Runs an application's host in memory, with the application's own registrations but without sockets or certificate files. A test can
/// replace services. Hosts on the same network can call each other and form clusters.
/// </summary>
/// <example>
/// <code>
/// await using var host = await RpcTestHost.StartAsync(builder =>
///     builder.Services.AddRpcNet().AddService&lt;IGreeter, Greeter&gt;());
/// var reply = await host.CreateClient&lt;IGreeter&gt;().GreetAsync("world");
/// </code>
/// </example>
public sealed class RpcTestHost : IAsyncDisposable
{
    private readonly RpcChannel _channel;
    private readonly TimeProvider _time;
    private readonly StartedHost _started;
    private int _stopped;

    private RpcTestHost(IHost host, InMemoryNetwork network, InMemoryTransport transport, TimeProvider time)
    {
        _time = time;
        _started = host.Services.GetRequiredService<StartedHost>();
        Host = host;
        Network = network;
        Transport = transport;
        var address = EndPoint ?? new IPEndPoint(transport.Address, TestHosting.Port);
        _channel = TestHosting.CreateChannel(
            network.CreateTransport($"client-of-{transport.Host}-{Guid.NewGuid():N}"), address, time);
    }

    /// <summary>The started host.</summary>
    public IHost Host { get; }

    /// <summary>The host's services.</summary>
    public IServiceProvider Services => Host.Services;

    /// <summary>The network that the host is on.</summary>
    public InMemoryNetwork Network { get; }

    /// <summary>The host's transport, to cut the host off from the network or to kill it.</summary>
    public InMemoryTransport Transport { get; }

    /// <summary>The address that the host listens at; null when the application has no server, or after the host has stopped.</summary>
    public IPEndPoint? EndPoint => Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint;

    /// <summary>A channel to the host.</summary>
    public RpcChannel Channel => _channel;

    private bool IsMember => Services.GetService<IClusterMembership>() is not null;

    /// <summary>Builds and starts a host. Returns when the other hosts on its network can call it, or have refused it.</summary>
    /// <remarks>
    /// Before <paramref name="configure"/> runs, the configuration contains RpcNet:Listen:Address, an address of the network. The settings
    /// in the options override it. Configuration files and environment variables aren't read.
    /// </remarks>
    /// <param name="configure">Configures the builder as the application's Program does.</param>
    /// <param name="options">How the host differs from the application.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="RpcNetStartupException">A setting is wrong.</exception>
    public static async Task<RpcTestHost> StartAsync(
        Action<HostApplicationBuilder> configure, RpcTestHostOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(configure);
        options ??= new RpcTestHostOptions();
        var network = options.Network ?? options.Join?.Network ?? new InMemoryNetwork(time: options.Time);
        var time = options.Time ?? options.Join?._time ?? network.Time;
        var transport = network.CreateTransport(options.HostName ?? $"host-{Guid.NewGuid():N}");
        var host = TestHosting.Build(
            configure,
            transport,
            time,
            [new("RpcNet:Listen:Address", $"{transport.Address}:{TestHosting.Port}")],
            options.Settings,
            options.Environment,
            options.HostName,
            services =>
            {
                if (options.Join is { IsMember: true } seed)
                {
                    seed.UseAsSeed(services);
                    services.AddSingleton<IHostedService>(static p => new Introduction(p, isStartedElsewhere: false));
                }

                TestLeases.Add(services, _ => network);
                options.ConfigureServices?.Invoke(services);
            },
            options.IsStandIn);
        try
        {
            // A test doesn't advance its own clock while it awaits the disposal.
            host.Services.GetService<LocalHost>()?.Watchdog.Time = ProcessTime.Shared;
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            await Introduction.WaitAsync(host.Services, cancellationToken).ConfigureAwait(false);
            return new RpcTestHost(host, network, transport, time);
        }
        catch
        {
            await TestHosting.DisposeAsync(host).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a client of a contract that the host serves.</summary>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <exception cref="InvalidOperationException">TService isn't a contract.</exception>
    public TService CreateClient<TService>(RpcCallOptions? options = null)
        where TService : class =>
        _channel.CreateClient<TService>(options);

    /// <summary>
    /// Puts a host that something else builds, such as WebApplicationFactory, on this host's network. If both are members, it also joins
    /// this host's cluster. Its start waits until the other hosts can call it.
    /// </summary>
    /// <remarks>Replaces the other host's transport, certificates, clock, listen address, seeds, cluster name and real lease store.</remarks>
    /// <example><code>factory.WithWebHostBuilder(web => web.ConfigureServices(worker.Join))</code></example>
    /// <param name="services">The other host's services.</param>
    /// <exception cref="InvalidOperationException">This host is a member that has stopped.</exception>
    public void Join(IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (IsMember)
        {
            UseAsSeed(services);
        }

        services.AddSingleton<IHostedService>(static p => new Introduction(p, isStartedElsewhere: true));
        var transport = Network.CreateTransport($"host-{Guid.NewGuid():N}");
        TestHosting.UseInMemory(services, transport, _time);
        TestLeases.Add(services, _ => Network);
        TestLeases.ReplaceOwnStore(services);
        services.PostConfigure<RpcNetOptions>(options =>
        {
            options.Listen.Address = $"{transport.Address}:{TestHosting.Port}";
            options.Cluster.AdvertiseAddress = null;
        });
    }

    /// <summary>Stops the host, as SIGTERM does: it drains, leaves its cluster and closes.</summary>
    /// <exception cref="TimeoutException">A service still blocks the stop 30 s after the ShutdownTimeout. The message names it.</exception>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        if (await HostStop.RunAsync(Host, _time, limit: null, cancellationToken).ConfigureAwait(false) is { } overdue)
        {
            if (!overdue.Stopping.IsCompleted)
            {
                throw new TimeoutException($"The host didn't stop: {overdue.Reason}");
            }

            await overdue.Stopping.ConfigureAwait(false);
        }
    }

    /// <summary>Stops the host and frees everything.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await StopAsync().ConfigureAwait(false);
        }
        finally
        {
            await _channel.DisposeAsync().ConfigureAwait(false);
            await TestHosting.DisposeAsync(Host).ConfigureAwait(false);
        }
    }

    private void UseAsSeed(IServiceCollection services)
    {
        var seed = EndPoint ?? throw new InvalidOperationException("The host has stopped, so no other host can join it.");
        var name = Services.GetRequiredService<IOptions<RpcNetOptions>>().Value.Cluster.ClusterName;
        services.AddOptions<RpcNetOptions>().PostConfigure<IServiceProviderIsService>((options, registered) =>
        {
            if (registered.IsService(typeof(IClusterMembership)))
            {
                (options.Cluster.Seeds, options.Cluster.ClusterName) = ([seed.ToString()], name);
            }
            else
            {
                options.Agent.Members = [(FindHub() ?? seed).ToString()];
            }
        });
    }

    /// <summary>Returns the address of a member that accepts agents, this host if possible.</summary>
    private IPEndPoint? FindHub() =>
        StartedHost.ListOn(Network).Prepend(_started).FirstOrDefault(host => host.Hub is not null && _started.HasMember(host))?.Address;
}
