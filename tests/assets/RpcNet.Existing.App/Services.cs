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

internal sealed class Basket(ICatalog catalog) : IBasket
{
    public async ValueTask<string> DescribeAsync(CancellationToken cancellationToken) =>
        $"1 {await catalog.GetNameAsync(cancellationToken)}";
}

/// <summary>Needs RpcNet's services while the host starts.</summary>
internal sealed class Announcer(IClusterMembership cluster, IClusterTopic<string> news, IBasket basket, ICatalog catalog) :
    BackgroundService
{
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await cluster.SetTagAsync("warm", "true", cancellationToken);
        await news.PublishAsync($"{cluster.Local.Name} has {basket} and {catalog}", cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken) =>
        await news.SubscribeAsync(stoppingToken).CountAsync(stoppingToken);
}
