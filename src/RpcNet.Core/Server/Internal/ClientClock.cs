using RpcNet.Framing;

namespace RpcNet.Server.Internal;

/// <summary>
/// Finds the requests that have waited in a socket or a lane, by comparing the client's clock with the server's. The
/// smallest difference so far counts as no delay, as in LEDBAT (RFC 6817).
/// </summary>
/// <remarks>
/// Clocks drift and stop, so a stale request isn't dropped. It only waits for the cancellation that would be right behind it.
/// Calls share this class without a lock; the next request corrects a lost update.
/// </remarks>
internal sealed class ClientClock(uint reading, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private readonly long _second = time.TimestampFrequency;
    private readonly long _millisecond = time.TimestampFrequency / 1000;
    private uint _difference = WireClock.Read(time.GetTimestamp()) - reading;

    /// <summary>Returns when a request was sent, on the server's clock.</summary>
    public long ToTimestamp(uint sent, long arrivedAt)
    {
        var difference = WireClock.Read(arrivedAt) - sent;
        var delay = (int)(difference - _difference);
        if (delay < 0)
        {
            _difference = difference;
        }

        return arrivedAt - (Math.Max(0, delay) * _millisecond);
    }

    public Task WaitIfStaleAsync(IncomingCall call, long sentAt, long now)
    {
        var deadline = call.Deadline.On(time);
        var delay = call.ArrivedAt - sentAt;
        var isStale = delay > 2 * _millisecond && (delay >= _second || now + delay >= deadline);
        return isStale && now < deadline && !call.HasCallerLeft ? WaitAsync(call, delay) : Task.CompletedTask;
    }

    private async Task WaitAsync(IncomingCall call, long delay)
    {
        var corrected = _difference + (uint)(delay / _millisecond);
        var wait = call.Deadline.Remaining / 2 is { } half && half < LongestWait ? half : LongestWait;
        await Task.Delay(wait, time, call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.Deadline.HasPassed)
        {
            throw Faults.DeadlineExceeded(call.Method.Descriptor, mayHaveExecuted: false);
        }

        if (!call.HasCallerLeft)
        {
            _difference = corrected;
        }
    }
}
