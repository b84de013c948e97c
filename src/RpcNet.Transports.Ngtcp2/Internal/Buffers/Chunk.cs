using RpcNet.Memory;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Buffers;

/// <summary>
/// A block of memory with stream data at a fixed address. It is on the pinned heap, not in native memory, so that the garbage collector
/// frees it even if the application never reads or disposes the stream.
/// </summary>
internal sealed unsafe class Chunk
{
    public const int Size = 8192;

    private readonly byte[] _memory = MemoryAccount.AllocatePinned(Size);

    public byte* Data => (byte*)System.Runtime.InteropServices.Marshal.UnsafeAddrOfPinnedArrayElement(_memory, 0);

    /// <summary>The number of bytes written to it.</summary>
    public int Filled { get; set; }

    /// <summary>The number of bytes read (when receiving) or acknowledged (when sending).</summary>
    public int Taken { get; set; }

    public Chunk? Next { get; set; }

    /// <summary>Whether it is in a pool. Only maintained while <see cref="NativeChecks"/> are on.</summary>
    public bool IsPooled { get; set; }

    /// <summary>Overwrites the content, so that tests fail if anything still sends from it.</summary>
    public void Poison() => _memory.AsSpan().Fill(0xdd);

    public Span<byte> Free => _memory.AsSpan(Filled);

    public ReadOnlySpan<byte> Unread => _memory.AsSpan(Taken, Filled - Taken);
}

/// <summary>A bounded pool of chunks, shared by all connections of a loop.</summary>
internal sealed class ChunkPool
{
    /// <summary>Kept for when a chunk can't be allocated, because a lane without one would fail its whole connection.</summary>
    private const int Spares = 8;

    /// <summary>16 MiB, or less in a small container.</summary>
    private readonly long _retained;

    private readonly Lock _gate = new();
    private Chunk? _free;
    private int _count;

    /// <param name="sharers">The number of pools that together may keep 1/32 of the memory budget.</param>
    public ChunkPool(int sharers = 1)
    {
        _retained = Math.Min(2048, Spares + (MemoryBudget.Process.LargestLimit / 32 / sharers / Chunk.Size));
        try
        {
            for (var i = 0; i < Spares; i++)
            {
                Return(new Chunk());
            }
        }
        catch (OutOfMemoryException)
        {
            // The first chunks that are returned become the spares.
        }
    }

    public Chunk Rent()
    {
        try
        {
            StreamMemory.OnAllocating(Chunk.Size);
            return TryTake(keep: Spares) ?? new Chunk();
        }
        catch (OutOfMemoryException)
        {
            if (TryTake(keep: 0) is { } spare)
            {
                return spare;
            }

            throw;
        }
    }

    public void Return(Chunk chunk)
    {
        if (NativeChecks.Enabled)
        {
            if (chunk.IsPooled)
            {
                NativeChecks.Fail("a chunk of stream bytes was given back twice");
            }

            chunk.IsPooled = true;
            chunk.Poison();
        }

        lock (_gate)
        {
            if (_count < _retained)
            {
                chunk.Next = _free;
                _free = chunk;
                _count++;
            }
        }
    }

    private Chunk? TryTake(int keep)
    {
        lock (_gate)
        {
            if (_count <= keep)
            {
                return null;
            }

            var chunk = _free!;
            _free = chunk.Next;
            _count--;
            chunk.Next = null;
            chunk.IsPooled = false;
            chunk.Filled = 0;
            chunk.Taken = 0;
            return chunk;
        }
    }
}
