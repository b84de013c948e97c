using RpcNet.Memory;

namespace RpcNet.Transports.Ngtcp2.Internal.Buffers;

/// <summary>Rents the chunks of one connection, and counts them against the memory budget until it's disposed.</summary>
/// <param name="pool">The pool of the connection's loop.</param>
/// <param name="budget">The memory budget.</param>
internal sealed class ChunkAccount(ChunkPool pool, MemoryBudget budget) : IDisposable
{
    public MemoryAccount Memory { get; } = new(budget);

    public Chunk Rent()
    {
        var chunk = pool.Rent();
        Memory.Add(Chunk.Size);
        return chunk;
    }

    public void Return(Chunk chunk)
    {
        Memory.Add(-Chunk.Size);
        pool.Return(chunk);
    }

    public void Dispose() => Memory.Dispose();
}
