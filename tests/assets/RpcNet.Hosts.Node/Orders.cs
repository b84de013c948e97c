using PolyType;
using RpcNet.Cluster;

namespace RpcNet.Hosts.Node;

/// <summary>What the members of the cluster serve to each other.</summary>
[RpcService("hosts.v1.Orders")]
public interface IOrders
{
    /// <summary>Reads; a caller may send it again.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<Order> GetAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Writes; sent again only if no handler can have started.</summary>
    ValueTask<Order> PlaceAsync(string id, byte[] document, CancellationToken cancellationToken = default);

    /// <summary>Reads many.</summary>
    IAsyncEnumerable<Order> ListAsync(int count, CancellationToken cancellationToken = default);

    /// <summary>Reads too.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<Order> TrackAsync(string id, CancellationToken cancellationToken = default);
}

/// <summary>An order, and the member that answered.</summary>
[GenerateShape]
public sealed partial record Order(string Id, string Member);

internal sealed class Orders(IClusterMembership cluster) : IOrders
{
    public ValueTask<Order> GetAsync(string id, CancellationToken cancellationToken) => new(Make(id));

    public async ValueTask<Order> PlaceAsync(string id, byte[] document, CancellationToken cancellationToken)
    {
        await Task.Delay(5, cancellationToken);
        return Make(id);
    }

    public async IAsyncEnumerable<Order> ListAsync(
        int count, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var i = 0; i < count; i++)
        {
            await Task.Yield();
            yield return Make($"{i}");
        }
    }

    public ValueTask<Order> TrackAsync(string id, CancellationToken cancellationToken) => new(Make(id));

    private Order Make(string id) => new(id, cluster.Local.Id.Value);
}
