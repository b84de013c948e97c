using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace RpcNet.CallBenchmarks.Systems;

internal enum BareKind
{
    Echo,
    List,
    Generate,
    Page,
    Find,
    Wait,
    Download,
    Cancel,
    Item,
    End,
}

internal readonly record struct BareFrame(BareKind Kind, int Call, long Number, ReadOnlySequence<byte> Bytes);

/// <summary>Frames over one stream. What is written before the pool gets to send shares a write. Thread-safe.</summary>
internal sealed class BareLink(Stream stream)
{
    private const int HeaderBytes = 20;
    private const int BufferBytes = 64 << 10;

    private readonly Lock _gate = new();
    private ArrayBufferWriter<byte> _pending = new();
    private ArrayBufferWriter<byte> _sending = new();
    private TaskCompletionSource? _room;
    private bool _isSending;

    /// <summary>Appends a frame. A writer of many frames awaits the result, so that the buffer stays small.</summary>
    public Task SendAsync(BareKind kind, int call, long number = 0, ReadOnlySpan<byte> bytes = default)
    {
        lock (_gate)
        {
            var frame = _pending.GetSpan(HeaderBytes + bytes.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, bytes.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame[4..], (int)kind);
            BinaryPrimitives.WriteInt32LittleEndian(frame[8..], call);
            BinaryPrimitives.WriteInt64LittleEndian(frame[12..], number);
            bytes.CopyTo(frame[HeaderBytes..]);
            _pending.Advance(HeaderBytes + bytes.Length);
            if (!_isSending)
            {
                _isSending = true;
                ThreadPool.UnsafeQueueUserWorkItem(static link => _ = link.WriteAllAsync(), this, preferLocal: false);
            }

            if (_pending.WrittenCount < BufferBytes)
            {
                return Task.CompletedTask;
            }

            _room ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _room.Task;
        }
    }

    /// <summary>Reads until the stream ends. A frame's bytes are valid until the action returns.</summary>
    public async Task ReadAllAsync(Action<BareFrame> onFrame)
    {
        var reader = PipeReader.Create(stream, new(bufferSize: BufferBytes));
        while (await reader.ReadAsync() is { IsCompleted: false, Buffer: var buffer })
        {
            while (TryRead(ref buffer) is { } frame)
            {
                onFrame(frame);
            }

            reader.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private static BareFrame? TryRead(ref ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        if (!reader.TryReadLittleEndian(out int length) || buffer.Length < HeaderBytes + length)
        {
            return null;
        }

        reader.TryReadLittleEndian(out int kind);
        reader.TryReadLittleEndian(out int call);
        reader.TryReadLittleEndian(out long number);
        var bytes = buffer.Slice(HeaderBytes, length);
        buffer = buffer.Slice(bytes.End);
        return new((BareKind)kind, call, number, bytes);
    }

    private async Task WriteAllAsync()
    {
        while (TakeBatch())
        {
            await stream.WriteAsync(_sending.WrittenMemory);
            _sending.ResetWrittenCount();
        }
    }

    private bool TakeBatch()
    {
        lock (_gate)
        {
            (_pending, _sending) = (_sending, _pending);
            _room?.SetResult();
            _room = null;
            _isSending = _sending.WrittenCount > 0;
            return _isSending;
        }
    }
}
