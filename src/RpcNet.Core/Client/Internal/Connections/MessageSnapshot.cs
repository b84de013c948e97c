using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.Client.Internal;

/// <summary>A <see cref="MessageSnapshot{T}"/> of any type.</summary>
internal abstract class MessageSnapshot
{
    /// <summary>The length of the serialized message; 0 until it's serialized.</summary>
    public abstract int Bytes { get; }

    /// <summary>Keeps lent bytes out of the pool until a write has ended, which can be after the call.</summary>
    public abstract void KeepUntil(Task write);
}

/// <summary>
/// A message as it was at one moment. It's serialized once, because its owner can change it, and an iterator may give its items only once.
/// </summary>
/// <remarks>The attempts of a call may use it concurrently. <see cref="Take"/> and <see cref="Clear"/> need exclusive access.</remarks>
/// <param name="isReused">Whether it keeps the bytes in pooled memory. Nothing may use them after <see cref="Clear"/>.</param>
internal sealed class MessageSnapshot<T>(bool isReused = false) : MessageSnapshot
{
    /// <summary>The first size of a <see cref="PooledBufferWriter"/>, so that small calls don't visit the pool.</summary>
    private const int KeptBytes = 1024;

    private PooledBufferWriter? _pooled = isReused ? new() : null;
    private Task _writes = Task.CompletedTask;
    private RpcMarshaller<T> _marshaller = null!;
    private T _original = default!;
    private volatile IRpcSerializer? _serializer;
    private ReadOnlyMemory<byte> _payload;
    private RequestLimit? _limit;
    private int _maxBytes;
    private int _length;
    private FrameFlags _flags;
    private ExceptionDispatchInfo? _failure;
    private StrongBox<T>? _copy;

    public override int Bytes => _payload.Length;

    public bool IsWritten => _failure is null;

    /// <summary>The iterators that gave it items; null unless filters need to know.</summary>
    public HashSet<IEnumerable>? Iterators { get; private set; }

    /// <summary>Null until the message is serialized.</summary>
    public IRpcSerializer? Serializer => _serializer;

    /// <summary>The message as an object that its owner doesn't have; always the same one. The original if there are no readable bytes.</summary>
    public T Copy => _serializer is null ? _original : LazyInitializer.EnsureInitialized(ref _copy, () => new(ReadCopy())).Value!;

    /// <summary>Serializes a message. If that isn't possible, <see cref="TryAppend"/> throws the reason.</summary>
    /// <param name="limit">Where writing stops; null for a message that isn't sent.</param>
    public MessageSnapshot<T> Take(RpcMarshaller<T> marshaller, IRpcSerializer serializer, T message, RequestLimit? limit = null)
    {
        _limit = limit;
        _maxBytes = limit?.Bytes ?? int.MaxValue;
        _marshaller = marshaller;
        _original = message;
        Iterators = _pooled is null ? IteratorItems.Written : null;
        Serialize(serializer);
        return this;
    }

    /// <summary>Whether both messages could be serialized, and the other one is longer.</summary>
    public bool IsShorterThan(MessageSnapshot<T> other) => _failure is null && other._failure is null && _length < other._length;

    public bool HasBytesOf(MessageSnapshot<T> other) => _failure is null && other._payload.Span.SequenceEqual(_payload.Span);

    /// <summary>Appends the bytes for a connection. Returns false if it needs another form, which must come from <see cref="Copy"/>.</summary>
    /// <param name="written">As for <see cref="PayloadCompression.Write"/>.</param>
    /// <exception cref="RpcSerializationException">The message can't be serialized.</exception>
    public bool TryAppend(
        RpcMarshaller<T> marshaller,
        IRpcSerializer serializer,
        PayloadCompression compression,
        PooledBufferWriter buffer,
        int maxBytes,
        out (int Length, FrameFlags Flags) written)
    {
        _limit?.Note(maxBytes);
        if (_length > _maxBytes && maxBytes <= _maxBytes)
        {
            written = (_length, FrameFlags.None);
            return true;
        }

        _failure?.Throw();
        if (marshaller != _marshaller || serializer != _serializer)
        {
            written = default;
            return false;
        }

        written = (_length, _length > maxBytes ? FrameFlags.None : compression.Append(_payload, _length, _flags, buffer));
        return true;
    }

    /// <summary>Returns the bytes without a copy; null if the connection needs another form. <see cref="KeepUntil"/> must follow.</summary>
    public SerializedMessage? TryLend(RpcMarshaller<T> marshaller, IRpcSerializer serializer, PayloadCompression compression, int maxBytes)
    {
        _limit?.Note(maxBytes);
        var hasForm = serializer == _serializer && marshaller == _marshaller && compression.LeavesUnchanged(_flags);
        if (!hasForm || _payload.IsEmpty || _length > maxBytes)
        {
            return null;
        }

        return new SerializedMessage(PooledBufferWriter.Borrow(_payload), Start: 0, _flags);
    }

    public override void KeepUntil(Task write)
    {
        lock (this)
        {
            _writes = _writes.IsCompleted ? write : WaitForBothAsync(_writes, write);
        }

        // Each attempt reports the failure of its own write.
        static async Task WaitForBothAsync(Task first, Task second)
        {
            await Task.WhenAll(first, second).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Lets go of the message, so that the object can take another one.</summary>
    public void Clear()
    {
        if (_pooled is not null && !_writes.IsCompleted)
        {
            _pooled = new();
        }

        _writes = Task.CompletedTask;
        _pooled?.Reset(KeptBytes);
        _marshaller = null!;
        _original = default!;
        _serializer = null;
        _payload = default;
        _length = 0;
        _failure = null;
        _copy = null;
    }

    private void Serialize(IRpcSerializer serializer)
    {
        var buffer = _pooled ?? Scratch.Rent();
        try
        {
            (_length, _flags) = PayloadCompression.WithoutNames.Write(_marshaller, serializer, buffer, _original, _maxBytes);
            if (_length > _maxBytes)
            {
                // For a server with a higher limit. Writing the message again could give other bytes.
                _failure = ExceptionDispatchInfo.Capture(new RpcFaultException(
                    RpcStatusCode.ResourceExhausted,
                    $"The message has more than the {_maxBytes} bytes that servers accepted when the call started. "
                    + "This server accepts more, so call again."));
            }

            _payload = _pooled is null ? buffer.WrittenSpan.ToArray() : buffer.WrittenMemory;
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
        }
        finally
        {
            if (_pooled is null)
            {
                Scratch.Return(buffer);
            }
        }

        _serializer = serializer;
    }

    private T ReadCopy()
    {
        if (_failure is not null)
        {
            return _original;
        }

        try
        {
            var unlimited = new MessageLimit(int.MaxValue, OfServer: false);
            return PayloadCompression.WithoutNames.Read(_marshaller, _serializer!, _payload, _flags, unlimited.Bytes, unlimited);
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            return _original;
        }
    }
}
