namespace RpcNet.Diagnostics;

/// <summary>Limits how often a message is logged, so that neither a malicious peer nor a lasting failure fills the log. Thread-safe.</summary>
internal sealed class LogLimiter(TimeProvider time, TimeSpan interval)
{
    private readonly long _interval = (long)(interval.TotalSeconds * time.TimestampFrequency);
    private readonly HashSet<string> _reasons = new(StringComparer.Ordinal);
    private long _next = long.MinValue;
    private long _suppressed;

    /// <summary>Creates the limiter of a message that overload can cause for each call: four a minute.</summary>
    public static LogLimiter ForCalls(TimeProvider time) => new(time, TimeSpan.FromSeconds(15));

    /// <summary>Writes one message in each interval, with the number of those that were suppressed before it.</summary>
    public void Log(Action<long> write)
    {
        if (ShouldLog(out var suppressed))
        {
            write(suppressed);
        }
    }

    /// <summary>Returns whether to log a message now: one in each interval.</summary>
    /// <param name="suppressed">The number of messages that were suppressed since the last one.</param>
    public bool ShouldLog(out long suppressed)
    {
        if (!TryBeginInterval())
        {
            Interlocked.Increment(ref _suppressed);
            suppressed = 0;
            return false;
        }

        suppressed = Interlocked.Exchange(ref _suppressed, 0);
        return true;
    }

    /// <summary>Returns whether to log a failure with this reason now: one for each reason in an interval.</summary>
    public bool ShouldLog(string reason)
    {
        lock (_reasons)
        {
            if (TryBeginInterval())
            {
                _reasons.Clear();
            }

            return _reasons.Add(reason);
        }
    }

    /// <summary>Logs the next message in any case. Call it after a success.</summary>
    public void Reset()
    {
        lock (_reasons)
        {
            _reasons.Clear();
        }

        Volatile.Write(ref _next, long.MinValue);
    }

    private bool TryBeginInterval()
    {
        var now = time.GetTimestamp();
        var next = Volatile.Read(ref _next);
        return now >= next && Interlocked.CompareExchange(ref _next, now + _interval, next) == next;
    }
}
