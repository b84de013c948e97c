using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting;
using RpcNet.Lifetime;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Testing.Hosting;

/// <summary>Code shared by <see cref="RpcTestHost"/> and <see cref="RpcTestCluster"/>.</summary>
internal static class TestHosting
{
    /// <summary>The port that hosts listen at. Each host has its own address.</summary>
    public const int Port = 61000;

    /// <summary>Builds an application's host on an in-memory transport.</summary>
    public static IHost Build(
        Action<HostApplicationBuilder> configure,
        InMemoryTransport transport,
        TimeProvider time,
        IEnumerable<KeyValuePair<string, string?>> defaults,
        IEnumerable<KeyValuePair<string, string?>> settings,
        string environment,
        string? name,
        Action<IServiceCollection>? configureServices,
        bool isStandIn = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment, ApplicationName = name });
        builder.Configuration.AddInMemoryCollection(defaults);
        builder.Configuration.AddInMemoryCollection(settings);
        configure(builder);
        UseInMemory(builder.Services, transport, time, isStandIn);
        configureServices?.Invoke(builder.Services);
        HostStop.AddMarkers(builder.Services);
        return isStandIn ? EmptyFlow.Run(builder.Build) : builder.Build();
    }

    /// <summary>Replaces an application's sockets, certificates and clock.</summary>
    public static void UseInMemory(IServiceCollection services, InMemoryTransport transport, TimeProvider time, bool isStandIn = false)
    {
        services.Replace(ServiceDescriptor.Singleton<ITransport>(transport));
        services.Replace(ServiceDescriptor.Singleton(time));
        services.AddSingleton(new TestHostMarker(Port) { IsStandIn = isStandIn });
        services.AddSingleton(new AgentProbe());
        services.AddSingleton(provider => new StartedHost(provider, transport));
        UseTestCertificates(services);
    }

    public static void UseTestCertificates(IServiceCollection services)
    {
        services.Replace(ServiceDescriptor.Singleton<IRpcCertificates, TestRpcCertificates>());
        if (TcpTransport.UnsupportedReason is not null)
        {
            // Calls to agents use real TLS even in memory, and this system has no TLS 1.3.
            services.PostConfigure<RpcNetOptions>(static options => options.Transport.AllowTls12 ??= true);
        }
    }

    /// <summary>Creates a channel with a certificate that test hosts trust.</summary>
    public static RpcChannel CreateChannel(InMemoryTransport transport, IPEndPoint address, TimeProvider time) => new RpcChannel(
        transport,
        new RpcChannelOptions
        {
            Target = address,
            Tls = new TlsClientOptions
            {
                TargetHost = TestRpcCertificates.Name,
                SelectIdentity = static () => TestCertificates.Shared.Client,
                ValidateServer = TestCertificates.Shared.Trust,
            },
        },
        timeProvider: time).AllowTestUsers();

    public static async ValueTask DisposeAsync(IHost host)
    {
        if (host is IAsyncDisposable disposable)
        {
            await disposable.DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            host.Dispose();
        }
    }
}
