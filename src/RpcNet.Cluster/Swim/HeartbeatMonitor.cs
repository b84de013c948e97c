using RpcNet.Cluster.Phi;

namespace RpcNet.Cluster.Swim;

/// <summary>What arrived from each monitored member, and its <see cref="AccrualEstimator"/>.</summary>
internal sealed class HeartbeatMonitor
{
    private readonly PhiSettings _options;
    private readonly Dictionary<NodeId, Watch> _watches = [];
    private readonly double _thresholdDeviation;
    private readonly HashSet<NodeId> _subjects = [];
    private TimeSpan _interval;

    public HeartbeatMonitor(PhiSettings options)
    {
        _options = options;
        _thresholdDeviation = NormalTail.InversePhi(options.Threshold);
    }

    /// <summary>Sets the monitored members and the interval of their heartbeats. Forgets all others.</summary>
    public void Retain(List<MemberEntry> subjects, TimeSpan interval)
    {
        _interval = interval;
        _subjects.Clear();
        foreach (var subject in subjects)
        {
            _subjects.Add(subject.Id);
        }

        foreach (var id in _watches.Keys)
        {
            if (!_subjects.Contains(id))
            {
                _watches.Remove(id);
            }
        }
    }

    public bool IsMonitored(NodeId id) => _subjects.Contains(id);

    public void Heartbeat(NodeId id, TimeSpan now)
    {
        if (_watches.TryGetValue(id, out var watch))
        {
            watch.Estimator.Heartbeat(now);
            watch.Rearm(now);
            watch.Count(now);
        }
        else
        {
            _watches.Add(id, new Watch(new AccrualEstimator(_options, _interval, now), now));
        }
    }

    public void Hear(NodeId id, TimeSpan now)
    {
        if (_watches.TryGetValue(id, out var watch))
        {
            watch.Estimator.Hear(now);
        }
    }

    public void Forget(NodeId id) => _watches.Remove(id);

    public void Resume(TimeSpan now)
    {
        foreach (var watch in _watches.Values)
        {
            watch.Estimator.Resume(now);
        }
    }

    /// <summary>
    /// The share of the heartbeats sent within the window that arrived, or null when the member hasn't been monitored for that
    /// long. Forgets older heartbeats.
    /// </summary>
    public double? ArrivedShare(NodeId id, TimeSpan now, TimeSpan window) =>
        _watches.TryGetValue(id, out var watch) && now - watch.Estimator.Since >= window
            ? watch.CountSince(now - window) / Math.Floor(window / _interval)
            : null;

    /// <summary>When the last heartbeat came, or null when the member isn't monitored or has sent only one.</summary>
    public TimeSpan? LastHeartbeat(NodeId id) => _watches.TryGetValue(id, out var watch) ? watch.LastArrival : null;

    public double? Phi(NodeId id, TimeSpan now) =>
        _watches.TryGetValue(id, out var watch) ? watch.Estimator.Phi(now) : null;

    /// <summary>
    /// Returns φ when it has passed the threshold. A member that goes on refuting although no heartbeats arrive is reported at
    /// growing intervals, not each time.
    /// </summary>
    public double? TakeVerdict(NodeId id, TimeSpan now)
    {
        if (!_watches.TryGetValue(id, out var watch)
            || now < watch.QuietUntil
            || now < watch.Estimator.Reaches(_thresholdDeviation))
        {
            return null;
        }

        watch.Mute(now);
        return watch.Estimator.Phi(now);
    }

    private sealed class Watch(AccrualEstimator estimator, TimeSpan now)
    {
        private const int MaxArrivals = 1024;

        private static readonly TimeSpan FirstQuiet = TimeSpan.FromSeconds(10);
        private static readonly TimeSpan LongestQuiet = TimeSpan.FromMinutes(5);

        private readonly Queue<TimeSpan> _arrivals = [];
        private TimeSpan _quiet = FirstQuiet;

        public AccrualEstimator Estimator { get; } = estimator;

        public TimeSpan QuietUntil { get; private set; } = now;

        public TimeSpan? LastArrival { get; private set; }

        public void Mute(TimeSpan now)
        {
            QuietUntil = now + _quiet;
            _quiet = _quiet * 2 < LongestQuiet ? _quiet * 2 : LongestQuiet;
        }

        public void Count(TimeSpan now)
        {
            LastArrival = now;
            _arrivals.Enqueue(now);
            if (_arrivals.Count > MaxArrivals)
            {
                _arrivals.Dequeue();
            }
        }

        public int CountSince(TimeSpan start)
        {
            while (_arrivals.TryPeek(out var arrival) && arrival < start)
            {
                _arrivals.Dequeue();
            }

            return _arrivals.Count;
        }

        public void Rearm(TimeSpan now)
        {
            if (now >= QuietUntil)
            {
                _quiet = FirstQuiet;
            }
        }
    }
}
