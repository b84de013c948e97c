using System.Security.Claims;
using Doors.Protos;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

/// <summary>Workers with every service, and a front end with every door to them.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const string Target = "cluster:role=worker";

    private readonly Stack<IAsyncDisposable> _owned = new();
    private RpcTestHost _seed = null!;

    public Script Script { get; } = new();

    public string Environment { get; init; } = Environments.Development;

    /// <summary>Adds the services of a worker.</summary>
    public Action<IRpcNetBuilder> Serve { get; init; } = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>();

    /// <summary>Whether the workers are agents of the seed, instead of members.</summary>
    public bool HasAgents { get; init; }

    public Action<WebApplicationBuilder>? ConfigureWorker { get; init; }

    public Action<WebApplication> MapWorker { get; init; } = static app => app.MapRpcService<IContract>();

    public Action<WebApplicationBuilder>? ConfigureFront { get; init; }

    public Action<WebApplication> MapFront { get; init; } = static app =>
    {
        app.MapRpcService<IContract>();
        app.MapRpcGrpcGateway(Target);
    };

    /// <summary>A member, and a director.</summary>
    public RpcTestHost Seed => _seed;

    public Site Worker { get; private set; } = null!;

    public Site Front { get; private set; } = null!;

    public async Task<Deployment> StartAsync(TimeProvider? time = null)
    {
        _owned.Push(_seed = await RpcTestHost.StartAsync(
            builder =>
            {
                var rpc = builder.Services.AddRpcNet().AddCluster().AddDirector();
                _ = HasAgents ? rpc.AcceptAgents() : rpc;
            },
            new RpcTestHostOptions { Time = time }));
        Worker = await AddWorkerAsync();
        _owned.Push(Front = await Site.StartAsync(
            _seed,
            Environment,
            builder =>
            {
                builder.Services.AddRpcNet(SetApartTheClasses).AddCluster();
                builder.Services.AddRpcClient<IContract>(Target);
                builder.Services.AddRpcGrpcClient<Probe.ProbeClient>(Target);
                ConfigureFront?.Invoke(builder);
            },
            MapFront));
        return this;
    }

    /// <summary>Each test serves one of the contracts' many classes.</summary>
    public static void SetApartTheClasses(RpcNetOptions options) => options.Authorization.UnreachableClasses =
        [.. typeof(Deployment).Assembly.GetTypes().Where(static t => t.IsSubclassOf(typeof(Contract)) || t.IsSubclassOf(typeof(GrpcProbe))).Select(static t => t.Name)];

    public async Task<Site> AddWorkerAsync(Action<IRpcNetBuilder>? serve = null)
    {
        var worker = await Site.StartAsync(
            _seed,
            Environment,
            builder =>
            {
                builder.Services.AddSingleton(Script).AddSingleton<IRpcAuthenticator, NameAuthenticator>();
                var rpc = builder.Services.AddRpcNet(SetApartTheClasses);
                (serve ?? Serve)(HasAgents
                    ? rpc.AddAgent($"{_seed.EndPoint}", static agent => agent.Tags["role"] = "worker")
                    : rpc.AddCluster(static cluster => cluster.Tags["role"] = "worker"));
                ConfigureWorker?.Invoke(builder);
            },
            serve is null ? MapWorker : static _ => { });
        _owned.Push(worker);
        return worker;
    }

    /// <summary>The services of the front end's current request, or else its root.</summary>
    public IServiceProvider FrontScope => new Microsoft.AspNetCore.Http.HttpContextAccessor().HttpContext?.RequestServices ?? Front.Services;

    public void Kill(Site site) => _seed.Network.Kill((InMemoryTransport)site.Services.GetRequiredService<ITransport>());

    public T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    /// <summary>Believes "authorization: Bearer NAME". The name is also the role.</summary>
    private sealed class NameAuthenticator : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) => context.RequestMetadata["authorization"]?.Split(' ') is ["Bearer", var name]
            ? new(RpcAuthenticationResult.Success(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, name), new(ClaimTypes.Role, name)], "Name"))))
            : default;
    }
}
