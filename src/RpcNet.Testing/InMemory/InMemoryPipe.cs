using System.Buffers;

namespace RpcNet.Testing.InMemory;

/// <summary>
/// One direction of a connection. It delivers writes at once when nothing delays them, and otherwise in order when they're
/// due. It holds them while the link is cut. The engine's flow control bounds it. Thread-safe.
/// </summary>
internal sealed class InMemoryPipe
{
    private readonly Lock _gate = new();
    private readonly Link _link;
    private readonly TimeProvider _time;

    /// <summary>A message without bytes is the end.</summary>
    private readonly Queue<(long Due, ArraySegment<byte> Bytes)> _underWay = [];
    private readonly Queue<ArraySegment<byte>> _arrived = [];
    private TaskCompletionSource? _reader;
    private ITimer? _timer;
    private IOException? _failure;
    private long _lastDue;
    private int _readOfFirst;
    private int _counted;
    private bool _isWritingClosed;
    private bool _endsWithReset;
    private bool _isReadingClosed;

    public InMemoryPipe(Link link)
    {
        _link = link;
        _time = link.Network.Time;
        link.Add(this);
    }

    public Link Link => _link;

    public bool HasUnreadData => _arrived.Count > 0;

    /// <summary>Whether the reader is there, and nothing is held or delayed.</summary>
    public bool IsClear => !_isReadingClosed && _counted == 0 && !_link.IsCut;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task arrival;
            lock (_gate)
            {
                if (_failure is not null)
                {
                    throw _failure;
                }

                if (_arrived.Count > 0)
                {
                    return Take(buffer.Span);
                }

                // Continuations run inline: the network completes the task on the pool, and counts it until they have run.
                _reader = new TaskCompletionSource();
                arrival = _reader.Task;
            }

            await arrival.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        var copy = new ArraySegment<byte>(ArrayPool<byte>.Shared.Rent(bytes.Length), 0, bytes.Length);
        bytes.CopyTo(copy);
        Send(copy);
    }

    /// <summary>Sends the end after all that was written. Later writes are lost.</summary>
    /// <param name="isReset">Whether the reader gets a failure instead of the end of the stream.</param>
    public void CloseWriting(bool isReset)
    {
        lock (_gate)
        {
            if (!_isWritingClosed)
            {
                _endsWithReset = isReset;
                Send(ArraySegment<byte>.Empty);
                _isWritingClosed = true;
            }
        }
    }

    /// <summary>Discards all that wasn't read, and all that is written later.</summary>
    /// <param name="failure">What reads fail with. Without one, they never complete.</param>
    public void CloseReading(IOException? failure)
    {
        lock (_gate)
        {
            _isReadingClosed = true;
            _failure ??= failure;
            _arrived.Clear();
            _underWay.Clear();
            _timer?.Dispose();
            _link.Remove(this);
            CountInFlight(0);
            WakeReader();
        }
    }

    /// <summary>Sends all held messages, because the link has been restored.</summary>
    public void Retransmit()
    {
        lock (_gate)
        {
            _lastDue = 0;
            for (var i = _underWay.Count; i > 0; i--)
            {
                var (_, bytes) = _underWay.Dequeue();
                _underWay.Enqueue((NextDue(), bytes));
            }

            Deliver();
        }
    }

    private void Send(ArraySegment<byte> bytes)
    {
        lock (_gate)
        {
            if (!_isWritingClosed && !_isReadingClosed)
            {
                _underWay.Enqueue((NextDue(), bytes));
                Deliver();
            }
        }
    }

    private long NextDue()
    {
        var delay = (long)(_link.NextDelay().TotalSeconds * _time.TimestampFrequency);
        _lastDue = Math.Max(_lastDue, _time.GetTimestamp() + delay);
        return _lastDue;
    }

    /// <summary>Hands over what is due, and sets the timer for the rest.</summary>
    private void Deliver()
    {
        lock (_gate)
        {
            if (_link.IsCut)
            {
                CountInFlight(0);
                return;
            }

            var now = _time.GetTimestamp();
            while (_underWay.TryPeek(out var first) && first.Due <= now)
            {
                _arrived.Enqueue(_underWay.Dequeue().Bytes);
                WakeReader();
            }

            CountInFlight(_underWay.Count);
            if (_underWay.TryPeek(out var next))
            {
                var wait = TimeSpan.FromMilliseconds(Math.Ceiling(_time.GetElapsedTime(now, next.Due).TotalMilliseconds));
                _timer ??= _time.CreateTimer(_ => Deliver(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                _timer.Change(wait, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private int Take(Span<byte> target)
    {
        var first = _arrived.Peek();
        if (first.Count == 0)
        {
            return _endsWithReset ? throw new IOException("The peer reset the connection.") : 0;
        }

        var count = Math.Min(target.Length, first.Count - _readOfFirst);
        first.AsSpan(_readOfFirst, count).CopyTo(target);
        _readOfFirst += count;
        if (_readOfFirst == first.Count)
        {
            _readOfFirst = 0;
            ArrayPool<byte>.Shared.Return(_arrived.Dequeue().Array!);
        }

        return count;
    }

    private void WakeReader()
    {
        if (_reader is { } reader)
        {
            _reader = null;
            _link.Network.Resume(reader.SetResult);
        }
    }

    private void CountInFlight(int count)
    {
        _link.Network.MessageSent(count - _counted);
        _counted = count;
    }
}
