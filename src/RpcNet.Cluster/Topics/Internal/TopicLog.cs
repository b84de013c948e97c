using System.Buffers;

namespace RpcNet.Cluster.Topics;

/// <summary>
/// The last messages that this member has published on a topic. Each subscribing member has its own position in it, so a slow one
/// holds up nobody and takes no more memory.
/// </summary>
/// <remarks>All members may be called concurrently. Messages are numbered from 1.</remarks>
internal sealed class TopicLog
{
    public const int MaxMessageBytes = 1024 * 1024;
    public const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>What a message takes in a buffer besides its own bytes.</summary>
    public const int OverheadBytes = 64;

    private const int BatchBytes = 64 * 1024;
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly List<(TimeSpan At, byte[] Payload)> _entries = [];
    private readonly Lock _lock = new();
    private TaskCompletionSource? _grown;
    private TimeSpan _lastDroppedAt = TimeSpan.MinValue;
    private int _head;
    private long _first = 1;
    private long _bytes;
    private bool _isComplete;

    public bool IsEmpty => Interlocked.Read(ref _bytes) == 0;

    private long Next => _first + _entries.Count - _head;

    /// <returns>False if the log is complete.</returns>
    public bool TryAdd(TimeSpan now, byte[] payload)
    {
        lock (_lock)
        {
            if (_isComplete)
            {
                return false;
            }

            _entries.Add((now, payload));
            _bytes += payload.Length + OverheadBytes;
            while (_bytes > MaxBytes || now - _entries[_head].At > MaxAge)
            {
                (_lastDroppedAt, _bytes) = (_entries[_head].At, _bytes - _entries[_head].Payload.Length - OverheadBytes);
                _entries[_head++] = default;
                _first++;
            }

            if (_head > _entries.Count / 2)
            {
                _entries.RemoveRange(0, _head);
                _head = 0;
            }

            Wake();
            return true;
        }
    }

    public void Complete()
    {
        lock (_lock)
        {
            _isComplete = true;
            Wake();
        }
    }

    /// <summary>Returns the position of the first message since a time. It's a lost one if such a message has been dropped.</summary>
    public long Find(TimeSpan since)
    {
        lock (_lock)
        {
            return _lastDroppedAt >= since ? _first - 1
                : _entries.FindIndex(_head, e => e.At >= since) is >= 0 and var index ? _first + index - _head
                : Next;
        }
    }

    /// <summary>Writes the frames from a position on, up to a batch, and advances the position.</summary>
    /// <param name="position">The number of the next message.</param>
    /// <param name="now">The log's time; null for frames without an age.</param>
    /// <param name="frames">Gets the frames.</param>
    /// <returns>What to wait for before the next call; null after the last message.</returns>
    public Task? Read(ref long position, TimeSpan? now, ArrayBufferWriter<byte> frames)
    {
        lock (_lock)
        {
            if (position < _first)
            {
                TopicFrame.WriteGap(frames);
                position = _first;
            }

            for (; position < Next && frames.WrittenCount < BatchBytes; position++)
            {
                var (at, payload) = _entries[_head + (int)(position - _first)];
                TopicFrame.Write(frames, position, now - at, payload);
            }

            return position < Next ? Task.CompletedTask
                : _isComplete ? null
                : (_grown ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private void Wake()
    {
        _grown?.SetResult();
        _grown = null;
    }
}
