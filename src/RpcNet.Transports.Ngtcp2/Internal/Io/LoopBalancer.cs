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

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    private Dictionary<Shard, Reading> _readings = [];
    private int _isRunning;

    /// <summary>Starts balancing, unless it's running. Any thread.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            _ = RunAsync();
        }
    }

    // Real threads are watched by the real clock, also when a test controls the loop's.
    private static Task WaitAsync(TimeSpan time) => Task.Delay(time, TimeProvider.System);

    private async Task RunAsync()
    {
        try
        {
            try
            {
                await BalanceWhileBusyAsync().ConfigureAwait(false);
            }
            finally
            {
                _readings.Clear();
                await group.GatherAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is TransportException or OutOfMemoryException or ThreadStartException)
        {
            Ngtcp2Log.ThreadsUnavailable(logger, e.Message);
            await WaitAsync(PauseAfterFailure).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private async Task BalanceWhileBusyAsync()
    {
        ReadWork(group.GetPlacement().Shards);
        for (var quiet = 0; quiet < QuietPeriods; quiet++)
        {
            var began = group.Clock.Read();
            var busyBefore = group.BusyTime;
            await WaitAsync(Nanoseconds.ToTimeSpan(LoopLoad.Period)).ConfigureAwait(false);

            var (shards, threads) = group.GetPlacement();
            var work = ReadWork(shards);
            if (group.BusyTime - busyBefore > LoopLoad.BusyShare * (group.Clock.Read() - began))
            {
                quiet = 0;
                var plan = ShardPlan.Balance(work, threads, group.MaxThreads);
                if (!plan.SequenceEqual(threads))
                {
                    group.Place(shards, plan);
                }
            }
        }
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
