using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Balancing;

/// <summary>
/// How the endpoints of one target are doing, and which of them it has ejected. Targets that share a pool judge their endpoints
/// separately. Only the ejections of <see cref="EndpointPool.All"/> apply to all of them.
/// </summary>
/// <remarks>Members that take <see cref="EndpointNotices"/>, and <see cref="Rebuild"/>, run under the pool's lock.</remarks>
internal sealed class TargetHealth(EndpointPool pool, string name, Func<RpcEndpoint, bool>? filter, RpcBalancingOptions options, ILogger logger)
{
    /// <summary>Bounds the memory of a caller that creates methods at run time.</summary>
    private const int MaxKinds = 1024;

    /// <summary>How long a sign of overload or of an outage counts: the default time of an ejection.</summary>
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<object, MethodHealth> _methods = new(ReferenceEqualityComparer.Instance);
    private readonly Ejections _ejections = new(pool, options, logger);
    private volatile EndpointSnapshot _snapshot = new([], static e => e.State, static _ => null);
    private long _changedAt;
    private long? _outageAt;
    private long? _longWaitAt;

    public string Name => name;

    public RpcBalancingOptions Options => options;

    public EndpointSnapshot Snapshot => _snapshot;

    /// <summary>The timestamp at which the last candidate went; null while there's one.</summary>
    public long? EmptySince => _snapshot.Candidates.Count == 0 ? Volatile.Read(ref _changedAt) : null;

    /// <summary>The number of selectors that use this object. Guarded by the pool's lock.</summary>
    public int Users { get; set; }

    /// <summary>Whether <see cref="Tick"/> has anything to do. Called under the pool's lock.</summary>
    public bool NeedsTicks => !_ejections.IsEmpty || !_methods.IsEmpty || _snapshot.WarmingSince.Count > 0;

    public bool Includes(RpcEndpoint endpoint) => filter?.Invoke(endpoint) ?? true;

    /// <summary>Records the outcome of a call.</summary>
    /// <param name="endpoint">The endpoint that the call went to.</param>
    /// <param name="kind">Calls are compared with others of the same kind, such as the same method.</param>
    /// <param name="duration">How long it took; null if that doesn't depend on the endpoint's speed.</param>
    /// <param name="outcome">What it shows about the endpoint.</param>
    /// <param name="affinityKey">The call's key, if it has one.</param>
    /// <param name="startedAt">The timestamp of its start; null if that follows from the duration.</param>
    public void Record(
        RpcEndpoint endpoint, object kind, TimeSpan? duration, CallOutcome outcome, string? affinityKey = null, long? startedAt = null)
    {
        var now = pool.Time.GetTimestamp();
        endpoint.Record(duration, outcome, now, pool.Time.TimestampFrequency);
        if (endpoint is { History.IsUnreachable: false, Ejection.Cause: EjectionCause.Unreachable })
        {
            Readmit(endpoint);
        }
        else if (endpoint.History.IsUnreachable && AreAllUnreachable())
        {
            var isKnown = IsRecent(_outageAt);
            _outageAt = now;
            if (!isKnown)
            {
                pool.Change(ForgiveOutage);
            }
        }

        // All calls with one key may go to the same server. It then refuses more than the others, but it isn't faulty.
        var isAboutKey = affinityKey is not null && outcome is CallOutcome.Refused or CallOutcome.Busy;
        if (isAboutKey || _snapshot.All.Length < 2 || IsAway(endpoint) || MethodOf(kind) is not { } method)
        {
            return;
        }

        if (outcome == CallOutcome.Answered)
        {
            startedAt ??= now - (long)((duration?.TotalSeconds ?? 0) * pool.Time.TimestampFrequency);
            method.AddAnswer(endpoint, duration, startedAt.Value, affinityKey, _snapshot.Candidates);
            return;
        }

        var verdict = method.AddFault(endpoint, outcome, affinityKey, _snapshot.Candidates, out var isNew);
        if (verdict.Action == HealthAction.Avoid)
        {
            Eject(endpoint, verdict.Reason, verdict.Cause);
        }
        else if (verdict.Action == HealthAction.Limit && isNew)
        {
            RoutingLog.EndpointLimited(logger, endpoint.Name, (kind as RpcMethod)?.FullName ?? name, verdict.Reason);
        }
    }

