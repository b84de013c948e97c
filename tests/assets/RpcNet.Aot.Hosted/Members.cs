using RpcNet.Cluster;

namespace Aot.Hosted;

public readonly record struct PriceChanged(string Product, decimal Price);

/// <summary>A cluster with a director, a singleton, a topic and an agent.</summary>
internal static class Members
{
    private static readonly TaskCompletionSource<long> Fencing = new();

    public static async Task CheckAsync()
    {
        using var hub = await StartAsync(static rpc =>
            rpc.AddCluster().AddDirector().AcceptAgents().AddClusterTopic<PriceChanged>().AddClusterSingleton<Job>());
        using var worker = await StartAsync(
            static rpc => rpc.SetApartTheClasses().AddService<IVault, Vault>().AddFilter<Counter>().AddCluster().AddClusterTopic<PriceChanged>(),
            $"Cluster:Seeds={hub.GetAddress()}", "Cluster:Tags:role=worker");
        using var agent = await StartAsync(rpc => rpc.SetApartTheClasses().AddService<IVault, Vault>().AddAgent(hub.GetAddress()), "Agent:Name=office");
        foreach (var target in new[] { "cluster:role=worker", $"director:{hub.GetAddress()}?role=worker", "agents:name=office" })
        {
            await using var channel = hub.Get<IRpcChannelFactory>().Create(target, static o => o.AddFilter<Counter>());
            await UntilAsync(async () => await OutcomeAsync(channel.CreateClient<IVault>().ReadAsync()) != "Unavailable");
            Check(target, "read", await channel.CreateClient<IVault>().ReadAsync());
        }

        Check("filters", true, Counter.Calls >= 10);
        var received = hub.Get<IClusterTopic<PriceChanged>>().SubscribeAsync().FirstAsync(static item => !item.IsGap).AsTask();
        await UntilAsync(async () =>
        {
            await worker.Get<IClusterTopic<PriceChanged>>().PublishAsync(new("tea", 4.5m));
            return received.IsCompleted;
        });
        Check("topic", new("tea", 4.5m), (await received).Message);
        Check("singleton", true, await Fencing.Task > 0);
        await Task.WhenAll(agent.StopAsync(), worker.StopAsync(), hub.StopAsync());
    }

    private sealed class Job(ClusterLease lease) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Fencing.TrySetResult(lease.FencingNumber);
            return Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }

    private sealed class Counter : IRpcFilter
    {
        public static int Calls { get; private set; }

        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            Calls++;
            return next(context);
        }
    }
}
