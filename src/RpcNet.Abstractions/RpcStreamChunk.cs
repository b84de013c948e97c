using System.ComponentModel;

namespace RpcNet;

/// <summary>A part of a <see cref="Stream"/> parameter or result, as invokers and filters see it. A stream begins with an empty one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcStreamChunk
{
    private readonly ReadOnlyMemory<byte> _bytes;
    private byte[]? _rented;
    private bool _isReleased;

    internal RpcStreamChunk(ReadOnlyMemory<byte> bytes, byte[]? rented = null) => (_bytes, _rented) = (bytes, rented);

    /// <summary>The bytes. They're valid until the next chunk is requested.</summary>
    /// <exception cref="InvalidOperationException">The next chunk was already requested.</exception>
    public ReadOnlyMemory<byte> Bytes => _isReleased
        ? throw new InvalidOperationException("A chunk of a Stream is valid only until the next one is requested. Copy its bytes to keep them.")
        : _bytes;

    /// <summary>Null except in the first chunk that is read from a stream.</summary>
    internal ChunkSource? Source { get; init; }

    /// <summary>Null except in the first chunk of a result.</summary>
    internal StreamInfo? Info { get; set; }

    internal void Release()
    {
        _isReleased = true;
        if (Interlocked.Exchange(ref _rented, null) is { } rented)
        {
            BufferPool.Return(rented);
        }
    }
}
