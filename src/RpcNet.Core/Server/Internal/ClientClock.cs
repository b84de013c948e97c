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
/// <param name="reading">Null if the client doesn't send its clock. Only stalls of this process are found then.</param>
internal sealed class ClientClock(uint? reading, TimeProvider time, CatchUp catchUp)
{
    private const int Share = 8;

    private static readonly long Jitter = 20 * WireClock.Millisecond;
    private static readonly long LongestWait = 250 * WireClock.Millisecond;

    private readonly bool _isKnown = reading is not null;
    private uint _difference = WireClock.Read(time.GetTimestamp()) - (reading ?? 0);
    private long _callerLeftAt;

    /// <summary>Returns how much longer than the fastest one a request has taken, in the units of a timestamp.</summary>
    public long MeasureDelay(uint sent, long arrivedAt)
    {
        var difference = WireClock.Read(arrivedAt) - sent;
        var delay = (int)(difference - _difference);
        if (delay < 0)
        {
            _difference = difference;
        }

        return Math.Max(0, delay) * WireClock.Millisecond;
    }

    /// <summary>Called when a call gets a thread. Returns whether it needs <see cref="CatchUpAsync"/>.</summary>
    public bool IsStale(ServerCall call, long now)
    {
        if (!_isKnown)
        {
            ProcessStalls.Watch(now);
        }

        ProcessStalls.NoteRun(call.ArrivedAt, now);
        return now < GetStart(call, now);
    }

    private long GetStart(ServerCall call, long now)
    {
        var expiry = call.Deadline.On(time) - call.Delay;
        if (now >= expiry && call.Delay > 2 * WireClock.Millisecond)
        {
            // Unless a clock has jumped, the caller has left.
            var since = Math.Max(expiry, call.ArrivedAt);
            return since + Math.Min(LongestWait, expiry > call.ArrivedAt ? call.Delay : (call.Deadline.On(time) - since) / 2);
        }

        // After one cancellation, more are likely.
        var share = _callerLeftAt > call.ArrivedAt ? Share / 2 : Share;
        var queued = call.Delay - call.Transfer;
        var caughtUpAt = queued < Jitter ? 0 : call.ArrivedAt - call.Transfer + Math.Min(queued / share, LongestWait);
        var recoveredAt = _isKnown ? ProcessStalls.RecoveredAt : ProcessStalls.UndatedRecoveredAt;

        // A caller who still waits keeps at least half of the time that was left.
        return Math.Min(Math.Max(recoveredAt, caughtUpAt), call.ArrivedAt + ((expiry - call.ArrivedAt) / 2));
    }

    public async Task CatchUpAsync(ServerCall call)
    {
        // A delay that lasts is the clock's or the path's. Small ones are learned slowly, because most don't last.
        var isLarge = call.Delay > Math.Min(Share * LongestWait, call.Deadline.On(time) - call.ArrivedAt);
        var corrected = _difference + WireClock.Read(isLarge ? call.Delay : call.Delay / Share);
        for (var now = time.GetTimestamp(); !call.HasCallerLeft && now < GetStart(call, now); now = time.GetTimestamp())
        {
            await catchUp.HoldAsync(call.CancellationToken).ConfigureAwait(false);
            ProcessStalls.NoteRun(call.ArrivedAt, time.GetTimestamp());
        }

        if (call.HasCallerLeft)
        {
            _callerLeftAt = time.GetTimestamp();
        }
        else
        {
            _difference = corrected;
        }
    }
}
