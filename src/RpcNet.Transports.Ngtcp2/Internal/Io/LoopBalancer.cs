using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Makes the number of a group's threads follow its load. It starts when the first loop is crowded, and then keeps the work even
/// over up to one thread for each processor. Once one thread is enough again, it gathers the connections there and ends.
/// </summary>
internal sealed class LoopBalancer(LoopGroup group, ILogger logger)
{
    // 5 s, so that threads don't come and go with each burst.
    private const int QuietPeriods = 20;

    // A period counts for this much of a shard's work, and the earlier periods for the rest.
    private const double PeriodWeight = 0.25;

    // Far more than the load needs, so that a rising load finds its threads. But a light load doesn't get a large machine's hundreds.
    private const int ThreadsPerBusyProcessor = 16;

    private Dictionary<Shard, Reading> _readings = [];
    private int _maxThreads;
    private bool _isRunning;

    /// <summary>Starts balancing, unless it's running. Any thread.</summary>
    public void Start()
    {
        if (!Interlocked.Exchange(ref _isRunning, true))
        {
            _ = RunAsync();
        }
    }

    private async Task RunAsync()
    {
        _maxThreads = group.MaxThreads;
        var quietPeriods = 0;
        try
        {
            ReadWork(group.GetPlacement().Shards);
            while (quietPeriods < QuietPeriods)
            {
                var wasBusy = await BalancePeriodAsync().ConfigureAwait(false);
                quietPeriods = wasBusy ? 0 : quietPeriods + 1;
            }

            await group.GatherAsync().ConfigureAwait(false);
        }
        finally
        {
            _readings.Clear();
            Volatile.Write(ref _isRunning, false);
        }
    }

    /// <summary>Measures one period and evens out its work. Returns false if one thread would have been enough.</summary>
    private async Task<bool> BalancePeriodAsync()
    {
        var began = group.Clock.Read();
        var busyBefore = group.BusyTime;

        // Real threads are watched by the real clock, also when a test controls the loop's.
        await Task.Delay(Nanoseconds.ToTimeSpan(LoopLoad.Period), TimeProvider.System).ConfigureAwait(false);
        var busyProcessors = (group.BusyTime - busyBefore) / (group.Clock.Read() - began);
        var (shards, threads) = group.GetPlacement();
        var work = ReadWork(shards);
        if (busyProcessors <= LoopLoad.BusyShare || ShardPlan.FitsOneThread(work))
        {
            return false;
        }

        var wanted = Math.Min(_maxThreads, ThreadsPerBusyProcessor * (int)Math.Ceiling(busyProcessors));
        var plan = ShardPlan.Balance(work, threads, Math.Max(group.Count, wanted));
        try
        {
            if (!plan.SequenceEqual(threads))
            {
                group.Place(shards, plan);
            }
        }
        catch (Exception e) when (e is TransportException or OutOfMemoryException or ThreadStartException)
        {
            // The application needs the process's last threads and descriptors more.
            _maxThreads = Math.Max(1, group.Count / 2);
            Ngtcp2Log.ThreadsUnavailable(logger, _maxThreads, e.Message);
            await group.GatherAsync().ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Returns the recent packets of each shard in a period.</summary>
    private double[] ReadWork(Shard[] shards)
    {
        var readings = new Dictionary<Shard, Reading>(shards.Length);
        var work = new double[shards.Length];
        foreach (var (index, shard) in shards.Index())
        {
            var packets = shard.Packets;
            if (_readings.TryGetValue(shard, out var last))
            {
                work[index] = double.Lerp(last.Work, packets - last.Packets, PeriodWeight);
            }

            readings[shard] = new Reading(packets, work[index]);
        }

        _readings = readings;
        return work;
    }

    private readonly record struct Reading(long Packets, double Work);
}
