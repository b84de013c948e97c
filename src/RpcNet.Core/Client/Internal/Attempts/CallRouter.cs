using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Sends each call to one of a target's servers, and to another one when that fails.</summary>
/// <remarks>
/// A call is sent to a server that it hasn't tried yet when no handler can have run, and also when the server was lost during the call if
/// the method is idempotent. Streaming calls can switch servers until the first item arrives or their input has been read, and later if
/// the method says how to resume. All attempts share the call's deadline, and retries and hedges share one budget. If connecting to a server takes longer than 250 ms, the call tries
/// another server.
/// </remarks>
internal sealed partial class CallRouter : RpcInvoker
{
    private static readonly TimeSpan WaitForReadyPause = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a call waits for a connection when there are other servers: RFC 8305's Connection Attempt Delay.</summary>
    private static readonly TimeSpan MaxConnectWait = TimeSpan.FromMilliseconds(250);

    /// <summary>The method name in errors about connecting.</summary>
    private static readonly RpcMethod s_connect = new RpcUnaryMethod<RpcEmpty, RpcEmpty>(
        "rpcnet", "Connect", RpcMarshaller.Empty, RpcMarshaller.Empty);

    private readonly EndpointSelector _selector;
    private readonly EndpointPool _endpoints;
    private readonly SubchannelPool _subchannels;
    private readonly RpcRetryOptions _options;
    private readonly TimeSpan? _defaultTimeout;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RetryBudget _budget;
    private readonly UnimplementedMethods _unimplemented = new();
    private readonly ConcurrentDictionary<RpcMethod, LatencyHistogram> _latencies = new(ReferenceEqualityComparer.Instance);

