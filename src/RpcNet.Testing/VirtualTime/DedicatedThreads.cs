namespace RpcNet.Testing.VirtualTime;

/// <summary>The threads outside the pool that run in a cluster's context. Decides which of them hold the clock.</summary>
/// <remarks>
/// <para>
/// A thread inherits the context from the code that starts it, and may then wait for input as long as its host lives.
/// Such a thread isn't work. Two rules find it:
/// </para>
/// <para>
/// A thread that starts while a host is built, when no service runs yet, never holds the clock. Any other thread holds
/// the clock until the cluster has waited <see cref="LongWait"/> for it with nothing else to do, and afterwards only
/// while it isn't blocked. A short wait, as for a lock, therefore still counts as work.
/// </para>
/// </remarks>
internal sealed class DedicatedThreads
{
    /// <summary>Far longer than a wait for a lock, and short enough to spend once for each node.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(1);

    /// <summary>A longer time between two checks means that the machine didn't run this process.</summary>
    private static readonly TimeSpan MaxStep = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly List<ThreadWork> _inside = [];
    private readonly Dictionary<ThreadWork, TimeSpan> _waited = [];

    /// <summary>Call it after the thread was counted as in flight.</summary>
    public void Add(ThreadWork thread)
    {
        lock (_gate)
        {
            _inside.Add(thread);
        }
    }

    /// <summary>Call it while the thread still counts as in flight.</summary>
    public void Remove(ThreadWork thread)
    {
        lock (_gate)
        {
            _inside.Remove(thread);
        }
    }

    /// <summary>Returns whether all that's in flight are threads that only wait for input.</summary>
    /// <param name="inFlight">The tracker's count, which includes these threads.</param>
    /// <param name="step">The real time that the caller has waited since its last check.</param>
    public bool CheckIdle(ref readonly long inFlight, TimeSpan step)
    {
        lock (_gate)
        {
            // The count is read last, because a thread may queue work just before it blocks.
            var areWaiting = _inside.TrueForAll(static thread => thread.IsInfrastructure || thread.IsBlocked);
            if (!areWaiting || Interlocked.Read(in inFlight) != _inside.Count)
            {
                return false;
            }

            var counted = TimeSpan.FromTicks(Math.Min(step.Ticks, MaxStep.Ticks));
            var isIdle = true;
            foreach (var thread in _inside.Where(static thread => !thread.IsInfrastructure))
            {
                _waited[thread] = _waited.GetValueOrDefault(thread) + counted;
                isIdle &= _waited[thread] >= LongWait;
            }

            return isIdle;
        }
    }

    public List<ThreadWork> List()
    {
        lock (_gate)
        {
            return [.. _inside];
        }
    }
}