    /// <summary>Notes that a call has waited for most of its time. The target needs all the capacity that it has.</summary>
    public void OnLongWait() => _longWaitAt = pool.Time.GetTimestamp();

    /// <summary>Returns a method's health if it limits any endpoint; usually null.</summary>
    public MethodHealth? FindLimits(object? kind) =>
        kind is not null && _methods.TryGetValue(kind, out var method) && method.HasLimits ? method : null;

    /// <summary>
    /// Returns the paused endpoints whose last calls of a method have all failed, lately, and not from overload.
    /// </summary>
    public List<RpcEndpoint> FindBroken(MethodHealth method) => method.FindSkipped().FindAll(
        e => FailsEveryCall(e, method) && IsRecent(method.Find(e).LastFailure.Timestamp) && !MayBeOverloaded(e));

    /// <summary>
    /// Returns the paused endpoints. While waiting calls are about to expire, those that answer some calls are left out.
    /// </summary>
    public List<RpcEndpoint> FindWorseThanWaiting(MethodHealth method) =>
        method.FindFirmlySkipped().FindAll(e => !IsRecent(_longWaitAt) || FailsEveryCall(e, method));

    /// <summary>Ejects an endpoint for a while, within the limit on ejections.</summary>
    public void Eject(RpcEndpoint endpoint, string reason, EjectionCause cause = EjectionCause.Failing) =>
        pool.Change(notices => Eject(endpoint, reason, cause, notices));

    /// <summary>The ejection from this target that is in force, or null. Called under the pool's lock.</summary>
    public EndpointEjection? EjectionOf(RpcEndpoint endpoint) =>
        _ejections.Find(endpoint) is { IsOver: false } own ? own : this == pool.All ? null : pool.All.EjectionOf(endpoint);

    public void Rebuild(IEnumerable<RpcEndpoint> endpoints)
    {
        var before = _snapshot;
        if (before.Candidates.Count > 0)
        {
            _changedAt = pool.Time.GetTimestamp();
        }

        _snapshot = new EndpointSnapshot([.. endpoints.Where(Includes)], e => e.StateWith(EjectionOf(e)), WarmingSince);
        if (NeedsTicks)
        {
            pool.StartTicking();
        }

        // What an endpoint did before it was suspected, drained or removed says nothing about what it does when it's back.
        foreach (var endpoint in before.All.Where(e => IsAway(e) || !Includes(e)))
        {
            Forget(endpoint);
        }
    }

    /// <summary>Ends expired ejections, limits and warm-ups, and compares the endpoints' speeds.</summary>
    public void Tick(EndpointNotices notices)
    {
        foreach (var (endpoint, ejection) in _ejections.All)
        {
            if (endpoint.State == RpcEndpointState.Gone)
            {
                _ejections.Withdraw(endpoint, "it's gone", notices);
            }
            else if (pool.Time.GetTimestamp() >= ejection.Until || IsSpared(endpoint, ejection.Cause))
            {
                _ejections.End(endpoint, notices);
            }
        }

        notices.Any |= _snapshot.WarmingSince.Keys.Any(e => WarmingSince(e) is null);
        foreach (var (endpoint, verdict) in _methods.SelectMany(static m => m.Value.Tick()))
        {
            if (verdict.Action == HealthAction.Avoid)
            {
                Eject(endpoint, verdict.Reason, verdict.Cause, notices);
            }
        }
    }

    /// <summary>An address that has never answered may be one that this host can't reach at all.</summary>
    private static bool MayBeOutage(RpcEndpoint endpoint, EjectionCause cause) =>
        cause == EjectionCause.Disconnected || (cause == EjectionCause.Unreachable && endpoint.HasAnswered);

    /// <summary>Whether calls skip an endpoint because of what the resolver says.</summary>
    private bool IsAway(RpcEndpoint endpoint) => endpoint.ListedState != RpcEndpointState.Ready
        && !_snapshot.Candidates.Endpoints.Contains<RpcEndpoint>(endpoint, ReferenceEqualityComparer.Instance);

