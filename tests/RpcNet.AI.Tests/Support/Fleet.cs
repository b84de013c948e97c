using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.AI.Tests.Support;

/// <summary>A cluster in memory that runs in real time, since its models call real servers. It has a caller, and workers with the role "worker".</summary>
internal sealed class Fleet(RpcTestHost caller) : IAsyncDisposable
{
    private readonly List<RpcTestHost> _workers = [];

    public IChatClient Chat => caller.Services.GetRequiredService<IChatClient>();

    public IEmbeddingGenerator<string, Embedding<float>> Embeddings => caller.Services.GetRequiredService<IEmbeddingGenerator<string, Embedding<float>>>();

    public static async Task<Fleet> StartAsync(params IChatClient[] models)
    {
        var fleet = new Fleet(await RpcTestHost.StartAsync(static builder =>
        {
            builder.Services.AddRpcNet().AddCluster();
            builder.Services.AddRpcChatClient("cluster:role=worker");
            builder.Services.AddRpcEmbeddingGenerator("cluster:role=worker");
        }));
        foreach (var model in models)
        {
            await fleet.AddAsync(builder => builder.AddChatClient("tiny", _ => model));
        }

        return fleet;
    }

    public async Task<RpcTestHost> AddAsync(Action<IRpcNetBuilder> configure)
    {
        var label = $"w{_workers.Count}";
        var worker = await RpcTestHost.StartAsync(
            builder => configure(builder.Services.AddRpcNet().AddCluster(o => (o.Tags["role"], o.Tags["label"]) = ("worker", label))), new RpcTestHostOptions { Join = caller });
        _workers.Add(worker);
        var members = caller.Services.GetRequiredService<IClusterMembership>();
        await Eventually.True(() => members.Members.Any(m => m.GetTag("label") == label && m.GetTag("starting") is null));
        return worker;
    }

    public void KillFirst() => caller.Network.Kill(_workers[0].Transport);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_workers.Select(static w => w.DisposeAsync().AsTask()));
        await caller.DisposeAsync();
    }
}
