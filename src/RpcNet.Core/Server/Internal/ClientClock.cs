using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>
/// Finds the requests that have waited in a socket or a lane, by comparing the client's clock with the server's. The
/// smallest difference so far counts as no delay, as in LEDBAT (RFC 6817).
/// </summary>
/// <remarks>
/// Clocks drift and stop, so a stale request isn't dropped. It only waits for the cancellation that would be right behind it.
/// Calls share this class without a lock; the next request corrects a lost update.
/// </remarks>
internal sealed class ClientClock
{
    /// <summary>Shorter delays are usual on a healthy network.</summary>
    private const int JitterMs = 20;

    /// <summary>Both sides round their clocks to milliseconds.</summary>
    private const int RoundingMs = 2;

    /// <summary>A small delay is learned an eighth at a time, as a round trip is in RFC 6298.</summary>
    private const int Smoothing = 8;

    private readonly StallMonitor _stalls;
    private readonly CatchUp _catchUp;
    private readonly WireClock _wire;
    private readonly bool _isKnown;
    private uint _difference;
    private long _callerLeftAt;

    /// <param name="reading">Null if the client doesn't send its clock. Only stalls of this process are found then.</param>
    public ClientClock(uint? reading, StallMonitor stalls, DispatchQueue queue)
    {
        _stalls = stalls;
        _catchUp = new CatchUp(queue, stalls);
        _wire = new WireClock(stalls);
        _isKnown = reading is not null;
        _difference = _wire.Read(Now) - (reading ?? 0);
    }

    private long Now => _stalls.Time.GetTimestamp();

    private long LongestWait => StallMonitor.LongestCatchUpMs * _stalls.Millisecond;

    /// <summary>Returns how much longer than the fastest one a request has taken, in the units of a timestamp.</summary>
    public long MeasureDelay(uint sent, long arrivedAt)
    {
        var difference = _wire.Read(arrivedAt) - sent;
        var delay = (int)(difference - _difference);
        if (delay < 0)
        {
            _difference = difference;
        }

        return Math.Max(0, delay) * _stalls.Millisecond;
    }

    /// <summary>Called when a call gets a thread. Returns whether it needs <see cref="CatchUpAsync"/>.</summary>
    public bool IsStale(ServerCall call, long now)
    {
        if (!_isKnown)
        {
            _stalls.Watch(now);
        }

        _stalls.NoteRun(call.ArrivedAt, now);
        return now < GetStart(call, now);
    }

    public async Task CatchUpAsync(ServerCall call)
    {
        // A delay that lasts is the clock's or the path's. Small ones are learned slowly, because most don't last.
        var timeout = call.Deadline.On(_stalls.Time) - call.ArrivedAt;
        var isLarge = call.Delay > Math.Min(StallMonitor.CatchUpSpeed * LongestWait, timeout);
        var corrected = _difference + _wire.Read(isLarge ? call.Delay : call.Delay / Smoothing);
        if (_stalls.TryCatchUpAtOnce() is { } caughtUp)
        {
            await caughtUp.WaitAsync(call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else
        {
            while (ShouldHold(call, Now))
            {
                await _catchUp.HoldAsync(call.CancellationToken).ConfigureAwait(false);
                _stalls.NoteRun(call.ArrivedAt, Now);
            }
        }

        if (call.HasCallerLeft)
        {
            _callerLeftAt = Now;
        }
        else
        {
            _difference = corrected;
        }
    }

    private bool ShouldHold(ServerCall call, long now) => !call.HasCallerLeft && now < GetStart(call, now);

    private long GetStart(ServerCall call, long now)
    {
        var deadline = call.Deadline.On(_stalls.Time);
        var expiry = deadline - call.Delay;
        if (now >= expiry && call.Delay > RoundingMs * _stalls.Millisecond)
        {
            // Unless a clock has jumped, the caller has left.
            var since = Math.Max(expiry, call.ArrivedAt);
            return since + Math.Min(LongestWait, expiry > call.ArrivedAt ? call.Delay : (deadline - since) / 2);
        }

        // A timestamp shows a stall only if the request has spent it in the socket, and not in a queue of this process.
        var showsStall = _isKnown && now - call.ArrivedAt < StallMonitor.ShortestStallMs * _stalls.Millisecond;
        var start = showsStall ? _stalls.RecoveredAt : _stalls.UndatedRecoveredAt;
        var queued = call.Delay - call.Transfer;
        if (queued >= JitterMs * _stalls.Millisecond)
        {
            // After one cancellation, more are likely.
            var speed = _callerLeftAt > call.ArrivedAt ? StallMonitor.CatchUpSpeed / 2 : StallMonitor.CatchUpSpeed;
            start = Math.Max(start, call.ArrivedAt - call.Transfer + Math.Min(queued / speed, LongestWait));
        }

        // A caller who still waits keeps at least half of the time that was left.
        return Math.Min(start, call.ArrivedAt + ((expiry - call.ArrivedAt) / 2));
    }
}
