using System.Runtime.CompilerServices;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>A frame in the reader's buffer. Valid until the next read.</summary>
internal readonly record struct Frame(FrameHeader Header, ReadOnlyMemory<byte> Extension, ReadOnlyMemory<byte> Payload);

/// <summary>Reads varints and frames from a stream, through a pooled buffer. Not safe for concurrent use.</summary>
internal sealed class FrameReader(ITransportStream stream, int maxExtensionBytes, int maxPayloadBytes) : IDisposable
{
    // The buffer of an idle stream: enough for a small call.
    private const int IdleBufferSize = 512;
    private const int BufferSize = 4 * 1024;
    private const int ReadAheadBufferSize = 64 * 1024;

    // Larger buffers serve one message only.
    private const int KeptBufferSize = 4 * ReadAheadBufferSize;

    private byte[] _buffer = BufferPool.Rent(IdleBufferSize);
    private int _start;
    private int _end;
    private bool _reading;
    private Arrival? _arrival;

    /// <summary>The largest payload of the next frames.</summary>
    public int MaxPayloadBytes { get; set; } = maxPayloadBytes;

    /// <summary>Where incomplete frames reserve their memory; null without a limit.</summary>
    public ConnectionArrivals? Arrivals { get; set; }

    /// <summary>Where the buffer counts.</summary>
    public MemoryCounter? Memory
    {
        get;
        set
        {
            field?.Add(-_buffer.Length);
            value?.Add(_buffer.Length);
            field = value;
        }
    }

    /// <summary>See <see cref="ITransportStream.AllowInlineReads"/>. Code that awaits this reader must not block or run user code.</summary>
    public void AllowInlineReads() => stream.AllowInlineReads();

    /// <summary>Memory in use.</summary>
    public int BufferBytes => _buffer.Length;

    /// <summary>Reads the next frame from the buffer. Returns false if it isn't complete.</summary>
    /// <exception cref="RpcProtocolException">The header is invalid or exceeds a limit. No memory was allocated for the frame.</exception>
    public bool TryRead(out Frame frame)
    {
        frame = default;
        var available = _end - _start;
        if (available < FrameHeader.Size)
        {
            return false;
        }

        var header = FrameHeader.Read(_buffer.AsSpan(_start));
        Validate(header);
        var total = FrameHeader.LengthFieldSize + (int)header.Length;
        if (available < total)
        {
            return false;
        }

        var body = _start + FrameHeader.Size;
        frame = new Frame(
            header,
            _buffer.AsMemory(body, header.ExtensionLength),
            _buffer.AsMemory(body + header.ExtensionLength, (int)header.PayloadLength));
        _start += total;
        return true;
    }

