using RpcNet.Balancing;
using RpcNet.Cluster.Registry;
using RpcNet.Resolvers;

namespace RpcNet.Cluster;

public sealed partial class WorkerRegistry
{
    private static readonly TimeSpan LoadTick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinWatchPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxWatchPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RefusedWatchPause = TimeSpan.FromSeconds(30);

    private readonly ulong _watchKey;
    private readonly ITimer _loadTimer;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _watchGate = new();
    private readonly Dictionary<Worker, (CancellationTokenSource Stop, Task Watching)> _watches = [];
    private volatile bool _isInUse;

    /// <summary>
    /// The most workers that report their load to this process. In a larger cluster, each process watches a different subset, so no worker
    /// has to report to everyone.
    /// </summary>
    internal int MaxWatches { get; set; } = 256;

    /// <summary>
    /// Starts to connect to workers and to watch their load. Most members of a cluster never call a worker, so the registry waits until the
    /// process selects one or reads a load.
    /// </summary>
    internal void StartWatchingLoad()
    {
        if (!_isInUse)
        {
            _isInUse = true;
            _loadTimer.Change(LoadTick, LoadTick);
            UpdateWatches();
        }
    }

    /// <summary>Also watches the load of members that aren't workers. A selector for each client of a director would let them fill the table.</summary>
    internal void StartWatchingAllMembers()
    {
        if (!_selectors.ContainsKey(TagExpression.Any.ToString()))
        {
            AddSelector(TagExpression.Any);
            UpdateWatches();
        }
    }

    /// <summary>Applies a load report, unless it's older than the last one.</summary>
    internal void ApplyLoad(Worker worker, LoadReport report)
    {
        if (worker.Report?.Sequence >= report.Sequence)
        {
            return;
        }

        worker.Report = report;
        Endpoints.ApplyReport(worker, report.ToServerLoad());
    }

    private void OnLoadTick()
    {
        foreach (var worker in _members.Endpoints.Cast<Worker>())
        {
            if (worker.TakeLostLeases() is var lost and > 0)
            {
                RoutingLog.LeasesLost(_logger, lost, worker.Label);
            }
        }

        UpdateWatches();
        Endpoints.EstimateLoads();
    }

    /// <summary>Watches the load of the members that selectors can choose, up to the limit, and stops watching the others.</summary>
    private void UpdateWatches()
    {
        if (_subchannels is null || !_isInUse)
        {
            return;
        }

        lock (_watchGate)
        {
            if (_stopping.IsCancellationRequested)
            {
                return;
            }

            HashSet<Worker> watched = [.. _selectors.Values.SelectMany(static s => s.Endpoints).Cast<Worker>()];
            if (watched.Count > MaxWatches)
            {
                watched = [.. watched.OrderBy(w => ConsistentHashBalancer.Mix(_watchKey ^ w.Hash)).Take(MaxWatches)];
            }

            foreach (var worker in _watches.Keys.Where(w => !watched.Contains(w)).ToList())
            {
                _watches.Remove(worker, out var watch);
                watch.Stop.Cancel();
                _ = watch.Watching.ContinueWith(
                    static (_, stop) => ((CancellationTokenSource)stop!).Dispose(), watch.Stop,
                    CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }

            // Connecting to a host that starts slowly would time out, and the backoff would delay its first calls.
            foreach (var worker in watched.Where(w => w.State != RpcEndpointState.Gone && !w.IsStandby && !_watches.ContainsKey(w)))
            {
                var stop = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
                _watches[worker] = (stop, Task.Run(() => WatchAsync(worker, stop.Token), CancellationToken.None));
            }
        }
    }

    /// <summary>Watches the load of one worker.</summary>
    private async Task WatchAsync(Worker worker, CancellationToken cancellationToken)
    {
        var failures = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            TimeSpan pause;
            try
            {
                using (var use = _subchannels!.Use(worker))
                {
                    var service = use.CreateClient<ILoadService>();
                    await foreach (var report in service.WatchAsync(cancellationToken).ConfigureAwait(false))
                    {
                        failures = 0;
                        ApplyLoad(worker, report);
                    }
                }

                pause = BackOff.Jittered(MaxWatchPause, Endpoints.Random);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                break;
            }
            catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
            {
                RoutingLog.LoadNotReported(_logger, worker.Label, worker.Address);
                break;
            }
            catch (Exception e)
            {
                RoutingLog.LoadWatchFailed(_logger, worker.Label, worker.Address, e.Message);
                pause = e is RpcFaultException { Status: RpcStatusCode.ResourceExhausted }
                    ? BackOff.Jittered(RefusedWatchPause, Endpoints.Random)
                    : BackOff.Growing(MinWatchPause, failures++, MaxWatchPause, Endpoints.Random);
            }

            Forget(worker);
            await Task.Delay(pause, Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Forget(worker);
    }

    private void Forget(Worker worker)
    {
        worker.Report = null;
        Endpoints.ForgetReport(worker);
    }

    private async Task StopWatchingAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        List<(CancellationTokenSource Stop, Task Watching)> watches;
        lock (_watchGate)
        {
            watches = [.. _watches.Values];
            _watches.Clear();
        }

        foreach (var (stop, watching) in watches)
        {
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        }

        _stopping.Dispose();
    }
}
