using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Spreads the workers evenly over clients. Each worker stays with its client.</summary>
internal sealed class ClientGroup(int count, Func<LoadClient> create) : LoadClient
{
    private readonly LoadClient[] _clients = [.. Enumerable.Range(0, count).Select(_ => create())];
    private int _workers;

    public override async Task ConnectAsync()
    {
        foreach (var client in _clients)
        {
            await client.ConnectAsync();
        }
    }

    public override Task CallAsync(byte[] payload, int worker, Workload workload) => NextClient().CallAsync(payload, worker, workload);

    public override Task OrderAsync(Order order, Workload workload) => NextClient().OrderAsync(order, workload);

    public override async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Select(static c => c.DisposeAsync().AsTask()));

    private LoadClient NextClient() => _clients[Interlocked.Increment(ref _workers) % _clients.Length];
}
