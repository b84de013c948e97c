using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Hosting;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>Reaches one server through each kind of target, with the real resolver of that kind.</summary>
internal static class Targets
{
    public static async Task<RpcChannel> ConnectAsync(
        TargetKind kind, ITransport engine, IPEndPoint server, Func<RpcTarget, RpcChannelOptions> options, Action<IAsyncDisposable> own,
        TimeProvider? time = null)
    {
        var transport = new NamingTransport(engine, _ => kind == TargetKind.Names ? [NamingTransport.Unused, server.Address] : [server.Address]);
        var name = $"server.example:{server.Port}";
        return new RpcChannel(transport, options(kind switch
        {
            TargetKind.Address => server,
            TargetKind.Cluster => (await StartRegistryAsync()).Target(),
            TargetKind.Director => await StartDirectorAsync(),
            TargetKind.Service => Discover(),
            TargetKind.Agents => AgentTransport.CreateTarget(engine, server, options(server), own),
            _ => RpcTarget.Parse(name),
        }), timeProvider: time);

        async Task<WorkerRegistry> StartRegistryAsync()
        {
            var membership = new FakeMembership();
            membership.Join(FakeMembership.Member("worker", server.Port, "role=worker") with { Address = server });
            var registry = new WorkerRegistry(membership, timeProvider: time);
            own(registry);
            await registry.StartAsync();
            return registry;
        }

        async Task<RpcTarget> StartDirectorAsync()
        {
            var (network, services) = (new InMemoryNetwork(), new RpcServiceMap());
            var host = network.CreateTransport("director");
            new DirectorServer(await StartRegistryAsync()).AddTo(services);
            var identity = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server };
            own(await RpcListener.StartAsync(host, new IPEndPoint(host.Address, 1), identity, [new RpcServer(services, new RpcServerOptions())]));
            var trust = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
            return DirectorTarget.Create("director:1", tags: null, network.CreateTransport("client"), target => new RpcChannelOptions { Target = target, Tls = trust });
        }

        RpcTarget Discover()
        {
            var services = new ServiceCollection()
                .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection([new("Services:exchange:rpc:0", name)]).Build())
                .AddSingleton<ITransport>(transport)
                .AddRpcServiceDiscovery()
                .BuildServiceProvider();
            own(services);
            return services.GetRequiredService<IRpcTargetProvider>().Create("exchange");
        }
    }
}
