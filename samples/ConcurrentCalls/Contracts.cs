using RpcNet;

namespace ConcurrentCalls;

[RpcService("work.v1.Work")]
public interface IWork
{
    /// <summary>Works for some time.</summary>
    ValueTask WorkAsync(TimeSpan time, CancellationToken cancellationToken = default);

    /// <summary>Sends blocks of 64 KiB until the caller stops reading.</summary>
    IAsyncEnumerable<byte[]> ProduceAsync(CancellationToken cancellationToken = default);

    ValueTask<Load> GetLoadAsync(CancellationToken cancellationToken = default);
}

/// <summary>What the server has measured.</summary>
/// <param name="MostCalls">The most calls of WorkAsync that ran at the same time.</param>
/// <param name="Blocks">The blocks that ProduceAsync has produced.</param>
public sealed record Load(int MostCalls, int Blocks);
