using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Hosts with default settings on a test cluster. The workers of each role can be reached through every kind of target.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const string Role = "jobs";
    public const string Hub = "hub";

    private readonly ConcurrentQueue<Replica> _replicas = new();
    private readonly ConcurrentQueue<RpcChannel> _channels = new();

    public Deployment(int seed = 1)
    {
        Cluster = new RpcTestCluster(new RpcTestClusterOptions { Seed = seed, Links = new LinkConditions { Latency = TimeSpan.FromMilliseconds(2) } });
        Front = Add("front");
        AgentRoles = ((Xunit.v3.IXunitTest)TestContext.Current.Test!).TestMethodArguments.Contains(TargetKind.Agents) ? [Role] : [];
    }

    public RpcTestCluster Cluster { get; }

    /// <summary>The member that makes the test's calls. It's the seed, and the director unless the role "director" has replicas.</summary>
    public Replica Front { get; }

    /// <summary>The roles whose workers are agents. Two hubs start before the first of them, unless there's one.</summary>
    public List<string> AgentRoles { get; set; }

    public IEnumerable<Replica> Replicas => _replicas;

    public List<Replica> Workers => Of(Role);

    /// <summary>Each start of a handler.</summary>
    public ConcurrentQueue<(Job Job, string Worker)> Runs { get; } = new();

    /// <summary>Runs first in every handler.</summary>
    public Func<Replica, Job, CancellationToken, Task> OnJob { get; set; } = static (_, _, _) => Task.CompletedTask;

    /// <summary>Runs last in every handler.</summary>
    public Func<Replica, Job, CancellationToken, Task> AfterJob { get; set; } = static (_, _, _) => Task.CompletedTask;

    public static async Task<Deployment> StartAsync(int workers, Action<Replica>? configure = null)
    {
        var deployment = new Deployment();
        await deployment.StartAsync(deployment.Front);
        for (var i = 0; i < workers; i++)
        {
            var worker = deployment.Add(Role);
            configure?.Invoke(worker);
            await deployment.StartAsync(worker);
        }

        await deployment.AdvanceAsync(1);
        return deployment;
    }

    /// <summary>False for tests that write the hubs' lists themselves.</summary>
    public bool AllowsAgentsTags { get; init; } = true;

    public List<Replica> Of(string role) => [.. _replicas.Where(r => r.Role == role && r.IsListed)];

    public Replica Add(string role)
    {
        var replica = new Replica($"{role}-{_replicas.Count(r => r.Role == Hub == (role == Hub))}", role);
        var options = new RpcTestNodeOptions
        {
            Environment = "Production",
            ConfigureServices = services => services.AddSingleton<IRpcCertificates, UncheckedCertificates>().AddSingleton<ITransport>(
                replica.Transport = new NamingTransport((ITransport)services.Last(static s => s.ServiceType == typeof(ITransport)).ImplementationInstance!, Resolve)),
        };
        replica.Node = Cluster.Add(replica.Name, builder =>
        {
            foreach (var service in new[] { Role, "stock", "store" })
            {
                builder.Configuration[$"Services:{service}:rpc:0"] = "missing.example:61000";
                builder.Configuration[$"Services:{service}:rpc:1"] = $"{service}.example:61000";
            }

            if (role == Hub && AllowsAgentsTags)
            {
                builder.Configuration["RpcNet:AcceptedAgents:AllowedTags:*"] = "tier, version";
            }

            replica.Before?.Invoke(builder);
            var isWorker = role is not ("front" or "director" or Hub);
            var rpc = builder.Services.AddSingleton(this).AddSingleton(replica).AddRpcServiceDiscovery().AddRpcNet();
            _ = role == Hub ? rpc.AcceptAgents() : isWorker ? rpc.AddService<IJobs, Jobs>() : rpc.AddDirector();
            if (AgentRoles.Contains(role))
            {
                rpc.AddAgent("hub.example:61000", agent => (agent.Name, agent.Tags["tier"]) = (replica.Name, role));
                builder.Services.PostConfigure<RpcNetOptions>(static o => o.Cluster.Tags.ToList().ForEach(o.Agent.Tags.Add));
            }
            else
            {
                rpc.AddCluster(cluster =>
                    (cluster.NodeId, cluster.Tags["role"], cluster.Tags["tier"]) = (replica.Name, isWorker ? "worker" : role, role));
            }

            if (replica.IsUpgraded)
            {
                rpc.AddService<INewer, Jobs>();
            }

            replica.After?.Invoke(builder);
        }, options);
        _replicas.Enqueue(replica);
        return replica;
    }

    public async Task<Replica> StartAsync(Replica replica)
    {
        if (AgentRoles.Contains(replica.Role) && _replicas.All(static r => r.Role != Hub))
        {
            await StartAsync(Add(Hub));
            await StartAsync(Add(Hub));
        }

        await Cluster.StartAsync(replica.Name);
        replica.IsListed = true;
        return replica;
    }

    /// <summary>Stops a replica for good.</summary>
    public Task RemoveAsync(Replica replica)
    {
        replica.IsListed = false;
        return Cluster.StopAsync(replica.Name);
    }

    public async Task RestartAsync(Replica replica)
    {
        await Cluster.StopAsync(replica.Name);
        await StartAsync(replica);
    }

    /// <summary>Separates these hosts from all others.</summary>
    public Task CutOffAsync(params Replica[] hosts) =>
        Cluster.PartitionAsync(hosts.Select(static h => h.Name), _replicas.Except(hosts).Select(static h => h.Name));

    public string Target(TargetKind kind, string role = Role) => kind switch
    {
        TargetKind.Address => _replicas.First(r => r.Role == role).Node.Address.ToString(),
        TargetKind.Name => $"{role}.example:61000",
        TargetKind.Names => $"{role}.dual.example:61000",
        TargetKind.Cluster => $"cluster:tier={role}",
        TargetKind.Director => $"director:{string.Join(',', Of("director").DefaultIfEmpty(Front).Select(static d => d.Node.Address))}?tier={role}",
        TargetKind.Agents => $"agents:tier={role}",
        _ => $"service:{role}",
    };

    public RpcChannel Channel(TargetKind kind, Action<RpcClientOptions>? configure = null, string role = Role) => Channel(Target(kind, role), configure);

    public RpcChannel Channel(string target, Action<RpcClientOptions>? configure = null)
    {
        var channel = Front.Get<IRpcChannelFactory>().Create(target, configure);
        _channels.Enqueue(channel);
        return channel;
    }

    public IJobs Client(TargetKind kind, Action<RpcClientOptions>? configure = null) => Channel(kind, configure).CreateClient<IJobs>();

    public Task AdvanceAsync(double seconds) => Cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Starts calls, and lets them reach their handlers.</summary>
    public async Task<Task<string[]>> BeginAsync(IJobs client, Job job, int count = 1)
    {
        var calls = Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, count).Select(_ => client.RunAsync(job))));
        await AdvanceAsync(0.5);
        return calls;
    }

    public async Task<T> FinishAsync<T>(Task<T> task)
    {
        await Cluster.AdvanceUntilAsync(task, TimeSpan.FromMinutes(3));
        return await task;
    }

    public Task<T> RunAsync<T>(Func<Task<T>> code) => FinishAsync(Cluster.RunAsync(code));

    public Task<RpcFaultException> FaultAsync(Func<Task> call) => RunAsync(() => Assert.ThrowsAsync<RpcFaultException>(call));

    /// <summary>Makes calls one after the other, and returns each one's worker or status.</summary>
    public Task<List<string>> RepeatAsync(int count, Func<int, Task<string>> call) => RunAsync(async () =>
    {
        List<string> outcomes = [];
        for (var i = 0; i < count; i++)
        {
            try
            {
                outcomes.Add(await call(i));
            }
            catch (RpcFaultException e)
            {
                outcomes.Add(e.Status.ToString());
            }
        }

        return outcomes;
    });

    /// <summary>Starts calls at fixed intervals, and returns each one's worker or status.</summary>
    public Task<string[]> OfferAsync(int count, int milliseconds, Func<int, Task<string>> call) =>
        RunAsync(() => SendAsync(count, milliseconds, call));

    /// <summary>As <see cref="OfferAsync"/>, for code that runs in the cluster while the test advances the time.</summary>
    public Task<string[]> SendAsync(int count, int milliseconds, Func<int, Task<string>> call) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(async i =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1 + (i * milliseconds)), Cluster.Time);
            try
            {
                return await call(i);
            }
            catch (RpcFaultException e)
            {
                return e.Status.ToString();
            }
        }));

    public Task CloseChannelsAsync() =>
        Cluster.AdvanceUntilAsync(Cluster.RunAsync(() => Task.WhenAll(_channels.Select(static c => c.DisposeAsync().AsTask()))), TimeSpan.FromMinutes(1));

    public async ValueTask DisposeAsync()
    {
        await CloseChannelsAsync();
        await Cluster.DisposeAsync();
    }

    private List<IPAddress> Resolve(string name)
    {
        var addresses = Of(name.Split('.')[0]).ConvertAll(static r => r.Node.Address.Address);
        return name.Contains(".dual.", StringComparison.Ordinal) ? [NamingTransport.Unused, .. addresses] : addresses;
    }
}
