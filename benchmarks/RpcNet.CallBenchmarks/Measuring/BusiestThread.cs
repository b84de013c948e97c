namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>The thread that used the most processor time in a window, on the client's side or the server's.</summary>
/// <param name="Name">The kernel's name for the thread.</param>
/// <param name="ShareOfProcess">The thread's part of its process's time, from 0 to 1.</param>
/// <param name="ShareOfSide">The thread's part of the time of all processes on its side.</param>
internal sealed record BusiestThread(string Name, double ShareOfProcess, double ShareOfSide)
{
    /// <summary>Compares two readings of the same processes. A thread that ended between them counts only toward the total.</summary>
    /// <returns>Null if no thread has used any time.</returns>
    public static BusiestThread? Find(ThreadTimes[] before, ThreadTimes[] after)
    {
        var busiest = (Name: "", Seconds: 0.0, ProcessSeconds: 0.0);
        var sideSeconds = 0.0;
        foreach (var (first, last) in before.Zip(after))
        {
            // An I/O thread and its standby have one name and take turns, so they count as one. So do listeners with similar names.
            var threads = last.Threads
                .GroupBy(static t => t.Value.Name.StartsWith("ngtcp2", StringComparison.Ordinal) ? t.Value.Name : t.Key)
                .Select(g => (g.First().Value.Name, Seconds: g.Sum(t => t.Value.Seconds - first.Threads.GetValueOrDefault(t.Key).Seconds)))
                .ToList();

            // The process's time has steps of 10 ms, so it can be less than the sum.
            var processSeconds = Math.Max(last.ProcessSeconds - first.ProcessSeconds, threads.Sum(static t => t.Seconds));
            sideSeconds += processSeconds;
            foreach (var (name, seconds) in threads)
            {
                if (seconds > busiest.Seconds)
                {
                    busiest = (name, seconds, processSeconds);
                }
            }
        }

        return busiest.Seconds == 0 ? null : new(busiest.Name, busiest.Seconds / busiest.ProcessSeconds, busiest.Seconds / sideSeconds);
    }
}
