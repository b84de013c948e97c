namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The work of the outages, as an RpcNet contract.</summary>
[RpcService("benchmark.Outages")]
public interface IOutageService
{
    [RpcMethod(Idempotent = true)]
    Task<int> ReadAsync(CancellationToken cancellationToken = default);

    Task<int> WriteAsync(long id, int milliseconds, CancellationToken cancellationToken = default);

    /// <summary>A method of its own, so that its duration doesn't count as that of writes.</summary>
    Task<int> WorkAsync(long id, int milliseconds, CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> CountAsync(long id, int items, CancellationToken cancellationToken = default);

    Task<int> UploadAsync(long id, byte[] payload, CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> SubscribeAsync(CancellationToken cancellationToken = default);
}
