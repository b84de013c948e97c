using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    /// <summary>As in ASP.NET Core: a scope for each call, in which what is scoped is made once.</summary>
    [Theory(Timeout = Limit)]
    [Turn(50)]
    [MemberData(nameof(Kinds))]
    public async Task Lifetimes_OfServices_AreThoseOfTheCall(RpcMethodKind kind)
    {
        var client = await StartHostAsync(static builder =>
        {
            builder.Services.AddSingleton<SingletonCounter>();
            builder.Services.AddScoped<ScopedCounter>();
            builder.Services.AddTransient<TransientCounter>();
            builder.Services.AddRpcNet().AddService<IExchange, Counting>();
        });
        Assert.Equal("singleton 1 2, scoped 1 2, transient 1 1", Assert.Single(await client.CallAsync(kind, new Message([]))).Text);
        Assert.Equal("singleton 3 4, scoped 1 2, transient 1 1", Assert.Single(await client.CallAsync(kind, new Message([]))).Text);
    }

    /// <summary>A host's own client of another service, resolved from the container.</summary>
    [Fact(Timeout = Limit)]
    [Turn(51)]
    public async Task Client_FromTheContainer_Calls()
    {
        await ServeAsync();
        var builder = Builder();
        builder.Services.AddRpcClient<IExchange>(EndPoint.ToString()).Configure(static o => o.TargetHost = "localhost");
        using var host = await StartAsync(builder);
        var client = host.Services.GetRequiredService<IExchange>();
        Assert.Equal("x", (await client.AskAsync(new Message([], "x"))).Text);
        await host.StopAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(52)]
    public async Task Caller_WithoutAnIdentity_IsUnauthenticated()
    {
        var client = await StartHostAsync(static builder => builder.Services.AddRpcNet().AddService<IExchange, Counting>(), hasIdentity: false);
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => client.AskAsync(new Message([])).AsTask());
        Assert.Equal(RpcStatusCode.Unauthenticated, e.Status);
    }

    private async Task<IExchange> StartHostAsync(Action<HostApplicationBuilder> configure, bool hasIdentity = true)
    {
        var builder = Builder();
        builder.Configuration["RpcNet:Listen:Address"] = $"{Address}:0";
        configure(builder);
        var listening = target == TargetKind.Agents ? await StartAgentAsync(builder) : Own(new RunningHost(await StartAsync(builder))).Host;
        return Connect(endPoint: listening.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint, hasIdentity: hasIdentity).CreateClient<IExchange>();
    }

    /// <returns>The agent's hub.</returns>
    private async Task<IHost> StartAgentAsync(HostApplicationBuilder agent)
    {
        var builder = Builder();
        builder.Configuration["RpcNet:Cluster:NodeId"] = AgentTransport.HubId;
        builder.Services.AddRpcNet(o => o.Listen.Address = $"{Address}:0").AcceptAgents();
        var hub = Own(new RunningHost(await StartAsync(builder))).Host;
        agent.Services.AddRpcNet().AddAgent($"{hub.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}");
        Own(new RunningHost(await StartAsync(agent)));
        await Eventually.True(() => hub.Services.GetRequiredService<AgentHub>().Agents.Count == 1);
        return hub;
    }

    private static HostApplicationBuilder Builder() => Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());

    private async Task<IHost> StartAsync(HostApplicationBuilder builder)
    {
        builder.Services.Replace(ServiceDescriptor.Singleton(ServerTransport));
        builder.Services.Replace(ServiceDescriptor.Singleton<IRpcCertificates, SharedCertificates>());
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class RunningHost(IHost host) : IAsyncDisposable
    {
        public IHost Host => host;

        public async ValueTask DisposeAsync()
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    private sealed class SharedCertificates : IRpcCertificates
    {
        private static readonly Testing.TestCertificates Shared = Testing.TestCertificates.Shared;

        public TlsIdentity? ClientIdentity => Shared.Client;

        public TlsIdentity? ClusterIdentity => Shared.Client;

        public bool AllowAnonymousCluster => false;

        public string? ClusterTargetHost => "localhost";

        public PeerCertificateValidator ValidateServer => Shared.Trust;

        public PeerCertificateValidator? ValidateClient => Shared.Trust;

        public PeerCertificateValidator ValidateMember => Shared.Trust;

        public TlsIdentity? GetServerIdentity(string? serverName) => Shared.Server;

        public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => default;
    }

    private abstract class Counter
    {
        private int _value;

        public int Next() => Interlocked.Increment(ref _value);
    }

    private sealed class SingletonCounter : Counter;

    private sealed class ScopedCounter : Counter;

    private sealed class TransientCounter : Counter;

    /// <summary>Uses each counter from two places of the same call.</summary>
    private sealed class Counting(IServiceProvider services) : IExchange
    {
        public ValueTask PingAsync(CancellationToken cancellationToken) => default;

        public ValueTask<Message> AskAsync(Message request, CancellationToken cancellationToken) => new(Count());

        public ValueTask<Message> ReadAsync(Message request, CancellationToken cancellationToken) => new(Count());

        public IAsyncEnumerable<Message> DownloadAsync(Message request, CancellationToken cancellationToken) => CallKinds.Stream(Count());

        public ValueTask<Message> UploadAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken) => new(Count());

        public IAsyncEnumerable<Message> ConverseAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken) =>
            CallKinds.Stream(Count());

        private Message Count() =>
            new([], $"singleton {Twice<SingletonCounter>()}, scoped {Twice<ScopedCounter>()}, transient {Twice<TransientCounter>()}");

        private string Twice<T>()
            where T : Counter => $"{services.GetRequiredService<T>().Next()} {services.GetRequiredService<T>().Next()}";
    }
}
