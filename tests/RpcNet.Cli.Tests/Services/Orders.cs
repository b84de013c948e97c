using System.ComponentModel.DataAnnotations;
using System.Runtime.CompilerServices;
using PolyType;

namespace RpcNet.Cli.Tests.Services;

public enum OrderState
{
    Open,
    Sent,
}

[GenerateShape]
public sealed partial record Order(Guid Id, string Customer, OrderState State = OrderState.Open, string? Note = null);

/// <summary>A service as an application has it, for commands that know nothing about it.</summary>
[RpcService("shop.v1.Orders")]
public interface IOrders
{
    [RpcMethod(Idempotent = true)]
    ValueTask<Order> FindAsync(Guid id, CancellationToken cancellationToken = default);

    [RpcError<SoldOutException>]
    ValueTask<string> PlaceAsync(Order order, [Range(0, 100)] int copies, CancellationToken cancellationToken = default);

    ValueTask ClearAsync(CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> WatchAsync(int count, CancellationToken cancellationToken = default);

    ValueTask<int> TotalAsync(IAsyncEnumerable<int> prices, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> EchoAsync(string prefix, IAsyncEnumerable<string> texts, CancellationToken cancellationToken = default);

    ValueTask<string> WhoAsync(CancellationToken cancellationToken = default);
}

internal sealed class Orders(IRpcContextAccessor calls) : IOrders
{
    public ValueTask<Order> FindAsync(Guid id, CancellationToken cancellationToken) => id == Guid.Empty
        ? throw new RpcFaultException(RpcStatusCode.NotFound, "There's no such order.")
        : new(new Order(id, "Zoë", OrderState.Sent));

    public ValueTask<string> PlaceAsync(Order order, int copies, CancellationToken cancellationToken) =>
        copies > 50 ? throw new SoldOutException(50, order.State) : new($"{copies} × {order.Customer}, {order.State}");

    public ValueTask ClearAsync(CancellationToken cancellationToken) => default;

    public async IAsyncEnumerable<int> WatchAsync(int count, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var i = 1; i <= count; i++)
        {
            await Task.Yield();
            yield return i;
        }
    }

    public async ValueTask<int> TotalAsync(IAsyncEnumerable<int> prices, CancellationToken cancellationToken) => await prices.SumAsync(cancellationToken);

    public async IAsyncEnumerable<string> EchoAsync(string prefix, IAsyncEnumerable<string> texts, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var text in texts.WithCancellation(cancellationToken))
        {
            yield return prefix + text;
        }
    }

    public ValueTask<string> WhoAsync(CancellationToken cancellationToken) => new(calls.Context!.RequestMetadata["name"] ?? "nobody");
}
