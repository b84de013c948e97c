namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Tells the I/O threads of a process how many processors the thread pool could use for their calls: those that neither other
/// processes nor the I/O threads need. It measures only while threads ask. Any thread.
/// </summary>
/// <remarks>The pool's own time counts as spare. Otherwise using a processor would be the reason to stop using it.</remarks>
/// <param name="limit">The number of processors that this process may use.</param>
/// <param name="time">The clock.</param>
/// <param name="readUsage">See <see cref="MachineUsage.Read"/>.</param>
internal sealed class SpareProcessors(int limit, TimeProvider time, Func<MachineUsage?> readUsage)
{
    /// <summary>The kernel tells idle time in steps of 10 ms.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private MachineUsage? _usage;
    private long _periodBegan = time.GetTimestamp();
    private int _threads;
    private double _perThread;

    public static SpareProcessors OfProcess { get; } = new(Environment.ProcessorCount, TimeProvider.System, MachineUsage.Read);

    /// <summary>Returns a function that tells one thread its share of the spare processors. Asking counts it as fully busy.</summary>
    public Func<double> CreateReader()
    {
        var askedInPeriod = long.MinValue;
        return () => Ask(ref askedInPeriod);
    }

    private double Ask(ref long askedInPeriod)
    {
        var began = Volatile.Read(ref _periodBegan);
        var now = time.GetTimestamp();
        var elapsed = time.GetElapsedTime(began, now);
        if (elapsed >= Period && Interlocked.CompareExchange(ref _periodBegan, now, began) == began)
        {
            Measure(elapsed);
            began = now;
        }

        if (askedInPeriod != began)
        {
            askedInPeriod = began;
            Interlocked.Increment(ref _threads);
        }

        return _perThread;
    }

    private void Measure(TimeSpan elapsed)
    {
        var threads = Math.Max(1, Interlocked.Exchange(ref _threads, 0));
        var previous = _usage;
        _usage = readUsage();
        double available = limit;
        if (previous is { } before && _usage is { } after)
        {
            var others = after.Processors - ((after.Idle - before.Idle + after.Own - before.Own) / elapsed);

            // DOTNET_PROCESSOR_COUNT can state more processors than the machine has.
            available = Math.Min(limit, Math.Max(limit, after.Processors) - others);
        }

        _perThread = Math.Max(0, available - threads) / threads;
    }
}
