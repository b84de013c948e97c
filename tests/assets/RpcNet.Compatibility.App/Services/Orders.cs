using Google.Protobuf.WellKnownTypes;
using RpcNet.Compatibility.App.Contracts;

namespace RpcNet.Compatibility.App.Services;

internal sealed class Orders(IRpcContextAccessor calls) : IOrders
{
    public ValueTask<Order> FindAsync(int id, CancellationToken cancellationToken) => new(new Order(id, OrderState.Sent, ["tea"]));

    public Task<string> PlaceAsync(Order order, int copies, CancellationToken cancellationToken) =>
        Task.FromResult($"{copies} of {order.Id} {order.State} {order.Items[0]}");

    public Task<Duration> ExtendAsync(Duration time, CancellationToken cancellationToken) => Task.FromResult(time + time);

    public ValueTask ClearAsync(CancellationToken cancellationToken) => default;

    public Task FailAsync(int status, CancellationToken cancellationToken) => throw new RpcFaultException((RpcStatusCode)status, "As asked.");

    public ValueTask<string> ReadMetadataAsync(string name, CancellationToken cancellationToken) => new(calls.Context!.RequestMetadata[name] ?? "");

    public IAsyncEnumerable<int> ListAsync(int count, int received, CancellationToken cancellationToken) =>
        AsyncEnumerable.Range(1, count).Skip(received);

    public ValueTask<int> SumAsync(IAsyncEnumerable<int> prices, CancellationToken cancellationToken) => prices.SumAsync(cancellationToken);

    public IAsyncEnumerable<string> LabelAsync(string prefix, IAsyncEnumerable<int> ids, CancellationToken cancellationToken) =>
        ids.Select(id => $"{prefix}{id}");
}
