using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Records what a channel's attempts show about its servers, and reports decisions to logs, metrics and events.</summary>
internal sealed class AttemptRecorder(EndpointSelector selector, RpcRetryOptions options, ILogger logger)
{
    private readonly EndpointPool _pool = selector.Pool;
    private readonly ConcurrentDictionary<RpcMethod, LatencyHistogram> _latencies = new(ReferenceEqualityComparer.Instance);

    public UnimplementedMethods Unimplemented { get; } = new();

    public Outage Outage { get; } = new(selector.Pool.Time);

    /// <summary>What a fault says about the server's health.</summary>
    public static CallOutcome OutcomeOf(RpcFaultException fault) => fault switch
    {
        { ErrorName: not null } => CallOutcome.Answered,
        { Origin: FaultOrigin.Withheld } => CallOutcome.Refused,
        { Origin: FaultOrigin.Connecting or FaultOrigin.Connection } or { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false } => CallOutcome.Failed,
        { Status: RpcStatusCode.Unavailable or RpcStatusCode.Internal or RpcStatusCode.Unknown or RpcStatusCode.DataLoss } => CallOutcome.Error,
        { Status: RpcStatusCode.DeadlineExceeded } => CallOutcome.Error,
        { Status: RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated or RpcStatusCode.ResourceExhausted } => CallOutcome.Refused,
        _ => CallOutcome.Answered,
    };

    /// <summary>The time after which a call of this method is also sent to a second server; null for never.</summary>
    public TimeSpan? HedgingDelay(RpcMethod method)
    {
        var measured = options.HedgingPercentile is { } share ? Latencies(method).Percentile(share) : null;
        return measured is null || measured < options.HedgingDelay ? options.HedgingDelay : measured;
    }

    /// <summary>Records an attempt that succeeded, or that was cancelled because another one was faster.</summary>
    public void OnAnswer(ClientCall call, in Attempt attempt)
    {
        if (!call.HasOneServer && Record(call, attempt, CallOutcome.Answered) is { } duration && options.HedgingPercentile is not null && !call.IsCancelled)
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
                RoutingLog.MethodUnknown(logger, endpoint.Name, endpoint.Address, call.Method.FullName);
            }

            return;
        }

        var outcome = OutcomeOf(fault);
        if (outcome == CallOutcome.Failed)
        {
            _pool.Refresh();
            if (!_pool.WatchesHealth && !fault.MayHaveExecuted)
            {
                // A name often has addresses that this host can't reach, such as IPv6 ones, and DNS doesn't drop them.
                selector.Health.Eject(endpoint, "it can't be reached", EjectionCause.Unreachable);
            }
        }

        // All calls with one key may go to the same server. It then refuses more calls than the others, but it isn't faulty.
        Record(call, attempt, outcome == CallOutcome.Refused && call.Options?.AffinityKey is not null ? CallOutcome.Answered : outcome);
    }

    public void OnFailedOver(RpcMethod method, RpcEndpoint endpoint, string reason)
    {
        RoutingMetrics.Failovers.Add(1);
        RoutingLog.FailedOver(logger, method.FullName, endpoint.Name, endpoint.Address, reason);
        _pool.OnDecision(RoutingDecisionKind.FailedOver, endpoint, method.FullName, reason);
    }

    public void OnRetried(RpcMethod method, RpcEndpoint endpoint, string reason, bool hasOtherServer)
    {
        RoutingMetrics.Retries.Add(1);
        if (hasOtherServer)
        {
            RoutingLog.Retried(logger, method.FullName, endpoint.Name, endpoint.Address, reason);
        }
        else
        {
            RoutingLog.Repeated(logger, method.FullName, reason);
        }

        _pool.OnDecision(RoutingDecisionKind.Retried, endpoint, method.FullName, reason);
    }

    public void OnRetryRefused(RpcMethod method, RpcEndpoint endpoint, string reason, bool isHedge)
    {
        if (!isHedge)
        {
            RoutingLog.RetryRefused(logger, method.FullName, reason);
        }

        RoutingMetrics.RetriesRefused.Add(1);
        _pool.OnDecision(RoutingDecisionKind.RetryRefused, endpoint, method.FullName, reason);
    }

    public void OnHedged(RpcMethod method, RpcEndpoint first, RpcEndpoint second, TimeSpan delay)
    {
        RoutingMetrics.Hedges.Add(1);
        RoutingLog.Hedged(logger, method.FullName, first.Name, second.Name, delay);
        _pool.OnDecision(RoutingDecisionKind.Hedged, second, method.FullName, $"{first.Name} hasn't answered");
    }

    public void OnDecided(RpcMethod method, RpcFaultException fault, in RetryDecision decision) =>
        RoutingLog.Decided(logger, method.FullName, fault.Status, decision.Action == RetryAction.Fail ? "ends" : "continues", decision.Reason);

    private TimeSpan? Record(ClientCall call, in Attempt attempt, CallOutcome outcome)
    {
        // How long a stream takes depends on its content, not on the server's speed.
        TimeSpan? duration = call.Method.Kind == RpcMethodKind.Unary ? _pool.Time.GetElapsedTime(attempt.StartedAt) : null;
        selector.Health.Record(attempt.Endpoint, call.Method, duration, outcome, call.Options?.AffinityKey);
        if (outcome != CallOutcome.Failed)
        {
            Outage.OnAnswer(attempt.StartedAt);
        }

        return duration;
    }

    private LatencyHistogram Latencies(RpcMethod method) => _latencies.GetOrAdd(method, static _ => new LatencyHistogram());
}
