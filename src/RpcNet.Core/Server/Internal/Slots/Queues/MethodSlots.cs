namespace RpcNet.Server.Internal;

/// <summary>
/// The stated limit of a method, and its running calls. The method can move to another limit at any time. Calls that
/// have started before then take slots of the new limit too, so a change never lets too many calls run.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class MethodSlots
{
    private readonly Lock _gate = new();
    private volatile Cohort[] _cohorts;
    private volatile Cohort _current;

    /// <summary>The calls of other cohorts that the current queue has been told of.</summary>
    private int _inherited;

    public MethodSlots()
    {
        _current = new Cohort(queue: null);
        _cohorts = [_current];
    }

    /// <summary>The cohort of a call that arrives now.</summary>
    public Cohort Current => _current;

    public int Running => _cohorts.Sum(static cohort => cohort.Running);

    /// <summary>Counts a call that starts (1) or ends (-1).</summary>
    public void AddRunning(Cohort cohort, int calls, TimeProvider time)
    {
        cohort.Add(calls);
        if (cohort != _current)
        {
            lock (_gate)
            {
                Recount(time.GetElapsedTime(0));
            }
        }
    }

    /// <summary>Gives the method another limit, or none. Its waiting calls follow.</summary>
    public void MoveTo(SlotQueue? queue, TimeSpan now)
    {
        lock (_gate)
        {
            var former = _current.Queue;
            if (queue == former)
            {
                return;
            }

            var cohort = Array.Find(_cohorts, c => c.Queue == queue) ?? new Cohort(queue);
            _cohorts = [.. _cohorts.Union([cohort])];

            // The new queue must know of the running calls before a new call can find it.
            var formerlyInherited = _inherited;
            _inherited = CountOutside(cohort);
            AddInherited(queue, _inherited, now);
            Interlocked.Exchange(ref _current, cohort);
            Recount(now);
            if (former is not null)
            {
                lock (former.Gate)
                {
                    former.DismissMoved();
                    former.AddInherited(-formerlyInherited, now);
                }
            }
        }
    }

    private static void AddInherited(SlotQueue? queue, int calls, TimeSpan now)
    {
        if (queue is not null)
        {
            lock (queue.Gate)
            {
                queue.AddInherited(calls, now);
            }
        }
    }

    private int CountOutside(Cohort cohort) => _cohorts.Where(c => c != cohort).Sum(static c => c.Running);

    private void Recount(TimeSpan now)
    {
        var calls = CountOutside(_current);
        AddInherited(_current.Queue, calls - _inherited, now);
        _inherited = calls;
    }

    /// <summary>The method's calls that have started under one limit, or under none.</summary>
    internal sealed class Cohort(SlotQueue? queue)
    {
        private int _running;

        public SlotQueue? Queue => queue;

        public int Running => Volatile.Read(ref _running);

        public void Add(int calls) => Interlocked.Add(ref _running, calls);
    }
}
