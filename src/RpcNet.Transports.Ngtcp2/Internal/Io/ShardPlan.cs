namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>Decides which thread serves which shard.</summary>
internal static class ShardPlan
{
    /// <summary>Threads whose work differs by less than this factor count as even. A move can reorder packets, so it must pay.</summary>
    public const double Tolerance = 1.25;

    /// <summary>Whether one shard has almost all the work, so that <see cref="Balance"/> would keep all shards on one thread.</summary>
    public static bool FitsOneThread(double[] work) => work.Sum() <= Tolerance * work.DefaultIfEmpty().Max();

    /// <summary>Moves shards from threads with too much work to the thread with the least work, the largest shards first.</summary>
    /// <param name="work">The recent work of each shard.</param>
    /// <param name="threads">The current thread of each shard.</param>
    /// <param name="maxThreads">The number of threads that may be used. Those with a low index are used first.</param>
    /// <returns>The new thread of each shard.</returns>
    public static int[] Balance(double[] work, int[] threads, int maxThreads)
    {
        var loads = new double[maxThreads];
        for (var shard = 0; shard < work.Length; shard++)
        {
            loads[threads[shard]] += work[shard];
        }

        // No plan gets the busiest thread below the average, or below the largest shard.
        var best = Math.Max(loads.Average(), work.DefaultIfEmpty().Max());
        int[] plan = [.. threads];
        foreach (var shard in Enumerable.Range(0, work.Length).Where(s => work[s] > 0).OrderByDescending(s => work[s]))
        {
            var from = plan[shard];
            var to = Array.IndexOf(loads, loads.Min());
            if (loads[from] > Tolerance * Math.Max(best, loads[to] + work[shard]))
            {
                plan[shard] = to;
                loads[from] -= work[shard];
                loads[to] += work[shard];
            }
        }

        return plan;
    }
}
