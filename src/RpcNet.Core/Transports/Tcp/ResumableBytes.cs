using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using RpcNet.Memory;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// The bytes of a connection, over one carrier after the other. While no carrier works, a read and a write wait. They fail
/// only when the connection can't continue. It owns the carriers, and does what <see cref="Resumption"/> decides. Thread-safe.
/// </summary>
/// <remarks>
/// On each further carrier, both sides first say how many bytes they have received, and then send what the other side is
/// missing. What a dropped carrier still delivers is discarded, so these numbers are exact.
/// </remarks>
/// <param name="first">The first carrier.</param>
/// <param name="memory">Counts the bytes that are kept.</param>
/// <param name="watch">Null if the connection ends with its first carrier. It also does unless it tolerates silence.</param>
/// <param name="redial">Null at a server.</param>
/// <param name="changed">Must lead to <see cref="Check"/>. It's called without a lock.</param>
/// <param name="time">The clock.</param>
[SuppressMessage("Usage", "CA2213", Justification = "The carriers that are read and written are the current one.")]
internal sealed class ResumableBytes(
    SecureCarrier first, MemoryAccount memory, PeerWatch? watch, Redial? redial, Action changed, TimeProvider time) : IAsyncDisposable
{
    /// <summary>One TLS record.</summary>
    private const int ReplayPartBytes = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly ReplayBuffer _replay = new(memory);
    private readonly Resumption _resumption = new(isClient: !first.IsServer, watch?.IdleTimeout ?? default);
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundTasks _tasks = new();
    private readonly Signal _progress = new();

    // A new carrier becomes these in turn: when it's taken, when the peer has said its number, and when the replay is done.
    private SecureCarrier? _current = first;
    private volatile SecureCarrier? _reading = first;
    private SecureCarrier? _writing = first;

    private Exception? _loss;
    private bool _isStopped;
    private long _received;

    /// <summary>The carrier that is being read; null during a break.</summary>
    public Carrier? Carrier => _reading?.Carrier;

    /// <summary>The number of bytes to acknowledge. It stays 0 if the peer expects no acknowledgements.</summary>
    public long Received => watch is null ? 0 : Volatile.Read(ref _received);

    /// <summary>Whether the connection waits for another carrier if this one breaks.</summary>
    public bool CanContinue => watch is { ToleratesSilence: true } && !_isStopped;

    /// <summary>Reads at least one byte. The end of the bytes is a failure too.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        while (true)
        {
            var carrier = _reading ?? await WaitAsync(static s => s._reading).ConfigureAwait(false);
            int count;
            try
            {
                count = await carrier.Stream.ReadAsync(buffer, CancellationToken.None).ConfigureAwait(false);
            }
            catch (Exception e) when (IsLoss(carrier, e))
            {
                Drop(carrier, e);
                continue;
            }

            if (count == 0)
            {
                // With nothing between the two sides, only the end of the peer's process closes a carrier like this.
                var hasPeerEnded = carrier.Route == carrier.RouteOfPeer && !carrier.Carrier.Progress.IsReset;
                Drop(carrier, new EndOfStreamException("the peer closed it without a reason"), isFinal: hasPeerEnded);
            }
            else if (TryCount(carrier, count))
            {
                return count;
            }
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer)
    {
        SecureCarrier? carrier;
        while ((carrier = TryKeep(buffer.Span)) is null)
        {
            await WaitAsync(static s => s._writing).ConfigureAwait(false);
        }

        try
        {
            await carrier.Stream.WriteAsync(buffer, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (CanContinue && IsLoss(carrier, e))
        {
            // The reader drops the carrier, because the peer may have said why it has closed the connection.
            lock (_gate)
            {
                if (_writing == carrier)
                {
                    _writing = null;
                }
            }
        }
    }

    /// <inheritdoc cref="Carrier.EndWritesAsync"/>
    public ValueTask EndWritesAsync() => _current?.Carrier.EndWritesAsync() ?? default;

    /// <inheritdoc cref="ReplayBuffer.Acknowledge"/>
    public void Acknowledge(long position)
    {
        lock (_gate)
        {
            _replay.Acknowledge(position);
        }
    }

    /// <summary>Dials or gives up if that is due. Returns the time until the next check.</summary>
    /// <param name="silence">The time since the peer was heard; null if it doesn't count as silent.</param>
    public TimeSpan Check(TimeSpan? silence)
    {
        lock (_gate)
        {
            if (!CanContinue)
            {
                return TimeSpan.MaxValue;
            }

            _replay.Trim();
            var (step, next) = _resumption.Check(time.GetElapsedTime(0), silence);
            if (step == ResumptionStep.Dial)
            {
                _tasks.Add(BackgroundTasks.RunDetached(DialAsync));
            }
            else if (step == ResumptionStep.GiveUp)
            {
                Stop();
            }

            return next;
        }
    }

    /// <summary>Continues the connection on another carrier, which it owns if it returns true.</summary>
    /// <param name="carrier">The carrier, after the settings.</param>
    /// <param name="receivedByPeer">Null if the peer has yet to say it.</param>
    public bool TryContinue(SecureCarrier carrier, long? receivedByPeer)
    {
        SecureCarrier? old;
        lock (_gate)
        {
            if (!CanContinue)
            {
                return false;
            }

            old = _current;
            Replace(carrier, new IOException("the peer didn't answer"));
            if (receivedByPeer is { } position)
            {
                Resume(carrier, position);
            }

            var received = _received;
            _tasks.Add(BackgroundTasks.RunDetached(() => JoinAsync(carrier, received, receivedByPeer)));
        }

        old?.Reset();
        return true;
    }

    /// <summary>From now on, the present carrier is the last one.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            _progress.Raise();
        }
    }

    /// <summary>Ends the pending read and write, and waits for the work in the background.</summary>
    public async ValueTask DisposeAsync()
    {
        SecureCarrier? last;
        lock (_gate)
        {
            last = _current;
            Replace(carrier: null, new ObjectDisposedException(nameof(ResumableBytes)));
            Stop();
            _replay.Clear();
        }

        last?.Dispose();
        await _stop.CancelAsync().ConfigureAwait(false);
        await _tasks.WhenDoneAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    // A carrier that was dropped under a pending operation can fail in any way.
    private bool IsLoss(SecureCarrier carrier, Exception e) =>
        e is IOException and not TransportException or SocketException or ObjectDisposedException || carrier != _reading;

    private bool TryCount(SecureCarrier carrier, int count)
    {
        lock (_gate)
        {
            if (carrier != _reading)
            {
                return false;
            }

            _received += count;
            return true;
        }
    }

    /// <summary>Returns the carrier on which to send the bytes, or null if there's none.</summary>
    private SecureCarrier? TryKeep(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_writing is not null && watch is not null)
            {
                _replay.Add(bytes);
            }

            return _writing;
        }
    }

    private async Task<SecureCarrier> WaitAsync(Func<ResumableBytes, SecureCarrier?> find)
    {
        while (true)
        {
            Task progress;
            lock (_gate)
            {
                if (find(this) is { } carrier)
                {
                    return carrier;
                }

                if (_isStopped && _reading is null)
                {
                    throw _loss as TransportException ?? new IOException(_loss!.Message, _loss);
                }

                progress = _progress.Next;
            }

            await progress.ConfigureAwait(false);
        }
    }

    /// <summary>Begins a break, unless there is one. Called under the lock.</summary>
    private void Replace(SecureCarrier? carrier, Exception why)
    {
        if (_reading is not null)
        {
            _loss = why;
        }

        _current = carrier;
        _reading = _writing = null;
        _resumption.OnBroken(time.GetElapsedTime(0), _replay.Acknowledged);
    }

    private void Drop(SecureCarrier carrier, Exception why, bool isFinal = false)
    {
        lock (_gate)
        {
            if (carrier != _current)
            {
                return;
            }

            if (isFinal || !CanContinue)
            {
                // The last carrier stays open, so that it's closed in an orderly way.
                Replace(carrier, why);
                Stop();
                return;
            }

            Replace(carrier: null, why);
        }

        carrier.Reset();
        changed();
    }

    private async Task DialAsync()
    {
        var isRefused = await redial!.RunAsync(watch!.Status, TryContinue, _stop.Token).ConfigureAwait(false);
        lock (_gate)
        {
            _resumption.OnDialEnded(isRefused);
        }

        changed();
    }

    private async Task JoinAsync(SecureCarrier carrier, long received, long? receivedByPeer)
    {
        try
        {
            await new Frame(FrameKind.Acknowledge, received).SendAsync(carrier.Stream, _stop.Token).ConfigureAwait(false);
            var position = receivedByPeer
                ?? await Frame.ReceiveAsync(carrier.Stream, FrameKind.Acknowledge, _stop.Token).ConfigureAwait(false);
            Resume(carrier, position);
            changed();
            var part = new byte[ReplayPartBytes];
            while (ReadReplay(carrier, position, part) is var count and > 0)
            {
                await carrier.Stream.WriteAsync(part.AsMemory(0, count), _stop.Token).ConfigureAwait(false);
                position += count;
            }
        }
        catch (Exception e)
        {
            Drop(carrier, e, isFinal: e is TransportException);

            // That ends a pending read, so the connection learns of the failure.
            carrier.Dispose();
        }
    }

    // Both sides read while they replay. Otherwise two long replays would block each other.
    private void Resume(SecureCarrier carrier, long position)
    {
        lock (_gate)
        {
            if (carrier == _current && !_isStopped)
            {
                _replay.Acknowledge(position);
                _resumption.OnResumed();
                _reading = carrier;
                _progress.Raise();
            }
        }
    }

    /// <summary>Returns 0 when the replay is over.</summary>
    private int ReadReplay(SecureCarrier carrier, long position, Span<byte> target)
    {
        lock (_gate)
        {
            if (carrier != _reading)
            {
                return 0;
            }

            if (position == _replay.Sent)
            {
                _writing = carrier;
                _progress.Raise();
            }

            return _replay.Read(position, target);
        }
    }
}