    private MethodHealth? MethodOf(object kind)
    {
        if (!_methods.TryGetValue(kind, out var method) && _methods.Count < MaxKinds)
        {
            method = _methods.GetOrAdd(kind, new MethodHealth(pool.Time, options));
            pool.StartTicking();
        }

        return method;
    }

    private void Readmit(RpcEndpoint endpoint) => pool.Change(notices => _ejections.End(endpoint, notices));

    private void Eject(RpcEndpoint endpoint, string reason, EjectionCause cause, EndpointNotices notices)
    {
        var isInUse = endpoint.State != RpcEndpointState.Gone && EjectionOf(endpoint) is null;
        if (!isInUse || _snapshot.All.Length < 2 || IsSpared(endpoint, cause))
        {
            return;
        }

        endpoint.History.ClearUnansweredCalls();
        _ejections.Begin(endpoint, cause, reason, [.. _snapshot.All.Select(EjectionOf)], notices);
    }

    /// <summary>Whether an ejection would do more harm than good. It then doesn't begin, or ends early.</summary>
    private bool IsSpared(RpcEndpoint endpoint, EjectionCause cause) => cause switch
    {
        // After an outage, the connections don't all return at the same moment.
        _ when MayBeOutage(endpoint, cause) => IsRecent(_outageAt),
        EjectionCause.Errors or EjectionCause.Slow => IsCapacityNeeded(endpoint) || KeepsShare(endpoint, cause),
        _ => false,
    };

    /// <summary>
    /// Overload makes endpoints slow and late, one before the other. While others are full, each answer counts.
    /// </summary>
    private bool IsCapacityNeeded(RpcEndpoint endpoint) =>
        IsRecent(_longWaitAt)
        || (IsRecent(endpoint.History.AnsweredAt) && _snapshot.All.Any(e => e != endpoint && IsRecent(e.History.BusyAt)));

    /// <summary>
    /// Ejecting the last member of a side moves its calls to the other side. Load must not do that, nor undo a rollback.
    /// </summary>
    private bool KeepsShare(RpcEndpoint endpoint, EjectionCause cause)
    {
        if (pool.FindCanary?.Invoke() is not { } canary)
        {
            return false;
        }

        var isCanary = canary.Matches(endpoint.Tags);
        var isLast = _snapshot.GetSide(canary, isCanary).Candidates.Without([endpoint]).Count == 0;
        var mayBeLoad = MayBeOverloaded(endpoint) || (cause == EjectionCause.Slow && IsRecent(endpoint.History.AnsweredAt));
        return isLast && (mayBeLoad || (!isCanary && canary.Percent == 0));
    }

    private bool FailsEveryCall(RpcEndpoint endpoint, MethodHealth method) =>
        method.Find(endpoint).FailuresInARow >= options.FailuresBeforeEjection;

    private bool MayBeOverloaded(RpcEndpoint endpoint) => IsRecent(endpoint.History.LateAt) && IsRecent(endpoint.History.AnsweredAt);

    private bool IsRecent(long? timestamp) => timestamp is { } at && pool.Time.GetElapsedTime(at) < Lately;

    private bool AreAllUnreachable()
    {
        foreach (var endpoint in _snapshot.Candidates.Endpoints)
        {
            if (!endpoint.History.IsUnreachable)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// A caller that reaches nobody is probably the one that's away, so its failures say nothing about the endpoints.
    /// </summary>
    private void ForgiveOutage(EndpointNotices notices)
    {
        foreach (var endpoint in _snapshot.All)
        {
            Forget(endpoint);
            if (_ejections.Find(endpoint) is { } ejection && MayBeOutage(endpoint, ejection.Cause))
            {
                _ejections.Withdraw(endpoint, "no server can be reached, so the fault may be here", notices);
            }
        }
    }

    private void Forget(RpcEndpoint endpoint)
    {
        endpoint.History.ClearUnansweredCalls();
        foreach (var (_, method) in _methods)
        {
            method.Forget(endpoint);
        }
    }

    private long? WarmingSince(RpcEndpoint endpoint)
    {
        long?[] starts = [endpoint.ReadySince, _ejections.Find(endpoint)?.Until, pool.All._ejections.Find(endpoint)?.Until];
        return starts.Max() is { } since && pool.Time.GetElapsedTime(since) < options.SlowStart ? since : null;
    }
}
