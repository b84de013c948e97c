using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AI.Worker;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.AI.Tests.Support;

/// <summary>A cluster in memory, on virtual time: workers with the model "count", and the caller.</summary>
internal sealed class ModelCluster : IAsyncDisposable
{
    private readonly string[] _workers;

    private ModelCluster(string[] workers) => _workers = workers;

    public RpcTestCluster Cluster { get; } = new();

    /// <summary>The models by their nodes. A node that was started again has a new one.</summary>
    public Dictionary<string, CountingModel> Models { get; } = [];

    public IChatClient Client => Cluster["caller"].Services.GetRequiredService<IChatClient>();

    public static Task<ModelCluster> StartAsync(int workers, Action<ChatModelOptions>? configure = null, TimeSpan? pace = null) => StartAsync(
        workers,
        static builder => builder.AddRpcChatClient("cluster:model=count"),
        (builder, create) => builder.AddChatClient("count", create, configure),
        pace);

    public static async Task<ModelCluster> StartAsync(
        int workers,
        Action<IServiceCollection> configureCaller,
        Action<IRpcNetBuilder, Func<IServiceProvider, IChatClient>> configureWorker,
        TimeSpan? pace = null)
    {
        var cluster = new ModelCluster([.. Enumerable.Range(1, workers).Select(static i => $"worker-{i}")]);
        cluster.Cluster.Add("caller", builder =>
        {
            builder.Services.AddRpcNet().AddCluster();
            configureCaller(builder.Services);
        });
        foreach (var name in cluster._workers)
        {
            cluster.Cluster.Add(name, builder => configureWorker(builder.Services.AddRpcNet().AddCluster(), services =>
            {
                var model = new CountingModel(name, services.GetRequiredService<TimeProvider>()) { Pace = pace ?? TimeSpan.FromMilliseconds(50) };
                lock (cluster.Models)
                {
                    cluster.Models[name] = model;
                }

                return model;
            }));
        }

        await cluster.Cluster.StartAsync();
        await cluster.Cluster.AdvanceUntilAsync(
            () => cluster.Cluster["caller"].Services.GetRequiredService<IClusterMembership>().Members.Count(static m => m.GetTag("starting") != "host") == workers + 1,
            TimeSpan.FromSeconds(30));
        return cluster;
    }

    /// <summary>The worker that generates an answer at this moment.</summary>
    public string BusyWorker() => Assert.Single(Models.Values, static m => m.Running > 0).Node;

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
