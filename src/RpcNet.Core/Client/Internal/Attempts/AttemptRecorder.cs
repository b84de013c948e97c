using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>
/// Records what a channel's attempts show about its servers, and reports decisions to logs, metrics and events.
/// </summary>
internal sealed class AttemptRecorder(EndpointSelector selector, RpcRetryOptions options, ILogger logger)
{
    /// <summary>If a call has waited for this share of its timeout, the calls behind it are about to expire.</summary>
    private const double LongWaitShare = 2.0 / 3;

    /// <summary>Under load, handlers' calls wait briefly all the time.</summary>
    private static readonly TimeSpan LongNestedWait = TimeSpan.FromSeconds(1);

    private readonly EndpointPool _pool = selector.Pool;
    private readonly ConcurrentDictionary<RpcMethod, RecentLatencies> _latencies = new(ReferenceEqualityComparer.Instance);
    private readonly LogLimiter _retriedLog = LogLimiter.ForCalls(selector.Pool.Time);
    private readonly LogLimiter _repeatedLog = LogLimiter.ForCalls(selector.Pool.Time);
    private readonly LogLimiter _refusedLog = LogLimiter.ForCalls(selector.Pool.Time);
    private readonly LogLimiter _nestedLog = LogLimiter.ForCalls(selector.Pool.Time);

    public UnimplementedMethods Unimplemented { get; } = new();

    public Outage Outage { get; } = new(selector.Pool.Time);

    /// <summary>What a fault says about the server's health.</summary>
    public static CallOutcome OutcomeOf(RpcFaultException fault, RpcMethod method) => fault switch
    {
        { ErrorName: not null } => CallOutcome.Answered,
        { Origin: FaultOrigin.Withheld } => CallOutcome.Refused,
        { Origin: FaultOrigin.Connecting or FaultOrigin.Connection, MayHaveExecuted: false } => CallOutcome.Unreachable,
        { Origin: FaultOrigin.Connecting or FaultOrigin.Connection } => CallOutcome.Lost,
        { Origin: FaultOrigin.Backpressure } => CallOutcome.Busy,
        { Status: RpcStatusCode.Unavailable or RpcStatusCode.Internal or RpcStatusCode.Unknown or RpcStatusCode.DataLoss } => CallOutcome.Error,
        { Status: RpcStatusCode.DeadlineExceeded or RpcStatusCode.Unimplemented } => CallOutcome.Error,
        { Status: RpcStatusCode.InvalidArgument } when IsUnreadable(fault, method) => CallOutcome.Error,
        { Status: RpcStatusCode.ResourceExhausted, MayHaveExecuted: false } => CallOutcome.Busy,
        { Status: RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated or RpcStatusCode.ResourceExhausted } => CallOutcome.Refused,
        _ => CallOutcome.Answered,
    };

