using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.AI.Tests.Support;

/// <summary>A worker and a caller on a network in memory, in real time.</summary>
internal sealed class ModelHost : IAsyncDisposable
{
    private ModelHost(RpcTestHost worker, RpcTestHost caller) => (Worker, Caller) = (worker, caller);

    public RpcTestHost Worker { get; }

    public RpcTestHost Caller { get; }

    public IChatClient Client => Caller.Services.GetRequiredService<IChatClient>();

    public static Task<ModelHost> StartAsync(IChatClient model, Action<ChatModelOptions>? configure = null) =>
        StartAsync(builder => builder.AddChatClient("small", _ => model, configure), static (services, target) => services.AddRpcChatClient(target));

    public static Task<ModelHost> StartWithDetailsAsync(IChatClient model) => StartAsync(
        builder => WithDetails(builder).AddChatClient("small", _ => model), static (services, target) => services.AddRpcChatClient(target));

    /// <summary>Lets callers see the text of a model's error.</summary>
    public static IRpcNetBuilder WithDetails(IRpcNetBuilder builder) => builder.Services.AddRpcNet(static o => o.Server.EnableDetailedErrors = true);

    public static async Task<ModelHost> StartAsync(Action<IRpcNetBuilder> configureWorker, Action<IServiceCollection, string> configureCaller)
    {
        var worker = await RpcTestHost.StartAsync(builder => configureWorker(builder.Services.AddRpcNet()));
        var caller = await RpcTestHost.StartAsync(
            builder => configureCaller(builder.Services, worker.EndPoint!.ToString()), new RpcTestHostOptions { Network = worker.Network });
        return new ModelHost(worker, caller);
    }

    public async ValueTask DisposeAsync()
    {
        await Caller.DisposeAsync();
        await Worker.DisposeAsync();
    }
}
