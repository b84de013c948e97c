using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Outages;
using RpcNet.Client;
using RpcNet.Hosting;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Hosts in the Production environment with default settings. Variables such as RpcNet__Transport__IdleTimeout change them.</summary>
internal sealed class RpcNetOutageProgram(HostPlan plan, string engine) : IOutageProgram
{
    private bool IsCluster => plan.Servers.Length > 1;

    public IHost CreateServer()
    {
        var builder = CreateBuilder();
        builder.Services.AddSingleton(new OutageWork(plan));
        var rpc = plan.Hub is { } hub ? builder.Services.AddRpcNet().AddAgent($"{hub}:{HostPlan.Port}") : AddListener(builder);
        rpc.AddService<IOutageService, Service>();
        if (IsCluster)
        {
            builder.Configuration["RpcNet:Cluster:Tags:role"] = "worker";
            rpc.AddCluster();
        }

        return builder.Build();
    }

    public async Task<IOutageCalls> StartCallerAsync()
    {
        var builder = CreateBuilder();
        if (plan.Hub is not null)
        {
            AddListener(builder).AddCluster().AcceptAgents();
            builder.Services.AddRpcClient<IOutageService>("agents:");
        }
        else if (IsCluster)
        {
            AddListener(builder).AddCluster();
            builder.Services.AddRpcClient<IOutageService>("cluster:role=worker");
        }
        else
        {
            builder.Services.AddRpcClient<IOutageService>($"{plan.Servers[0]}:{HostPlan.Port}");
        }

        var host = builder.Build();
        await host.StartAsync();
        return new Calls(host, host.Services.GetRequiredService<IOutageService>(), prefersQuic: engine == "Auto" && plan.Hub is null);
    }

    private HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings
        {
            EnvironmentName = Environments.Production,
            ContentRootPath = plan.Certificates,
        });
        plan.Configure(builder.Logging);
        if (plan is { IsAnonymous: true, Number: < 0 })
        {
            builder.Configuration["RpcNet:Certificates:TrustedCaPath"] = Path.Combine(plan.Certificates, "ca.crt");
        }
        else
        {
            builder.Configuration["RpcNet:Certificates:Directory"] = plan.Certificates;
        }

        builder.Configuration["RpcNet:Transport:Engine"] = engine;
        if (IsCluster)
        {
            foreach (var (index, server) in plan.Servers.Index())
            {
                builder.Configuration[$"RpcNet:Cluster:Seeds:{index}"] = $"{server}:{HostPlan.Port}";
            }
        }

        return builder;
    }

    private IRpcNetBuilder AddListener(HostApplicationBuilder builder)
    {
        builder.Configuration["RpcNet:Listen:Address"] = $"{plan.Address}:{HostPlan.Port}";
        return builder.Services.AddRpcNet();
    }

    internal sealed class Service(OutageWork work) : IOutageService
    {
        public Task<int> ReadAsync(CancellationToken cancellationToken) => work.ReadAsync(cancellationToken);

        public Task<int> WriteAsync(long id, int milliseconds, CancellationToken cancellationToken) =>
            work.WriteAsync(id, milliseconds, cancellationToken);

        public Task<int> WorkAsync(long id, int milliseconds, CancellationToken cancellationToken) =>
            work.WriteAsync(id, milliseconds, cancellationToken);

        public IAsyncEnumerable<int> CountAsync(long id, int items, CancellationToken cancellationToken) =>
            OutageWork.CountAsync(id, items, cancellationToken);

        public Task<int> UploadAsync(long id, byte[] payload, CancellationToken cancellationToken) =>
            work.UploadAsync(id, cancellationToken);

        public IAsyncEnumerable<int> SubscribeAsync(CancellationToken cancellationToken) =>
            OutageWork.SubscribeAsync(cancellationToken);
    }

    private sealed class Calls(IHost host, IOutageService client, bool prefersQuic) : IOutageCalls
    {
        /// <summary>The channel that <see cref="OpenChannel"/> made; null for the calls that own the host.</summary>
        private RpcChannel? Channel { get; init; }

        public string Protocols => ConnectionMeter.FindProtocols();

        public bool HasFallenBack => prefersQuic && Protocols != "quic";

        public ValueTask DisposeAsync() => Channel?.DisposeAsync() ?? new ValueTask(LoadHost.StopAsync(host));

        public IOutageCalls OpenChannel(string server)
        {
            var channel = host.Services.GetRequiredService<IRpcChannelFactory>().Create($"{server}:{HostPlan.Port}");
            return new Calls(host, channel.CreateClient<IOutageService>(), prefersQuic) { Channel = channel };
        }

        public Task<int> ReadAsync(TimeSpan timeout) => client.WithTimeout(timeout).ReadAsync();

        public Task<int> WriteAsync(long id, TimeSpan timeout) =>
            client.WithTimeout(timeout).WriteAsync(id, (int)OutageWork.CallTime.TotalMilliseconds);

        public Task<int> WorkAsync(long id, TimeSpan length, TimeSpan timeout) =>
            client.WithTimeout(timeout).WorkAsync(id, (int)length.TotalMilliseconds);

        public IAsyncEnumerable<int> CountAsync(long id, int items, TimeSpan timeout) => client.WithTimeout(timeout).CountAsync(id, items);

        public Task<int> UploadAsync(long id, byte[] payload, TimeSpan timeout) =>
            client.WithTimeout(timeout).UploadAsync(id, payload);

        public IAsyncEnumerable<int> SubscribeAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
            client.WithTimeout(timeout).SubscribeAsync(cancellationToken);
    }
}
