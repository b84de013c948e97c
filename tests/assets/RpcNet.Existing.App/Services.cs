using RpcNet;
using RpcNet.Cluster;

namespace ExistingApp;

[RpcService("existing.Basket")]
public interface IBasket
{
    ValueTask<string> DescribeAsync(CancellationToken cancellationToken = default);
}

[RpcService("existing.Catalog")]
public interface ICatalog
{
    ValueTask<string> GetNameAsync(CancellationToken cancellationToken = default);
}

[RpcService("existing.WarmUp")]
public interface IWarmUp
{
    ValueTask<byte[]> RunAsync(byte[] data, CancellationToken cancellationToken = default);
}

internal sealed class WarmUp : IWarmUp
{
    public ValueTask<byte[]> RunAsync(byte[] data, CancellationToken cancellationToken) => new(data);
}

internal sealed class Basket(ICatalog catalog) : IBasket
{
    public async ValueTask<string> DescribeAsync(CancellationToken cancellationToken) =>
        $"1 {await catalog.GetNameAsync(cancellationToken)}";
}

/// <summary>Needs RpcNet's services while the host starts.</summary>
internal sealed class Announcer(IClusterMembership cluster, IClusterTopic<string> news, IWarmUp warmUp, ICatalog catalog) :
    BackgroundService
{
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await cluster.WaitForAsync(static members => members.Length > 0, cancellationToken);
        await warmUp.RunAsync(new byte[1_000_000], cancellationToken);
        await cluster.SetTagAsync("catalog", catalog.GetType().Name, cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
        await news.SubscribeAsync(stoppingToken).CountAsync(stoppingToken);
}
