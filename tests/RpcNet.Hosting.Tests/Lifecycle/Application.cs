using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Hosting.Tests.Lifecycle;

public enum TargetKind
{
    Address,
    Name,
    NamedServer,
    Service,
    Cluster,
    Director,
}

/// <summary>Hosts on virtual time that reach each other by one kind of target. They form a cluster if that kind needs one.</summary>
internal sealed class Application : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly TargetKind _kind;

    public Application(TargetKind kind)
    {
        _kind = kind;
        if (HasCluster)
        {
            Cluster.Add("director", static b => b.Services.AddRpcNet().AddCluster().AddDirector());
        }
    }

    public RpcTestCluster Cluster { get; } = new(new() { Links = new LinkConditions { Latency = TimeSpan.FromMilliseconds(2) } });

    public LogCollector Log { get; } = new();

    /// <summary>Whether the application's hosted service is registered before RpcNet.</summary>
    public bool IsServiceFirst { get; init; }

    public bool IsConcurrent { get; init; }

    public IEnumerable<string> Errors => Log.Entries.Where(static e => e.Level >= LogLevel.Error).Select(static e => e.Text);

    private bool HasCluster => _kind is TargetKind.Cluster or TargetKind.Director;

    /// <summary>Adds a host. Names that differ only in a last digit are instances of one service.</summary>
    /// <param name="name">The host's name.</param>
    /// <param name="calls">The service that its client calls.</param>
    /// <param name="hook">What its hosted service does.</param>
    /// <param name="answer">Its handler; null answers with the name.</param>
    /// <param name="configure">Further settings.</param>
    public RpcTestNode Add(
        string name,
        string? calls = null,
        Func<IServiceProvider, Phase, CancellationToken, Task>? hook = null,
        Func<string, Task<string>>? answer = null,
        Action<HostApplicationBuilder>? configure = null) => Cluster.Add(name, builder =>
    {
        builder.Logging.AddProvider(Log);
        builder.Services.Configure<HostOptions>(o => o.ServicesStartConcurrently = o.ServicesStopConcurrently = IsConcurrent);
        HookedService.Add(builder.Services, IsServiceFirst, AddRpcNet, hook ?? (static (_, _, _) => Task.CompletedTask));
        configure?.Invoke(builder);

        void AddRpcNet()
        {
            builder.Services.AddHealthChecks().AddRpcNet();
            var server = _kind == TargetKind.NamedServer
                ? builder.Services.AddRpcNet("second", o => o.Address = $"{Cluster[name].Address.Address}:62000")
                : builder.Services.AddRpcNet();
            server.AddService<IAnswers>(answer is null ? new Answers(name) : new Answers(answer));
            if (HasCluster)
            {
                server.AddCluster(o => (o.NodeId, o.Tags["role"], o.Tags["service"]) = (name, "worker", ServiceOf(name)));
            }

            if (calls is not null)
            {
                builder.Services.AddRpcServiceDiscovery().AddRpcClient<IAnswers>(TargetOf(calls, builder));
            }
        }
    });

    public async Task StartAsync(params string[] names)
    {
        foreach (var name in HasCluster && !Cluster["director"].IsRunning ? ["director", .. names] : names)
        {
            await Cluster.StartAsync(name);
            await Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }

    public IAnswers ClientOf(string name) => Cluster[name].Services.GetRequiredService<IAnswers>();

    public Task DelayAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Cluster.Time);

    public async Task<T> FinishAsync<T>(Task<T> task)
    {
        await Cluster.AdvanceUntilAsync(task, Limit);
        return await task;
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private static string ServiceOf(string name) => name.TrimEnd('1', '2');

    private string TargetOf(string service, HostApplicationBuilder builder)
    {
        var nodes = Cluster.Nodes.Where(n => ServiceOf(n.Name) == service).ToList();
        foreach (var (index, node) in nodes.Index())
        {
            builder.Configuration[$"Services:{service}:rpc:{index}"] = node.Address.ToString();
        }

        return _kind switch
        {
            TargetKind.Address => nodes[0].Address.ToString(),
            TargetKind.Name => $"{nodes[0].Name}:61000",
            TargetKind.NamedServer => $"{nodes[0].Address.Address}:62000",
            TargetKind.Service => $"service:{service}",
            TargetKind.Cluster => $"cluster:service={service}",
            _ => $"director:director:61000?service={service}",
        };
    }
}