    /// <summary>Reads more bytes from the stream. Returns false at its end.</summary>
    /// <exception cref="RpcProtocolException">The stream ended within a frame.</exception>
    public async ValueTask<bool> FillAsync(CancellationToken cancellationToken)
    {
        try
        {
            return EndRead(await BeginRead(cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            _reading = false;
        }
    }

    /// <summary>Reads the next frame. Returns null at the end of the stream.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: there's no memory for the frame, or it arrives too slowly.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Frame?> ReadAsync(CancellationToken cancellationToken)
    {
        Frame frame;
        while (!TryRead(out frame))
        {
            if (Arrivals is not null && _arrival is not { Bytes: > 0 } && FrameBytes is > BufferSize and var bytes)
            {
                _arrival ??= new Arrival(Arrivals, stream);
                await _arrival.BeginAsync(bytes, isRequest: false, cancellationToken).ConfigureAwait(false);
            }

            try
            {
                if (!EndRead(await BeginRead(cancellationToken).ConfigureAwait(false)))
                {
                    return null;
                }
            }
            catch (TransportException) when (_arrival?.Refusal is { } refusal)
            {
                throw refusal;
            }
            finally
            {
                _reading = false;
            }
        }

        _arrival?.End();
        return frame;
    }

    /// <summary>Waits until a call's request, whose header has arrived, may be read.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: too many messages are arriving.</exception>
    public ValueTask WaitForRequestTurnAsync(CancellationToken cancellationToken)
    {
        Validate(NextHeader);
        if (Arrivals is null || FrameBytes <= Math.Max(BufferSize, _end - _start))
        {
            return default;
        }

        _arrival = new Arrival(Arrivals, stream);
        return _arrival.BeginAsync(FrameBytes, isRequest: true, cancellationToken);
    }

    /// <summary>Gives up a large buffer before user code gets its message, which may take long. The last frame becomes invalid.</summary>
    public void Trim()
    {
        if (_buffer.Length <= BufferSize || _end - _start > _buffer.Length / 4)
        {
            return;
        }

        if (_start == _end || _buffer.Length > KeptBufferSize || Memory is { Budget.IsTight: true })
        {
            Resize(Math.Max(IdleBufferSize, _end - _start));
        }
    }

    /// <summary>Gives the buffer with the last frame to another owner, who returns it. Nothing can be read afterwards.</summary>
    public byte[] Detach(MemoryCounter owner, out int endOfFrame)
    {
        endOfFrame = _start;
        var buffer = _buffer;
        Memory?.Add(-buffer.Length);
        owner.Add(buffer.Length);
        _buffer = [];
        _start = _end = 0;
        return buffer;
    }

    /// <summary>Waits for the header of the next frame. Returns false at the end of the stream.</summary>
    public async ValueTask<bool> WaitForHeaderAsync(CancellationToken cancellationToken)
    {
        while (_end - _start < FrameHeader.Size)
        {
            if (!await FillAsync(cancellationToken).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Reads a varint. Returns null at the end of the stream.</summary>
    public async ValueTask<long?> ReadVarIntAsync(CancellationToken cancellationToken)
    {
        long value;
        int consumed;
        while ((consumed = VarInt.TryRead(_buffer.AsSpan(_start, _end - _start), out value)) == 0)
        {
            if (!await FillAsync(cancellationToken).ConfigureAwait(false))
            {
                return null;
            }
        }

        _start += consumed;
        return value;
    }

    public void Dispose()
    {
        _arrival?.End();
        if (_buffer.Length > 0)
        {
            // After an abandoned read, the transport can still write to the buffer, so it must not return to the pool.
            if (!_reading)
            {
                BufferPool.Return(_buffer);
            }

            Memory?.Add(-_buffer.Length);
            _buffer = [];
            _start = _end = 0;
        }
    }

    private ValueTask<int> BeginRead(CancellationToken cancellationToken)
    {
        MakeRoom();
        _reading = true;
        return stream.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
    }

    /// <summary>Returns false at the end of the stream.</summary>
    private bool EndRead(int read)
    {
        if (read == 0)
        {
            return _start == _end
                ? false
                : throw new RpcProtocolException($"The stream ended within a frame, {_end - _start} bytes after its beginning.");
        }

        _end += read;
        _arrival?.OnReceived(read);
        return true;
    }

    private void Validate(FrameHeader header)
    {
        if (header.Length < FrameHeader.FixedLength + (uint)header.ExtensionLength)
        {
            throw new RpcProtocolException($"A frame of type {header.Type} has the length {header.Length}, which is shorter than its header.");
        }

        if (header.ExtensionLength > maxExtensionBytes)
        {
            throw new RpcProtocolException(
                $"The extension of a frame has {header.ExtensionLength} bytes, but the limit is {maxExtensionBytes}.", RpcErrorCode.LimitExceeded);
        }

        if (header.PayloadLength > MaxPayloadBytes)
        {
            throw new RpcProtocolException(
                $"The payload of a frame has {header.PayloadLength} bytes, but the limit is {MaxPayloadBytes}.", RpcErrorCode.LimitExceeded);
        }
    }

    /// <summary>The length of the next frame with its header; 0 until the header has arrived. <see cref="TryRead"/> checks it.</summary>
    public int FrameBytes => _end - _start < FrameHeader.Size ? 0 : FrameHeader.LengthFieldSize + (int)NextHeader.Length;

    /// <summary>Valid once the header has arrived.</summary>
    public FrameHeader NextHeader => FrameHeader.Read(_buffer.AsSpan(_start));

    /// <summary>
    /// Makes room for a read. The buffer only grows as bytes arrive, so the length in a header can't make it allocate memory. When 32 KiB of a
    /// frame have arrived, the buffer gets the size of the frame.
    /// </summary>
    private void MakeRoom()
    {
        // The next read may wait for hours.
        if (_start == _end && _buffer.Length > BufferSize)
        {
            _start = _end = 0;
            Resize(IdleBufferSize);
            return;
        }

        // If the last read filled the buffer, more data is probably waiting.
        var isSmall = _buffer.Length < ReadAheadBufferSize;
        var filled = isSmall && _end == _buffer.Length;
        var needed = FrameBytes;
        if (_start == _end)
        {
            _start = _end = 0;
        }
        else if (_start > 0 && (_buffer.Length - _end < _buffer.Length / 4 || _buffer.Length > KeptBufferSize))
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        var hasHalfOfReadAhead = !isSmall && _end - _start >= ReadAheadBufferSize / 2;
        if ((needed > _buffer.Length && hasHalfOfReadAhead) || (needed <= _buffer.Length / 4 && _buffer.Length > KeptBufferSize))
        {
            Resize(Math.Max(ReadAheadBufferSize, needed));
        }
        else if (filled && _buffer.Length >= BufferSize && needed > 2 * _buffer.Length)
        {
            // Each step in between would cost a read and a copy.
            Resize(Math.Min(ReadAheadBufferSize, needed));
        }
        else if (filled || (isSmall && _buffer.Length - _end < _buffer.Length / 4))
        {
            Resize(Math.Max(BufferSize, _buffer.Length * 2));
        }
    }

    private void Resize(int size)
    {
        if (size > Math.Max(BufferSize, _buffer.Length))
        {
            Memory?.ThrowIfExhausted(size - _buffer.Length);
        }

        byte[] other;
        try
        {
            other = BufferPool.Rent(size);
        }
        catch (OutOfMemoryException) when (size < _buffer.Length)
        {
            // The larger buffer still works.
            return;
        }

        _buffer.AsSpan(_start, _end - _start).CopyTo(other);
        _end -= _start;
        _start = 0;
        Memory?.Add(other.Length - _buffer.Length);
        BufferPool.Return(_buffer);
        _buffer = other;
    }
}