    /// <summary>Whether a server is down or takes no calls, as when it's shutting down.</summary>
    public static bool IsOutOfService(RpcFaultException fault) => fault switch
    {
        { ErrorName: not null } or { Origin: FaultOrigin.Withheld } => false,
        { Origin: FaultOrigin.Connecting or FaultOrigin.Connection } => true,
        _ => fault is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false },
    };

    /// <summary>The time after which a call of this method is also sent to a second server; null for never.</summary>
    public TimeSpan? HedgingDelay(RpcMethod method)
    {
        var measured = options.HedgingPercentile is { } share ? Latencies(method).Percentile(share) : null;
        return measured is null || measured < options.HedgingDelay ? options.HedgingDelay : measured;
    }

    /// <inheritdoc cref="ICallOwner.WatchWait"/>
    public IDisposable WatchNestedWait(RpcMethod method, string limit) => _pool.Time.CreateTimer(
        _ => _nestedLog.Log(count => RoutingLog.NestedCallWaits(logger, method.FullName, selector.Name, limit, count)),
        state: null, LongNestedWait, Timeout.InfiniteTimeSpan);

    /// <summary>Returns the timestamp of the attempt's start.</summary>
    public long OnSending(RpcMethod method, in Attempt attempt)
    {
        RoutingLog.Selected(logger, method.FullName, attempt.Endpoint.Name, attempt.Endpoint.Address);
        return _pool.Time.GetTimestamp();
    }

    /// <summary>Records an attempt that succeeded, or that was cancelled because another one was faster.</summary>
    public void OnAnswer(ClientCall call, in Attempt attempt)
    {
        if (call.HasOneServer)
        {
            return;
        }

        Outage.OnAnswer(attempt.StartedAt);
        if (call.Method == ChannelContext.Connect)
        {
            return;
        }

        var measured = Record(call, attempt, CallOutcome.Answered);
        if (measured is { } duration && options.HedgingPercentile is not null && !call.CancellationToken.IsCancellationRequested)
        {
            Latencies(call.Method).Add(duration);
        }
    }

    public void OnFault(ClientCall call, in Attempt attempt, RpcFaultException fault)
    {
        var endpoint = attempt.Endpoint;
        if (call.HasOneServer || call.IsOrphaned || fault is { Origin: FaultOrigin.Local } or { Status: RpcStatusCode.DeadlineExceeded, MayHaveExecuted: false })
        {
            return;
        }

        if (RetryPolicy.IsUnknownMethod(fault))
        {
            if (attempt.Subchannel.Connections.FirstOrDefault() is { } connection && Unimplemented.TryAdd(call.Method, endpoint, connection.Ended))
            {
                var missing = fault.Origin == FaultOrigin.Withheld ? $"{call.Method.FullName} for forwarded users" : call.Method.FullName;
                RoutingLog.MethodUnknown(logger, endpoint.Name, endpoint.Address, missing);
            }

            return;
        }

        if (fault.Status == RpcStatusCode.DeadlineExceeded)
        {
            endpoint.History.RecordLateCall(_pool.Time.GetTimestamp());
        }

        if (IsOutOfService(fault))
        {
            _pool.Refresh();
        }
        else
        {
            Outage.OnAnswer(attempt.StartedAt);
        }

        var outcome = OutcomeOf(fault, call.Method);
        if (outcome == CallOutcome.Unreachable && !_pool.WatchesHealth)
        {
            // A name often has addresses that this host can't reach, such as IPv6 ones, and DNS doesn't drop them.
            selector.Health.Eject(endpoint, "it can't be reached", EjectionCause.Unreachable);
        }

        // A status such as NotFound comes at once, so a server with fewer of them would look slow.
        Record(call, attempt, outcome, isTimed: outcome != CallOutcome.Answered);
    }

    /// <param name="passedOver">The server that the call leaves for another one, if it does.</param>
    public void OnStep(RpcMethod method, in Step step, RpcEndpoint? passedOver)
    {
        if (step.IsOutage)
        {
            Outage.Begin(selector.Health.EmptySince);
        }

        if (step.Fault is { Status: RpcStatusCode.DeadlineExceeded })
        {
            selector.Health.OnLongWait();
        }

        if (step.IsOutage || step.Kind == StepKind.PassOver)
        {
            _pool.Refresh();
        }

        if (passedOver is not null)
        {
            OnFailedOver(method, passedOver, step.Reason);
        }
    }

    /// <summary>Reports what a call does after a failed attempt.</summary>
    public void OnDecided(ClientCall call, FailedAttempt attempt, RetryCost cost, in Step step, bool hasOtherServer)
    {
        var fault = attempt.Fault;
        var ends = step.Kind == StepKind.Fail;
        RoutingLog.Decided(logger, call.Method.FullName, fault.Status, ends ? "ends" : "continues", step.Reason);
        if (ends)
        {
            if (cost == RetryCost.Budget)
            {
                OnRetryRefused(call.Method, attempt.Server, fault.Message, isHedge: false);
            }

            return;
        }

        call.Span?.OnAttemptFailed(attempt.Server.Address, fault.Status);
        if (cost != RetryCost.None)
        {
            OnRetried(call.Method, attempt.Server, fault.Message, hasOtherServer);
        }
        else if (hasOtherServer)
        {
            OnFailedOver(call.Method, attempt.Server, fault.Message);
        }
    }

    public void OnRetryRefused(RpcMethod method, RpcEndpoint endpoint, string reason, bool isHedge)
    {
        if (!isHedge)
        {
            _refusedLog.Log(count => RoutingLog.RetryRefused(logger, method.FullName, reason, count));
        }

        RoutingMetrics.RetriesRefused.Add(1);
        _pool.OnDecision(RoutingDecisionKind.RetryRefused, endpoint, method.FullName, reason);
    }

    public void OnHedged(ClientCall call, RpcEndpoint first, RpcEndpoint second, TimeSpan delay)
    {
        call.Span?.OnHedged(second.Address);
        RoutingMetrics.Hedges.Add(1);
        RoutingLog.Hedged(logger, call.Method.FullName, first.Name, second.Name, delay);
        _pool.OnDecision(RoutingDecisionKind.Hedged, second, call.Method.FullName, $"{first.Name} hasn't answered");
    }

    /// <summary>Whether the server can't read the request, as when it has another version of the contract.</summary>
    private static bool IsUnreadable(RpcFaultException fault, RpcMethod method) =>
        fault.Message.Contains(Faults.DescribeUnreadableArguments(method), StringComparison.Ordinal);

    private void OnFailedOver(RpcMethod method, RpcEndpoint endpoint, string reason)
    {
        RoutingMetrics.Failovers.Add(1);
        RoutingLog.FailedOver(logger, method.FullName, endpoint.Name, endpoint.Address, reason);
        _pool.OnDecision(RoutingDecisionKind.FailedOver, endpoint, method.FullName, reason);
    }

    private void OnRetried(RpcMethod method, RpcEndpoint endpoint, string reason, bool hasOtherServer)
    {
        RoutingMetrics.Retries.Add(1);
        if (hasOtherServer)
        {
            _retriedLog.Log(count => RoutingLog.Retried(logger, method.FullName, endpoint.Name, endpoint.Address, reason, count));
        }
        else
        {
            _repeatedLog.Log(count => RoutingLog.Repeated(logger, method.FullName, reason, count));
        }

        _pool.OnDecision(RoutingDecisionKind.Retried, endpoint, method.FullName, reason);
    }

    private TimeSpan? Record(ClientCall call, in Attempt attempt, CallOutcome outcome, bool isTimed = true)
    {
        // How long a stream takes depends on its content, not on the server's speed.
        TimeSpan? duration = isTimed && call.Method.Kind == RpcMethodKind.Unary ? _pool.Time.GetElapsedTime(attempt.StartedAt) : null;
        selector.Health.Record(attempt.Endpoint, call.Method, duration, outcome, call.AffinityKey, attempt.StartedAt);
        if (attempt.Slot is { Ticket: < 0 } && HasWaitedLong(call, attempt))
        {
            selector.Health.OnLongWait();
        }

        return duration;
    }

    private bool HasWaitedLong(ClientCall call, in Attempt attempt) =>
        call.Deadline.Remaining + _pool.Time.GetElapsedTime(attempt.StartedAt) < call.Timeout * (1 - LongWaitShare);

    private RecentLatencies Latencies(RpcMethod method) => _latencies.GetOrAdd(method, static _ => new RecentLatencies());
}
