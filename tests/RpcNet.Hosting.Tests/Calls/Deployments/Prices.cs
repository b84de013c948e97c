namespace RpcNet.Hosting.Tests.Calls.Deployments;

// Two versions of one contract, as in a deployment. No server hosts both.
#pragma warning disable RPCNET018

[RpcService("tests.calls.Prices")]
public interface IPrices
{
    ValueTask<string> GetAsync(string product);

    IAsyncEnumerable<string> WatchAsync(string product);

    ValueTask<string> SumAsync(IAsyncEnumerable<string> products);
}

/// <summary>A later version of <see cref="IPrices"/>, which can't read its requests.</summary>
[RpcService("tests.calls.Prices")]
public interface IChangedPrices
{
    ValueTask<string> GetAsync(int[] products);

    IAsyncEnumerable<string> WatchAsync(int[] products);

    ValueTask<string> SumAsync(IAsyncEnumerable<int[]> products);
}

internal sealed class Prices(Replica replica) : IPrices, IChangedPrices
{
    public ValueTask<string> GetAsync(string product) => new(replica.Name);

    public ValueTask<string> GetAsync(int[] products) => new(replica.Name);

    public IAsyncEnumerable<string> WatchAsync(string product) => AsyncEnumerable.Repeat(replica.Name, 1);

    public IAsyncEnumerable<string> WatchAsync(int[] products) => AsyncEnumerable.Repeat(replica.Name, 1);

    public ValueTask<string> SumAsync(IAsyncEnumerable<string> products) => products.Select(_ => replica.Name).LastAsync();

    public ValueTask<string> SumAsync(IAsyncEnumerable<int[]> products) => products.Select(_ => replica.Name).LastAsync();
}
