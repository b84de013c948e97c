using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>Writes the frames of a call stream in batches. Not safe for concurrent use.</summary>
/// <param name="stream">The call's stream.</param>
/// <param name="compression">The connection's compression.</param>
/// <param name="memory">Where unsent frames count; null if they don't.</param>
/// <param name="abortCode">The error code for resetting the stream after a cancelled flush; null for CANCELLED.</param>
internal sealed class StreamFrameWriter(
    ITransportStream stream, PayloadCompression compression, CallMemory? memory, Func<long>? abortCode = null) : IDisposable
{
    // A stream's type, a call's id and a frame's header.
    private const int RoomForHeader = (2 * VarInt.MaxLength) + FrameHeader.Size;
    private const int FlushThreshold = 64 * 1024;
    private const int IdleBytes = 4096;
    private const int KeptBytes = 2 * FlushThreshold;

    private readonly PooledBufferWriter _buffer = new(IdleBytes) { Memory = memory };

    /// <summary>The buffer into which a Stream is read.</summary>
    private long _sourceBytes;

    /// <summary>The bytes that follow the buffer: a large payload, perhaps with its header.</summary>
    private SerializedMessage? _last;

    private bool _hasItems;

    /// <summary>
    /// Says whether the connection has other calls on streams. Small writes then share packets with theirs, as in a lane.
    /// Null if each write leaves at once.
    /// </summary>
    public Func<bool>? HasCompany { get; set; }

    /// <summary>Memory in use.</summary>
    public int BufferBytes => _buffer.Capacity;

    /// <summary>Leaves room in an empty buffer, so that <see cref="AppendLast"/> can send what follows without a copy.</summary>
    public static SerializedMessage BeginMessage(PooledBufferWriter buffer)
    {
        buffer.GetSpan(RoomForHeader);
        buffer.Advance(RoomForHeader);
        return new(buffer, RoomForHeader, FrameFlags.None);
    }

    public void AppendVarInt(long value) => _buffer.Advance(VarInt.Write(_buffer.GetSpan(VarInt.MaxLength), value));

    public void Append(FrameType type, FrameFlags flags, uint argument, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload)
    {
        var header = FrameHeader.Create(type, flags, extension.Length, payload.Length, 0, argument);

        // If memory runs out, no part of the frame stays before the fault.
        header.Write(_buffer.GetSpan(FrameHeader.Size + extension.Length + payload.Length));
        _buffer.Advance(FrameHeader.Size);
        _buffer.Write(extension);
        _buffer.Write(payload);
    }

    /// <summary>Appends the last frame before a flush. It takes the memory of a large message, and copies a small one.</summary>
    public void AppendLast(FrameType type, FrameFlags flags, ReadOnlySpan<byte> extension, in SerializedMessage message)
    {
        if (message.Payload.Length > IdleBytes)
        {
            memory?.ThrowIfExhausted(message.Payload.Length);
        }

        // A second write can cost a packet, which is more than a small copy. One write is enough if the header fits in front.
        var hasRoom = _buffer.Count + FrameHeader.Size + extension.Length <= message.Start;
        if (message.Payload.Length <= (hasRoom ? IdleBytes : FlushThreshold))
        {
            Append(type, flags | message.Flags, 0, extension, message.Payload.Span);
            return;
        }

        var header = _buffer.GetSpan(FrameHeader.Size + extension.Length);
        FrameHeader.Create(type, flags | message.Flags, extension.Length, message.Payload.Length, 0, 0).Write(header);
        var last = message.Detach(memory);
        _buffer.Advance(FrameHeader.Size);
        _buffer.Write(extension);
        if (hasRoom)
        {
            last = last with { Start = last.Start - _buffer.Count };
            _buffer.WrittenSpan.CopyTo(last.Buffer.Written[last.Start..]);
            _buffer.Clear();
        }

        _last = last;
    }

    /// <summary>Serializes a message and appends it as a frame.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: the message exceeds the peer's limit. Nothing was appended.</exception>
    public void AppendMessage<T>(
        FrameType type,
        FrameFlags flags,
        ReadOnlySpan<byte> extension,
        RpcMarshaller<T> marshaller,
        IRpcSerializer serializer,
        in T value,
        MessageLimit limit)
    {
        var start = _buffer.Count;
        var capacity = Math.Max(IdleBytes, _buffer.Capacity);
        try
        {
            _buffer.GetSpan(FrameHeader.Size);
            _buffer.Advance(FrameHeader.Size);
            _buffer.Write(extension);
            var payloadStart = _buffer.Count;
            var written = compression.Write(marshaller, serializer, _buffer, value, limit.Bytes);
            limit.Check(written.Length);
            if (_buffer.Capacity > capacity)
            {
                memory?.ThrowIfExhausted();
            }

            flags |= written.Flags;
            FrameHeader.Create(type, flags, extension.Length, _buffer.Count - payloadStart, 0, 0).Write(_buffer.Written[start..]);
        }
        catch
        {
            _buffer.Truncate(start);
            if (start == 0)
            {
                _buffer.Reset(IdleBytes);
            }

            throw;
        }
    }

    /// <summary>Sends the appended frames. If it's cancelled, it resets the stream.</summary>
    public async ValueTask FlushAsync(bool endStream, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await WriteAsync(_buffer.WrittenMemory, endStream && _last is null, cancellationToken).ConfigureAwait(false);
        _buffer.Reset(_hasItems && !endStream ? KeptBytes : 0);
        if (_last is { } last)
        {
            await WriteAsync(last.Payload, endStream, cancellationToken).ConfigureAwait(false);
            _last = null;
            last.Buffer.Dispose();
        }
    }

    /// <summary>
    /// Writes a stream of messages. Flushes when the source has no message ready or the batch is large enough, so a slow peer slows the
    /// source.
    /// </summary>
    /// <param name="abandonSource">
    /// Whether to return immediately after cancellation, even if the source ignores it. Then its enumerator is disposed later.
    /// </param>
    /// <param name="beforeFirstItem">Can append other frames, and returns the item's extension.</param>
    public async Task WriteItemsAsync<T>(
        IAsyncEnumerable<T> items,
        RpcMarshaller<T> marshaller,
        IRpcSerializer serializer,
        MessageLimit limit,
        bool abandonSource,
        CancellationToken cancellationToken,
        Func<T, byte[]>? beforeFirstItem = null)
    {
        var enumerator = items.GetAsyncEnumerator(cancellationToken);
        Task<bool>? moving = null;
        try
        {
            while (true)
            {
                var next = enumerator.MoveNextAsync();
                bool more;
                if (next.IsCompleted)
                {
                    more = await next.ConfigureAwait(false);
                }
                else
                {
                    moving = next.AsTask();
                    if (_buffer.Count > 0)
                    {
                        await FlushAsync(endStream: false, cancellationToken).ConfigureAwait(false);
                    }

                    // Before the first item, the source may be sending its metadata from this buffer.
                    if (_hasItems)
                    {
                        _buffer.Reset(keep: 0);
                    }

                    more = await (abandonSource ? moving.WaitAsync(cancellationToken) : moving).ConfigureAwait(false);
                    moving = null;
                }

                if (!more)
                {
                    return;
                }

                var item = enumerator.Current;
                byte[]? extension = null;
                if (!_hasItems)
                {
                    _hasItems = true;
                    extension = beforeFirstItem?.Invoke(item);
                }

                var before = _buffer.Count;
                var isStream = typeof(T) == typeof(RpcStreamChunk);
                AppendItem(marshaller, serializer, item, extension, limit);
                if (isStream)
                {
                    memory?.Set(ref _sourceBytes, ChunkSource.ChunkBytes);
                }

                if (_buffer.Count >= FlushThreshold)
                {
                    // The source keeps the item alive until the next one is requested.
                    var itemBytes = isStream ? 0 : _buffer.Count - before;
                    memory?.Add(itemBytes);
                    await FlushAsync(endStream: false, cancellationToken).ConfigureAwait(false);
                    memory?.Add(-itemBytes);
                }
            }
        }
        finally
        {
            memory?.Set(ref _sourceBytes, 0);

            // An enumerator must not be disposed while MoveNextAsync is running.
            if (moving is null || moving.IsCompleted)
            {
                await enumerator.DisposeAsync().ConfigureAwait(false);
            }
            else if (abandonSource)
            {
                _ = DisposeLaterAsync(enumerator, moving);
            }
            else
            {
                await DisposeLaterAsync(enumerator, moving).ConfigureAwait(false);
            }
        }
    }

    public void Dispose()
    {
        _buffer.Dispose();
        _last?.Buffer.Dispose();
    }

    /// <summary>A chunk of a Stream becomes as many items as the peer's limit requires.</summary>
    private void AppendItem<T>(RpcMarshaller<T> marshaller, IRpcSerializer serializer, in T item, byte[]? extension, MessageLimit limit)
    {
        var room = limit.Bytes - ChunkMarshaller.MaxHeaderBytes;
        if (typeof(T).IsValueType || item is not RpcStreamChunk { Bytes: var bytes } || bytes.Length <= room || room <= 0)
        {
            AppendMessage(FrameType.Item, FrameFlags.None, extension, marshaller, serializer, item, limit);
            return;
        }

        for (var start = 0; start < bytes.Length; start += room)
        {
            var part = new RpcStreamChunk(bytes.Slice(start, Math.Min(room, bytes.Length - start)));
            AppendMessage(FrameType.Item, FrameFlags.None, [], RpcByteStreams.Marshaller, serializer, part, limit);
        }
    }

    private static async Task DisposeLaterAsync<T>(IAsyncEnumerator<T> enumerator, Task moving)
    {
        await moving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await enumerator.DisposeAsync().ConfigureAwait(false);
    }

    private ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, bool endStream, CancellationToken cancellationToken)
    {
        if (HasCompany is not null && stream is IPacketSharingStream sharing)
        {
            sharing.SharesPackets = bytes.Length <= IdleBytes && HasCompany();
        }

        var write = stream.WriteAsync(bytes, endStream, CancellationToken.None);
        return write.IsCompletedSuccessfully ? write : AwaitWriteAsync(write, cancellationToken);
    }

    private async ValueTask AwaitWriteAsync(ValueTask write, CancellationToken cancellationToken)
    {
        var registration = cancellationToken.UnsafeRegister(static state => ((StreamFrameWriter)state!).Abort(), this);
        await using (registration.ConfigureAwait(false))
        {
            try
            {
                await write.ConfigureAwait(false);
            }
            catch (TransportException) when (cancellationToken.IsCancellationRequested)
            {
                throw new OperationCanceledException(cancellationToken);
            }
        }
    }

    private void Abort() => stream.AbortWrite(abortCode?.Invoke() ?? RpcErrorCode.Cancelled);
}
