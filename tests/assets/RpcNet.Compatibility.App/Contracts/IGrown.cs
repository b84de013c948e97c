namespace RpcNet.Compatibility.App.Contracts;

[RpcService("compatibility.Original")]
public interface IOriginal
{
    ValueTask<string> CountAsync(CancellationToken cancellationToken = default);

    ValueTask<string> JoinAsync(string[]? words, CancellationToken cancellationToken = default);
}

/// <summary><see cref="IOriginal"/> with optional parameters.</summary>
[RpcService("compatibility.Grown")]
public interface IGrown
{
    ValueTask<string> CountAsync(int step = 1, CancellationToken cancellationToken = default);

    ValueTask<string> JoinAsync(string[]? words, string separator = ",", CancellationToken cancellationToken = default);

    ValueTask<string> SumAsync(IAsyncEnumerable<int> numbers, int start = 0, CancellationToken cancellationToken = default);
}
