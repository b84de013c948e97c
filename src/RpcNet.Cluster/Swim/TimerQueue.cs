namespace RpcNet.Cluster.Swim;

/// <summary>What a one-off timer of the state machine is for.</summary>
internal enum TimerKind : byte
{
    ProbeTimeout,
    ProbeEnd,
    HelperTimeout,
    SuspicionCheck,
    SuspicionEnd,
    InquiryTimeout,
    InquiryEnd,
    RecordRequest,
    WatchEnd,
    NoticeEnd,
    ConflictCheck,
    IdClaim,
    EarlySync,
    GossipSettled,
    ReachabilityCheckEnd,
}

/// <summary>What the state machine does periodically, in the order in which due tasks run.</summary>
internal enum PeriodicTask : byte
{
    Probe,
    PushPull,
    Reconnect,
    Seeds,
    Upkeep,
    Gossip,
}

/// <summary>
/// When the state machine has something to do: one-off timers by due time, in the order in which they were added among equals,
/// and the next time of each periodic task. One-off timers aren't cancelled; their owners ignore stale ones.
/// </summary>
internal sealed class TimerQueue
{
    private readonly PriorityQueue<(TimerKind Kind, object? Owner), (TimeSpan Due, long Order)> _queue = new();
    private readonly TimeSpan[] _periodic = new TimeSpan[(int)PeriodicTask.Gossip + 1];
    private long _order;

    /// <summary>The earliest time of a periodic task; null when it has to be found again.</summary>
    private TimeSpan? _nextPeriodic;

    public TimerQueue() => _periodic.AsSpan().Fill(TimeSpan.MaxValue);

    /// <summary>The earliest of all times.</summary>
    public TimeSpan NextDue
    {
        get
        {
            var periodic = _nextPeriodic ??= FindNextPeriodic();
            return _queue.TryPeek(out _, out var priority) && priority.Due < periodic ? priority.Due : periodic;
        }
    }

    /// <summary>The number of one-off timers.</summary>
    public int Count => _queue.Count;

    /// <summary>When a task is due next; <see cref="TimeSpan.MaxValue"/> for never.</summary>
    public TimeSpan this[PeriodicTask task]
    {
        get => _periodic[(int)task];
        set
        {
            _periodic[(int)task] = value;
            _nextPeriodic = null;
        }
    }

    public bool IsDue(PeriodicTask task, TimeSpan now) => now >= _periodic[(int)task];

    /// <summary>Makes a task due one period after it was due last, or after now when that has passed too.</summary>
    public void Repeat(PeriodicTask task, TimeSpan period, TimeSpan now)
    {
        var next = this[task] + period;
        this[task] = next > now ? next : now + period;
    }

    /// <summary>Makes overdue tasks due now, so that those missed during a pause aren't made up for.</summary>
    public void SkipMissed(TimeSpan now)
    {
        foreach (ref var due in _periodic.AsSpan())
        {
            due = due < now ? now : due;
        }

        _nextPeriodic = null;
    }

    public void Add(TimeSpan due, TimerKind kind, object? owner = null) => _queue.Enqueue((kind, owner), (due, _order++));

    public bool TryTake(TimeSpan now, out TimerKind kind, out object? owner)
    {
        if (_queue.TryPeek(out var timer, out var priority) && priority.Due <= now)
        {
            _queue.Dequeue();
            (kind, owner) = timer;
            return true;
        }

        (kind, owner) = (default, null);
        return false;
    }

    public void Clear()
    {
        _queue.Clear();
        _periodic.AsSpan().Fill(TimeSpan.MaxValue);
        _nextPeriodic = null;
    }

    private TimeSpan FindNextPeriodic()
    {
        var next = TimeSpan.MaxValue;
        foreach (var due in _periodic)
        {
            next = due < next ? due : next;
        }

        return next;
    }
}
