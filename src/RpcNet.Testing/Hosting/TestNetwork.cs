using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Lifetime;
using RpcNet.Testing.InMemory;
using RpcNet.Testing.VirtualTime;
using RpcNet.Transports;

namespace RpcNet.Testing.Hosting;

/// <summary>The network of a host that has called AddRpcTestNetwork, with the test's channels to that host. Thread-safe.</summary>
internal sealed class TestNetwork(IServiceProvider services) : IAsyncDisposable, IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, RpcChannel> _channels = [];

    /// <summary>The application's transport.</summary>
    public InMemoryTransport Transport { get; } = new InMemoryNetwork().CreateTransport("application");

    /// <summary>False if RpcTestHost.Join has moved the host to another network, where its targets and its quorum count.</summary>
    private bool HasHost => services.GetRequiredService<ITransport>() == Transport;

    public static void Add(IServiceCollection services, Action<IRpcNetBuilder>? standIns)
    {
        if (standIns is not null)
        {
            services.AddSingleton(new StandIns.Registration(standIns));
        }

        if (!services.Any(static d => d.ServiceType == typeof(TestNetwork)))
        {
            TestLeases.Add(services, static p => p.GetRequiredService<TestNetwork>().Transport.Network);
            TestLeases.ReplaceOwnStore(services);
        }

        services.TryAddSingleton<TestNetwork>();
        services.TryAddSingleton<StandIns>();
        services.Replace(ServiceDescriptor.Singleton<ITransport>(static p => p.GetRequiredService<TestNetwork>().Transport));
        services.AddSingleton(static p => new TestHostMarker(TestHosting.Port) { Redirect = p.GetRequiredService<StandIns>().Redirect });
        TestHosting.UseTestCertificates(services);

        // An existing test may have stopped the application's clock. See HostClock.
        services.AddKeyedSingleton("RpcNet", Tuple.Create<TimeProvider>(ProcessTime.Shared));
        services.AddOptions<RpcNetOptions>().PostConfigure<TestNetwork>(static (options, network) => network.SetAddresses(options));
        services.AddSingleton<IPostConfigureOptions<RpcClientOptions>>(static p => new PostConfigureOptions<RpcClientOptions>(
            name: null,
            client =>
            {
                // The contract chooses the server, so the target may be missing or a placeholder.
                if (p.GetRequiredService<TestNetwork>().HasHost)
                {
                    client.Target = StandIns.Missing;
                }
            }));
    }

    /// <exception cref="InvalidOperationException">The server doesn't listen.</exception>
    public RpcChannel GetChannel(string? server)
    {
        var endpoint = server is null ? services.GetService<IRpcNetEndpoint>() : services.GetKeyedService<IRpcNetEndpoint>(server);
        if (endpoint?.LocalEndPoint is not { Port: var port })
        {
            var call = server is null ? "AddRpcNet()" : $"AddRpcNet(\"{server}\")";
            throw new InvalidOperationException($"The server doesn't listen. The application must call {call}, and its host must run.");
        }

        lock (_gate)
        {
            if (!_channels.TryGetValue(port, out var channel))
            {
                channel = services.GetRequiredService<IRpcChannelFactory>().Create($"{Transport.Address}:{port}").AllowTestUsers();
                _channels[port] = channel;
            }

            return channel;
        }
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            return new ValueTask(Task.WhenAll(_channels.Values.Select(static channel => channel.DisposeAsync().AsTask())));
        }
    }

    private void SetAddresses(RpcNetOptions options)
    {
        var port = TestHosting.Port;
        options.Listen.Address = $"{Transport.Address}:{port}";
        options.Cluster.AdvertiseAddress = null;
        options.Cluster.Seeds = [];
        options.Cluster.Quorum = QuorumRule.Majority;
        if (HasHost)
        {
            options.Cluster.StaticQuorum = 1;

            // The checks may reach the application's real database, and there's no other server to prefer.
            options.Server.FollowHealthChecks = false;
        }

        options.Agent.Members = [StandIns.Missing];
        foreach (var server in options.Servers.Values)
        {
            port++;
            server.Address = $"{IPAddress.Any}:{port}";
        }
    }
}
