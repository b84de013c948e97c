namespace RpcNet.CallBenchmarks.Bottlenecks;

/// <summary>Work that fills only the direction from the server to the client.</summary>
[RpcService("benchmark.Downloads")]
public interface IDownloads
{
    ValueTask<byte[]> GetAsync(int bytes, CancellationToken cancellationToken = default);

    IAsyncEnumerable<byte[]> GetForeverAsync(CancellationToken cancellationToken = default);
}

internal sealed class Downloads : IDownloads
{
    public ValueTask<byte[]> GetAsync(int bytes, CancellationToken cancellationToken) => new(new byte[bytes]);

    public IAsyncEnumerable<byte[]> GetForeverAsync(CancellationToken cancellationToken) =>
        AsyncEnumerable.Repeat(new byte[64 << 10], int.MaxValue);
}
