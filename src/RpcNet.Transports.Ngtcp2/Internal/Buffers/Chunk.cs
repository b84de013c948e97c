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
/// <param name="sharers">The number of pools that together may keep 1/32 of the memory budget.</param>
internal sealed class ChunkPool(int sharers = 1)
{
    /// <summary>16 MiB, or less in a small container.</summary>
    private readonly long _retained = Math.Clamp(MemoryBudget.Process.LargestLimit / 32 / sharers / Chunk.Size, 8, 2048);

    private readonly Lock _gate = new();
    private Chunk? _free;
    private int _count;

    public Chunk Rent()
    {
        StreamMemory.OnAllocating(Chunk.Size);
        return TryTake() ?? new Chunk();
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

    private Chunk? TryTake()
    {
        lock (_gate)
        {
            if (_free is not { } chunk)
            {
                return null;
            }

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
