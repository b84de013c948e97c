using System.Runtime.CompilerServices;
using RpcNet.Cluster.Registry;
using RpcNet.Balancing;
using RpcNet.Server;

namespace RpcNet.Cluster;

/// <summary>
/// Reports the number of calls in progress to every process that calls this worker, through the built-in service rpcnet.Load. All watchers
/// share one timer, which runs only while anyone watches.
/// </summary>
/// <remarks>
/// All members may be called concurrently. Register the reporter with <see cref="AddTo"/> before you create the server, then call
/// <see cref="Attach(RpcServer)"/>. Until then it reports no calls.
/// </remarks>
internal sealed class WorkerLoadReporter : ILoadService, IDisposable
{
    /// <summary>The most watchers at a time. Further registries go by their own calls.</summary>
    private const int MaxWatchers = 256;

    /// <summary>
    /// A report is sent after this time even when nothing has changed, because watchers go by the mean of the last reports. Then the time doubles.
    /// </summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(16);

    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private Func<(int InFlight, int Connections)> _measure = static () => (0, 0);
    private CancellationTokenRegistration _drain;
    private Link _latest;
    private long _publishedAt;
    private TimeSpan _pause;
    private long _sequence;
    private WorkerPhase _phase;
    private double _capacity;
    private int _watchers;
    private bool _ended;

    /// <summary>Creates the reporter.</summary>
    public WorkerLoadReporter(TimeProvider? timeProvider = null)
    {
        _time = timeProvider ?? TimeProvider.System;
        _timer = _time.CreateTimer(static reporter => ((WorkerLoadReporter)reporter!).OnTick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _latest = new Link(new LoadReport());
    }

    /// <summary>
    /// Whether the worker takes calls. A change is reported immediately. The initial value is <see cref="WorkerPhase.Ready"/>.
    /// </summary>
    public WorkerPhase Phase
    {
        get
        {
            lock (_gate)
            {
                return _phase;
            }
        }

        set
        {
            lock (_gate)
            {
                if (_phase != value && !_ended)
                {
                    _phase = value;
                    Publish();
                }
            }
        }
    }

    /// <summary>
    /// This worker's capacity relative to others, for strategies that use it. A change is reported immediately.
    /// </summary>
    /// <value>0 … 1,000,000; default 0, which uses the tag "capacity".</value>
    public double Capacity
    {
        get
        {
            lock (_gate)
            {
                return _capacity;
            }
        }

        set
        {
            if (!(value is >= 0 and <= 1_000_000))
            {
                throw new ArgumentOutOfRangeException(nameof(value), value, "The capacity must be from 0 to 1,000,000.");
            }

            lock (_gate)
            {
                if (_capacity != value && !_ended)
                {
                    _capacity = value;
                    Publish();
                }
            }
        }
    }

    /// <summary>How often the load is measured while anyone watches. A change is reported then.</summary>
    internal TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The number of watchers.</summary>
    public int Watchers
    {
        get
        {
            lock (_gate)
            {
                return _watchers;
            }
        }
    }

    /// <summary>Adds the service rpcnet.Load.</summary>
    /// <exception cref="InvalidOperationException">The map already contains the service.</exception>
    public void AddTo(RpcServiceMap services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddService<ILoadService>(this);
    }

    /// <summary>
    /// Reports the calls of <paramref name="server"/>, and reports that the worker is draining as soon as the server drains.
    /// </summary>
    public void Attach(RpcServer server)
    {
        ArgumentNullException.ThrowIfNull(server);
        Attach(() => (server.CallsInFlight, server.Connections));
        _drain = server.DrainStarted.UnsafeRegister(static reporter => ((WorkerLoadReporter)reporter!).End(), this);
    }

    /// <summary>Ends the watchers' streams.</summary>
    public void Dispose()
    {
        _drain.Dispose();
        End();
        _timer.Dispose();
    }

    async IAsyncEnumerable<LoadReport> ILoadService.WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var link = Enter();
        try
        {
            while (true)
            {
                yield return link.Report;
                if (link.IsLast)
                {
                    yield break;
                }

                await link.Next.WaitAsync(cancellationToken).ConfigureAwait(false);
                lock (_gate)
                {
                    link = _latest;
                }
            }
        }
        finally
        {
            Leave();
        }
    }

    internal void Attach(Func<(int InFlight, int Connections)> measure)
    {
        lock (_gate)
        {
            _measure = measure;
        }
    }

    private Link Enter()
    {
        lock (_gate)
        {
            if (_watchers >= MaxWatchers)
            {
                throw new RpcFaultException(
                    RpcStatusCode.ResourceExhausted,
                    $"{_watchers} processes already watch the load, which is the limit.") { MayHaveExecuted = false };
            }

            if (_watchers++ == 0 && !_ended)
            {
                Publish();
                _timer.Change(Interval, Interval);
            }

            return _latest;
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            if (--_watchers == 0 && !_ended)
            {
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void OnTick()
    {
        lock (_gate)
        {
            if (_watchers == 0 || _ended)
            {
                return;
            }

            var (inFlight, connections) = _measure();
            var last = _latest.Report;
            if (inFlight != last.InFlight || connections != last.Connections)
            {
                Publish();
            }
            else if (_time.GetElapsedTime(_publishedAt) >= _pause)
            {
                var next = BackOff.Doubled(_pause, times: 1, LongestPause);
                Publish();
                _pause = next;
            }
        }
    }

    /// <summary>Publishes a new report. The caller holds the lock.</summary>
    private void Publish()
    {
        var (inFlight, connections) = _measure();
        var previous = _latest;
        _publishedAt = _time.GetTimestamp();
        _pause = FirstPause;
        _latest = new Link(new LoadReport
        {
            Sequence = ++_sequence,
            InFlight = inFlight,
            Connections = connections,
            Capacity = _capacity,
            Phase = _phase,
        })
        {
            IsLast = _ended,
        };
        previous.SetNext();
    }

    private void End()
    {
        lock (_gate)
        {
            if (!_ended)
            {
                _ended = true;
                _phase = WorkerPhase.Draining;
                Publish();
            }
        }
    }

    /// <summary>A report with a task that signals the next one. All watchers share it. A slow watcher skips reports.</summary>
    private sealed class Link(LoadReport report)
    {
        private readonly TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public LoadReport Report { get; } = report;

        public Task Next => _next.Task;

        public bool IsLast { get; init; }

        public void SetNext() => _next.TrySetResult();
    }
}
