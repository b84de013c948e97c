using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Diagnostics;
using RpcNet.Threading;

namespace RpcNet.Cluster.Agents;

/// <summary>The agents of all hubs, as a caller knows them. All members may be called concurrently.</summary>
internal sealed class AgentDirectory(AgentAccess access) : IAsyncDisposable
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, AgentEndPoint> _agents = new(StringComparer.Ordinal);
    private readonly Dictionary<HubAddress, HubState> _hubs = [];
    private readonly BackgroundTasks _background = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly RandomSource _random = new((ulong)access.Time.GetTimestamp());
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IReadOnlyList<HubAddress>? _listed;
    private AgentView? _view;

    public TimeProvider Time => access.Time;

    /// <summary>The same object until something changes.</summary>
    public AgentView View
    {
        get
        {
            lock (_gate)
            {
                return _view ??= new AgentView(
                    [.. _agents.Values],
                    IsComplete: _listed is not null && _hubs.Values.All(static hub => hub.WasAsked),
                    _listed is [] ? "no member accepts agents. Call AcceptAgents() on a member" : _hubs.Values.Max(static h => h.Failure),
                    _changed.Task);
            }
        }
    }

    /// <summary>Follows these hubs. Others are dropped after a while.</summary>
    public void SetHubs(IEnumerable<HubAddress> hubs)
    {
        lock (_gate)
        {
            var before = _listed;
            _listed = [.. hubs];
            foreach (var hub in _listed.Where(hub => !_hubs.ContainsKey(hub) && !_stop.IsCancellationRequested))
            {
                var state = new HubState(new UnlistedHubTimer(Time));
                _hubs[hub] = state;
                using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
                {
                    _background.Add(Task.Run(() => FollowAsync(hub, state)));
                }
            }

            if (before?.SequenceEqual(_listed) != true)
            {
                foreach (var (hub, state) in _hubs)
                {
                    // A hub's old generation may have led to its new process, and calls may be running there.
                    state.Unlisted.SetListed(_listed.Any(listed => listed.Id == hub.Id && listed.Address.Equals(hub.Address)));
                }

                OnChanged();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _background.WhenDoneAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task FollowAsync(HubAddress hub, HubState state)
    {
        var log = new LogLimiter(Time, TimeSpan.FromSeconds(30));
        using var unlisted = state.Unlisted;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(unlisted.Dropped, _stop.Token);
        while (true)
        {
            var watch = new HubWatch(hub, access);
            unlisted.IsSilent = watch.IsSilent;
            try
            {
                await watch.RunAsync((notice, route) => Apply(hub, state, notice, route), ended.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (Link.IsFailure(e))
            {
                var reason = AgentProtocol.Describe(e);
                lock (_gate)
                {
                    state.WasAsked = true;
                    state.Failures++;
                    state.Failure = $"the member {hub.Id} doesn't list its agents: {reason}";
                    OnChanged();
                }

                // The first failures are usual when a member stops, and the membership reports that.
                if (state.Failures > 4 && log.ShouldLog(reason))
                {
                    AgentLog.HubUnreachable(access.Logger, hub.Id, reason);
                }
            }

            await watch.DisposeAsync().ConfigureAwait(false);
            await Task.Delay(BackOff.Growing(s_firstPause, state.Failures - 1, s_longestPause, _random), Time, ended.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                if (ended.IsCancellationRequested || !_listed!.Contains(hub))
                {
                    _hubs.Remove(hub);

                    // It may have been listed again just now.
                    SetHubs(_listed!);
                    OnChanged();
                    return;
                }
            }
        }
    }

    private void Apply(HubAddress hub, HubState state, AgentNotice notice, AgentRoute? route)
    {
        lock (_gate)
        {
            var agent = route is null ? null : _agents.GetValueOrDefault(route.Record.Id);
            switch (notice)
            {
                case AgentNotice.Complete:
                    state.WasAsked = true;
                    state.Failure = null;
                    state.Failures = 0;
                    break;
                case AgentNotice.Present when !(agent?.Route?.Record.Sequence > route!.Record.Sequence):
                    (agent ?? Add(route.Record)).AddRoute(hub, route);
                    break;
                case AgentNotice.Absent when agent?.Route is not null:
                    agent.RemoveRoute(hub, route!);
                    if (agent.Route is null)
                    {
                        _background.Add(ExpireAsync(agent, agent.Changed));
                    }

                    break;
                case AgentNotice.State:
                    agent?.UpdateState();
                    break;
                case AgentNotice.Gone when agent is not null:
                    agent.HasStopped = true;
                    Remove(agent);
                    break;
            }

            OnChanged();
        }
    }

    private async Task ExpireAsync(AgentEndPoint agent, Task returned)
    {
        await returned.WaitAsync(AgentEndPoint.ReturnTime, Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (!returned.IsCompleted)
            {
                Remove(agent);
                OnChanged();
            }
        }
    }

    /// <summary>A new process replaces absent ones of its name, so that an agent can't fill the list by restarting.</summary>
    private AgentEndPoint Add(AgentRecord record)
    {
        _agents.Values.Where(known => known.Route is null && known.Resolved.Name == record.Name).ToList()
            .ForEach(replaced => Remove(replaced, isReplaced: true));
        return _agents[record.Id] = new AgentEndPoint(record, access);
    }

    private void Remove(AgentEndPoint agent, bool isReplaced = false)
    {
        agent.IsReplaced = isReplaced;
        _agents.Remove(agent.Resolved.Id);
        agent.SetGone();
    }

    private void OnChanged()
    {
        _view = null;
        _changed.SetResult();
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed record HubState(UnlistedHubTimer Unlisted)
    {
        public bool WasAsked { get; set; }

        public int Failures { get; set; }

        public string? Failure { get; set; }
    }
}

/// <summary>What a directory knows at one moment.</summary>
/// <param name="Agents">The agents, including those that may be moving.</param>
/// <param name="IsComplete">Whether each hub has answered or failed.</param>
/// <param name="Problem">Why agents may be missing; null if nothing is known.</param>
/// <param name="Outdated">Completes with the next change.</param>
internal sealed record AgentView(IReadOnlyList<AgentEndPoint> Agents, bool IsComplete, string? Problem, Task Outdated);
