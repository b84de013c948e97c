using Google.Protobuf.WellKnownTypes;
using PolyType;

namespace RpcNet.Compatibility.App.Contracts;

/// <summary>Has every form of method for which the generator writes different code.</summary>
[RpcService("shop.v1.Orders")]
public interface IOrders
{
    [RpcMethod(Idempotent = true, TimeoutMilliseconds = 120_000)]
    ValueTask<Order> FindAsync(int id, CancellationToken cancellationToken = default);

    Task<string> PlaceAsync(Order order, int copies = 2, CancellationToken cancellationToken = default);

    Task<Duration> ExtendAsync(Duration time, CancellationToken cancellationToken = default);

    ValueTask ClearAsync(CancellationToken cancellationToken = default);

    Task FailAsync(int status, CancellationToken cancellationToken = default);

    ValueTask<string> ReadMetadataAsync(string name, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<int> ListAsync(int count, [RpcResume] int received = 0, CancellationToken cancellationToken = default);

    ValueTask<int> SumAsync(IAsyncEnumerable<int> prices, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> LabelAsync(string prefix, IAsyncEnumerable<int> ids, CancellationToken cancellationToken = default);
}

public enum OrderState
{
    Open,
    Sent,
}

[GenerateShape]
public sealed partial record Order(int Id, OrderState State, List<string> Items, string? Note = null);
