using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A model of one queue in front of all slots. It shares no code with RpcNet. Times are milliseconds.</summary>
/// <remarks>
/// A free slot takes the oldest call that may run there and has enough time left. The job holds the slot for its length
/// and one round trip, or until its caller gives up. The queue doesn't know a job's length in advance.
/// </remarks>
/// <param name="options">The workers and their slots.</param>
/// <param name="mayRun">Whether a call's route leads to a worker at a time.</param>
internal sealed class IdealQueue(FarmOptions options, Func<Arrival, int, double, bool> mayRun)
{
    /// <summary>When the first process is paused.</summary>
    public Absence Pause { get; init; }

    /// <summary>The jobs whose handlers wait for input from the paused process, and keep their slots meanwhile.</summary>
    public HashSet<Job> Starved { get; init; } = [];

    /// <summary>When the first worker takes no calls.</summary>
    public Absence Downtime { get; init; }

    /// <summary>Whether the downtime ends the worker's running jobs.</summary>
    public bool IsKilled { get; init; }

    /// <summary>Returns the time in the system of each answered call.</summary>
    /// <param name="calls">The calls, oldest first.</param>
    /// <param name="expectedLength">The queue skips calls that have no time for a job of this length.</param>
    public Dictionary<Arrival, double> Serve(List<Arrival> calls, int expectedLength)
    {
        Dictionary<Arrival, double> answered = [];
        var freeAt = new double[options.TotalSlots];
        var pending = calls.ConvertAll(static call => (Call: call, ReadyAt: call.At));
        SortedSet<double> events = [.. calls.Select(static c => c.At), Pause.Until, Downtime.From, Downtime.Until];
        while (events.Count > 0)
        {
            var now = events.Min;
            events.Remove(now);
            pending.RemoveAll(p => DeadlineOf(p.Call) - now < expectedLength + options.RoundTrip);
            foreach (var slot in Enumerable.Range(0, freeAt.Length).Where(s => freeAt[s] <= now))
            {
                var worker = slot % options.Workers;
                var oldest = pending.FindIndex(p => p.ReadyAt <= now && CanStart(p.Call, worker, now));
                if (oldest >= 0)
                {
                    freeAt[slot] = Run(oldest, worker, now);
                    events.Add(freeAt[slot]);
                }
            }
        }

        return answered;

        // Returns when the slot is free again.
        double Run(int index, int worker, double now)
        {
            var call = pending[index].Call;
            pending.RemoveAt(index);
            var begin = Starved.Contains(call.Job) ? Math.Max(now, Pause.Until) : now;
            var end = begin + call.Job.Milliseconds + options.RoundTrip;
            var release = Math.Min(end, DeadlineOf(call));
            var meetsDowntime = now < Downtime.From && Downtime.From < release;
            if (IsKilled && worker == 0 && meetsDowntime)
            {
                if (call.Job.IsIdempotent)
                {
                    pending.Insert(index, (call, Downtime.From));
                }

                return Downtime.From;
            }

            var received = PauseOf(call).Postpone(end);
            if (received <= DeadlineOf(call))
            {
                answered.Add(call, received - call.At);
            }

            return release;
        }
    }

    private bool CanStart(Arrival call, int worker, double now)
    {
        var isDown = worker == 0 && Downtime.Contains(now);
        return !isDown && !PauseOf(call).Contains(now) && mayRun(call, worker, now);
    }

    private Absence PauseOf(Arrival call) => call.Process == 0 ? Pause : default;

    private double DeadlineOf(Arrival call) => PauseOf(call).Postpone(call.At) + call.Patience;
}