    /// <param name="selector">Selects the servers.</param>
    /// <param name="subchannels">The connections to the servers.</param>
    /// <param name="options">When to send a call again.</param>
    /// <param name="defaultTimeout">The timeout, over all attempts, of calls without one of their own.</param>
    /// <param name="logger">Where to log.</param>
    public CallRouter(EndpointSelector selector, SubchannelPool subchannels, RpcRetryOptions options, TimeSpan? defaultTimeout, ILogger logger)
    {
        _selector = selector;
        _endpoints = selector.Pool;
        _subchannels = subchannels;
        _options = options;
        _defaultTimeout = defaultTimeout;
        _time = selector.Pool.Time;
        _logger = logger;
        _budget = new RetryBudget(options.Budget);
    }

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        RpcCallOptions? options,
        CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<TResponse>(cancellationToken);
        }

        var call = StartCall(method, options, cancellationToken);
        var response = method.Idempotent && HedgingDelay(method) is { } delay
            ? HedgeAsync(call, method, request, delay)
            : TryServersAsync(call, method, request, first: null, cancellationToken);
        return GuardedCall<TResponse>.Of(method, call.DeferredMetadata is null ? response : DeliverMetadataAfterAsync(call.DeferredMetadata, response));
    }

    private static async ValueTask<TResponse> DeliverMetadataAfterAsync<TResponse>(DeferredMetadata metadata, ValueTask<TResponse> response)
    {
        using (metadata)
        {
            return await response.ConfigureAwait(false);
        }
    }

    /// <summary>Connects to one of the servers.</summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    public async ValueTask ConnectAsync(bool waitForReady, CancellationToken cancellationToken)
    {
        var call = new RoutedCall(s_connect, new RpcCallOptions { WaitForReady = waitForReady }, timeout: null, _time, cancellationToken);
        RpcFaultException? last = null;
        while (true)
        {
            var endpoint = await SelectAsync(call, last, cancellationToken).ConfigureAwait(false);
            try
            {
                using var use = _subchannels.Use(endpoint);
                await use.Subchannel.ConnectAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (RpcFaultException e)
            {
                call.OnFault(e);
                last = e;
            }
            finally
            {
                endpoint.Leave();
            }
        }
    }

    private RoutedCall StartCall(RpcMethod method, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        _budget.Earn();
        return new RoutedCall(method, options, CallTimeouts.Of(method, options, _defaultTimeout), _time, cancellationToken);
    }

    /// <summary>Tries one server after the other.</summary>
    /// <param name="first">The server of the first attempt, if it's already selected.</param>
    /// <param name="cancellationToken">The caller's token, or a token that hedging cancels too.</param>
    private async ValueTask<TResponse> TryServersAsync<TRequest, TResponse>(
        RoutedCall call, RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcEndpoint? first, CancellationToken cancellationToken)
    {
        var endpoint = first;
        RpcFaultException? last = null;
        while (true)
        {
            endpoint ??= await SelectAsync(call, last, cancellationToken).ConfigureAwait(false);
            try
            {
                return await AttemptAsync(call, endpoint, method, request, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException e)
            {
                if (!ShouldRetry(call, endpoint, e, inputIsIntact: true))
                {
                    call.ThrowFinalFault(e);
                    throw;
                }

                last = RoutedCall.ChooseFault(last, e);
                endpoint = null;
            }
        }
    }

    /// <summary>Selects the server for the next attempt. The caller must call <see cref="RpcEndpoint.Leave"/>.</summary>
    /// <exception cref="RpcFaultException">
    /// No server is left (<paramref name="last"/> is the previous failure), or the deadline has passed.
    /// </exception>
    private async ValueTask<RpcEndpoint> SelectAsync(RoutedCall call, RpcFaultException? last, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var remaining = call.Remaining;
            if (remaining <= TimeSpan.Zero)
            {
                throw call.DeadlineExceeded();
            }

            if (call.TrySelect(_selector, _unimplemented.Of(call.Method), out var endpoint))
            {
                var connection = _subchannels.Connect(endpoint);
                if (connection is null || await WaitForConnectionAsync(connection, remaining, cancellationToken).ConfigureAwait(false))
                {
                    RoutingLog.Selected(_logger, call.Method.FullName, endpoint.Name, endpoint.Address);
                    return endpoint;
                }

                endpoint.Leave();
                call.SkipUnconnected(endpoint, connection);
                OnFailedOver(call.Method, endpoint, "connecting is slow");
                continue;
            }

            var pause = remaining is { } rest && rest < WaitForReadyPause ? rest : WaitForReadyPause;
            if (call.HasUnconnected)
            {
                // The pause is short so that the call also notices new servers.
                await CompletesWithinAsync(call.WhenOneConnectsAsync(), pause, cancellationToken).ConfigureAwait(false);
                call.AllowConnected();
                continue;
            }

            _endpoints.Start();
            if (!_endpoints.Attempted.IsCompleted && await WaitForServersAsync(remaining, cancellationToken).ConfigureAwait(false))
            {
                continue;
            }

            if (call.CanSelect(_selector))
            {
                continue;
            }

            var shortage = call.CreateShortageFault(_selector);
            if (!call.WaitsForReady || shortage.Status != RpcStatusCode.Unavailable || (last is not null && RoutedCall.IsUnknownMethod(last)))
            {
                throw last is null ? shortage : call.CreateFinalFault(last);
            }

            await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);
            call.ForgetTried();
        }
    }

    /// <summary>
    /// Waits until the target's servers are known, which only a channel's first calls have to do. Returns whether they are.
    /// </summary>
    private async ValueTask<bool> WaitForServersAsync(TimeSpan? remaining, CancellationToken cancellationToken)
    {
        var limit = TimeSpan.FromSeconds(5);
        return await CompletesWithinAsync(_endpoints.Attempted, remaining < limit ? remaining.Value : limit, cancellationToken).ConfigureAwait(false)
            && _endpoints.Resolved.IsCompleted;
    }

    /// <summary>
    /// Waits for a connection attempt to end, but leaves the call enough time for another server. The wait counts from the start of the
    /// attempt, so only the first calls wait. Returns whether the attempt has ended.
    /// </summary>
    private async ValueTask<bool> WaitForConnectionAsync(
        SubchannelPool.PendingConnection connection, TimeSpan? remaining, CancellationToken cancellationToken)
    {
        var wait = remaining is { } rest && rest / 2 < MaxConnectWait ? rest / 2 : MaxConnectWait;
        wait -= _time.GetElapsedTime(connection.StartedAt);
        return wait > TimeSpan.Zero
            ? await CompletesWithinAsync(connection.Ended, wait, cancellationToken).ConfigureAwait(false)
            : connection.Ended.IsCompleted;
    }

    private async ValueTask<TResponse> AttemptAsync<TRequest, TResponse>(
        RoutedCall call,
        RpcEndpoint endpoint,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CancellationToken cancellationToken)
    {
        var started = _time.GetTimestamp();
        try
        {
            var options = call.OptionsForAttempt();
            using var use = _subchannels.Use(endpoint);
            var response = await use.Subchannel.InvokeUnaryAsync(method, request, options, cancellationToken).ConfigureAwait(false);
            var elapsed = _time.GetElapsedTime(started);
            _endpoints.Record(endpoint, elapsed, CallOutcome.Answered);
            if (_options.HedgingPercentile is not null)
            {
                Latencies(method).Add(elapsed);
            }

            return response;
        }
        catch (RpcFaultException e)
        {
            OnFault(call, endpoint, e, _time.GetElapsedTime(started));
            throw;
        }
        catch (OperationCanceledException) when (call.IsDecided)
        {
            // Another server responded first. The time without a response still counts as a measurement of this one.
            _endpoints.Record(endpoint, _time.GetElapsedTime(started), CallOutcome.Answered);
            throw;
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(call.CancellationToken);
        }
        finally
        {
            endpoint.Leave();
        }
    }

    /// <summary>Whether the call should be sent to another server after this fault.</summary>
    private bool ShouldRetry(RoutedCall call, RpcEndpoint endpoint, RpcFaultException fault, bool inputIsIntact)
    {
        call.OnFault(fault);
        if (!inputIsIntact || call.CancellationToken.IsCancellationRequested || call.IsDecided || call.Remaining <= TimeSpan.Zero)
        {
            return false;
        }

        if (RoutedCall.WasNotSent(fault))
        {
            OnFailedOver(call.Method, endpoint, fault.Message);
            return true;
        }

        var mayRepeat = fault.Status switch
        {
            RpcStatusCode.Unavailable => call.Method.Idempotent,
            RpcStatusCode.ResourceExhausted => !fault.MayHaveExecuted,
            _ => false,
        };
        if (!mayRepeat || call.Sent >= _options.MaxAttempts)
        {
            return false;
        }

        if (!_budget.TryTake())
        {
            RoutingLog.RetryRefused(_logger, call.Method.FullName, fault.Message);
            OnRetryRefused(call.Method, endpoint, fault.Message);
            return false;
        }

        RoutingMetrics.Retries.Add(1);
        RoutingLog.Retried(_logger, call.Method.FullName, endpoint.Name, endpoint.Address, fault.Message);
        _endpoints.OnDecision(RoutingDecisionKind.Retried, endpoint, call.Method.FullName, fault.Message);
        return true;
    }

    private void OnFailedOver(RpcMethod method, RpcEndpoint endpoint, string reason)
    {
        RoutingMetrics.Failovers.Add(1);
        RoutingLog.FailedOver(_logger, method.FullName, endpoint.Name, endpoint.Address, reason);
        _endpoints.OnDecision(RoutingDecisionKind.FailedOver, endpoint, method.FullName, reason);
    }

    private void OnRetryRefused(RpcMethod method, RpcEndpoint endpoint, string reason)
    {
        RoutingMetrics.RetriesRefused.Add(1);
        _endpoints.OnDecision(RoutingDecisionKind.RetryRefused, endpoint, method.FullName, reason);
    }

    /// <summary>Records what a fault says about the server's health.</summary>
    private void OnFault(RoutedCall call, RpcEndpoint endpoint, RpcFaultException fault, TimeSpan? duration)
    {
        if (RoutedCall.IsUnknownMethod(fault))
        {
            if (_unimplemented.TryAdd(call.Method, endpoint))
            {
                RoutingLog.MethodUnknown(_logger, endpoint.Name, endpoint.Address, call.Method.FullName);
            }

            return;
        }

        if (fault is { Status: RpcStatusCode.DeadlineExceeded, MayHaveExecuted: false })
        {
            // The call's deadline passed before anything was sent.
            return;
        }

        if (fault is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false })
        {
            _endpoints.OnUnreachable(endpoint, "it can't be reached");
        }

        _endpoints.Record(endpoint, duration, fault.Status switch
        {
            RpcStatusCode.Unavailable or RpcStatusCode.Internal or RpcStatusCode.Unknown or RpcStatusCode.DataLoss
                or RpcStatusCode.DeadlineExceeded => CallOutcome.Failed,

            // All calls with one key may go to the same server. It then refuses more calls than the others, but it isn't faulty.
            RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated or RpcStatusCode.ResourceExhausted
                when call.Request.AffinityKey is null => CallOutcome.Refused,
            _ => CallOutcome.Answered,
        });
    }

    private LatencyHistogram Latencies(RpcMethod method) => _latencies.GetOrAdd(method, static _ => new LatencyHistogram());
}
