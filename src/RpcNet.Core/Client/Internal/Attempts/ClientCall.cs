using System.Runtime.ExceptionServices;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>One call with all of its attempts. They share the deadline, and the caller sees the outcome of one.</summary>
internal class ClientCall : ICallOwner
{
    /// <summary>How long a call waits to reconnect to a server that has fallen silent. The caller may know another server.</summary>
    private static readonly TimeSpan ReconnectAfterSilence = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a call waits to reconnect after its connection was closed or reset.</summary>
    private static readonly TimeSpan ReconnectAfterClose = TimeSpan.FromSeconds(1);

    private CallHistory? _history;
    private long _started;
    private bool _hasDeliveredMetadata;
    private volatile bool _isCommitted;

    /// <summary>Null while the object is pooled.</summary>
    public ChannelContext Router { get; private set; } = null!;

    public RpcMethod Method { get; private set; } = null!;

    public RpcCallOptions? Options { get; private set; }

    /// <summary>The server that the caller has chosen; usually null. Such a call has one attempt.</summary>
    public RpcEndpoint? OnlyServer { get; private set; }

    /// <summary>Whether there can never be another server for this call.</summary>
    public bool HasOneServer { get; private set; }

    /// <summary>Cancels the attempts and the waits between them.</summary>
    public CancellationToken CancellationToken { get; set; }

    public bool IsCancelled => CancellationToken.IsCancellationRequested;

    public TimeSpan? Timeout { get; private set; }

    public TimeSpan? Remaining => Timeout is { } limit ? limit - Router.Time.GetElapsedTime(_started) : null;

    /// <remarks>A cluster's registry may have another clock than the channel.</remarks>
    public long? Deadline => Timeout is { } limit && Router.Selector.Pool.IsFixed ? Deadlines.After(limit, Router.Time, _started) : null;

    public bool WaitsForReady => Options is { WaitForReady: true };

    /// <summary>Whether a handler may have run for any attempt so far.</summary>
    public bool MayHaveExecuted { get; set; }

    /// <summary>The metadata of the attempt that counts.</summary>
    public ReceivedMetadata? Received { get; set; }

    /// <summary>Null unless a listener measures the call.</summary>
    public ClientSpan? Span { get; set; }

    /// <summary>Whether anything has happened besides a first attempt.</summary>
    public bool HasHistory => _history is not null;

    public CallHistory History => _history ??= new CallHistory();

    public ConnectionWait ConnectionWait =>
        HasOneServer && WaitsForReady ? ConnectionWait.UntilReady
        : !HasOneServer && Router?.Selector.Endpoints.Length > 1 ? ConnectionWait.None
        : ConnectionWait.Once;

    public bool SurvivesRefusal => OnlyServer is null && (!HasOneServer || WaitsForReady);

    public bool IsOrphaned => Router is { IsClosed: true };

    private IRetryAdvisor? Advisor => (IRetryAdvisor?)Options?.Advisor;

    private bool IsCommitted => Advisor?.IsCommitted ?? _isCommitted;

    public void Start(ChannelContext router, RpcMethod method, RpcCallOptions? options, RpcEndpoint? onlyServer, CancellationToken cancellationToken)
    {
        var handled = RpcContextAccessor.Current;
        handled?.OnNestedCall();
        router.Budget.Earn();
        (Router, Method, Options, OnlyServer, CancellationToken) = (router, method, options, onlyServer, cancellationToken);
        HasOneServer = onlyServer is not null || router.Selector.Pool.IsFixed;
        Timeout = CallTimeouts.Of(method, options, router.DefaultTimeout, handled);
        _started = Timeout is null ? 0 : router.Time.GetTimestamp();
    }

    public bool CanMove() =>
        Router is { } router && Method.Idempotent && !HasOneServer && !IsCommitted && HasAttemptsLeft(router) && router.Picker.HasConnectedServer(Method);

    public bool HasAttemptsLeft(ChannelContext router) => (_history?.Attempts ?? 0) + 1 < router.Retries.MaxAttempts;

    /// <summary>Ties the call to its current attempt, because a stream has begun that can't be repeated.</summary>
    public void Commit() => _isCommitted = true;

    /// <summary>Forgets the earlier attempts, because a stream has made progress.</summary>
    public void OnProgress() => (_history, MayHaveExecuted) = (Advisor is null ? null : _history, true);

    public CallSetup SetupOf(in Attempt attempt) =>
        new(this, Options?.Metadata, attempt.Received) { IsForwarded = Options is { IsForwarded: true }, Scope = Options?.Scope };

    /// <summary>Starts the first attempt, or the next one.</summary>
    public ValueTask<Attempt> PickAsync()
    {
        if (HasHistory || Router.IsClosed)
        {
            ThrowIfEnded();
        }

        return Router.Picker.PickAsync(this);
    }

    /// <summary>Makes attempts until one succeeds or <see cref="RetryPolicy"/> ends the call.</summary>
    /// <param name="first">The first of these attempts.</param>
    /// <param name="send">Sends an attempt.</param>
    public async ValueTask<(T Result, ReceivedMetadata? Received)> RunAsync<T>(ValueTask<Attempt> first, Func<Attempt, ValueTask<T>> send)
    {
        for (var attempt = await first.ConfigureAwait(false); ; attempt = await PickAsync().ConfigureAwait(false))
        {
            try
            {
                var result = await send(attempt).ConfigureAwait(false);
                Router.Recorder.OnAnswer(this, attempt);
                return (result, attempt.Received);
            }
            catch (RpcFaultException fault)
            {
                ContinueAfter(attempt, fault);
            }
            finally
            {
                attempt.Dispose();
            }
        }
    }

    /// <summary>Waits for the call's outcome, and passes the server's metadata to the caller.</summary>
    public async ValueTask<T> FinishAsync<T>(ValueTask<(T Result, ReceivedMetadata? Received)> running)
    {
        try
        {
            (var result, Received) = await running.ConfigureAwait(false);
            return result;
        }
        finally
        {
            Finish();
        }
    }

    /// <summary>Records a failed attempt, and returns if the call is to be sent again.</summary>
    /// <exception cref="RpcFaultException">The call ends with this fault.</exception>
    public void ContinueAfter(in Attempt attempt, RpcFaultException fault)
    {
        if (Advisor?.TakeProgress() == true)
        {
            _history = null;
        }

        var (history, recorder, server) = (History, Router.Recorder, attempt.Endpoint);
        if (fault.MayHaveExecuted)
        {
            MayHaveExecuted = true;
        }

        Span?.Server ??= server.Address;
        recorder.OnFault(this, attempt, fault);
        history.Add(attempt, fault, isKnownServer: HasOneServer || server.HasAnswered || Router.Selector.Pool.WatchesHealth);
        history.Servers.Add(server);
        history.Servers.AllowConnected();
        var hasOther = Router.Picker.ExpectsOtherServer(this);
        var state = new RetryState(Method.Idempotent, IsCommitted || OnlyServer is not null || IsOrphaned, HasAttemptsLeft(Router), hasOther, Router.WaitsForBusyServers);
        var decision = Advisor?.Decide(fault, state, Remaining) ?? RetryPolicy.Decide(fault, state);
        if (decision.Cost == RetryCost.Budget && !Router.Budget.TryTake())
        {
            recorder.OnRetryRefused(Method, server, fault.Message, isHedge: false);
            decision = new(RetryAction.Fail, RetryCost.None, "the retry budget is exhausted");
        }

        recorder.OnDecided(Method, fault, decision);
        if (decision.Action == RetryAction.Fail)
        {
            ExceptionDispatchInfo.Throw(Conclude(fault, attempt.Received));
        }

        Span?.OnAttemptFailed(server.Address, fault.Status);
        var patience = fault.InnerException is TransportException { Error: TransportError.ConnectionIdle } ? ReconnectAfterSilence : ReconnectAfterClose;
        history.Servers.Add(
            server,
            decision.Action,
            decision.Action == RetryAction.Reconnect ? Deadlines.After(patience, Router.Time) : long.MaxValue,
            wasUnavailable: fault is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false });
        if (decision.Action == RetryAction.Wait)
        {
            history.AddPause(decision.Pause);
        }

        if (decision.Cost != RetryCost.None)
        {
            history.Attempts++;
            recorder.OnRetried(Method, server, fault.Message, hasOther);
        }
        else if (hasOther)
        {
            recorder.OnFailedOver(Method, server, fault.Message);
        }
    }

    /// <summary>
    /// Returns the fault that the caller sees. It says that a handler may have run if that's true of any attempt. An application's answer
    /// keeps its message; other faults name the servers tried.
    /// </summary>
    public RpcFaultException Conclude(RpcFaultException fault, ReceivedMetadata? received)
    {
        Received = received;
        var namesServers = AttemptRecorder.OutcomeOf(fault) == CallOutcome.Failed || RetryPolicy.IsUnknownMethod(fault);
        var message = namesServers ? History.Describe(Method, fault) : fault.Message;
        return message == fault.Message && (fault.MayHaveExecuted || !MayHaveExecuted) ? fault : Restate(fault, message);
    }

    public RpcFaultException Restate(RpcFaultException fault, string message) => fault.Restate(message, MayHaveExecuted);

    /// <summary>Passes the server's metadata to the caller, once.</summary>
    public void DeliverMetadata()
    {
        if (!_hasDeliveredMetadata && Received?.Metadata is { } metadata)
        {
            _hasDeliveredMetadata = true;
            Options!.OnResponseMetadata?.Invoke(metadata);
        }
    }

    /// <summary>Passes the rest of the server's metadata to the caller, when the call has ended.</summary>
    public void Finish()
    {
        DeliverMetadata();
        if (Received?.Trailers is { } trailers)
        {
            Options!.OnTrailers?.Invoke(trailers);
        }
    }

    /// <summary>Throws if the call was cancelled, its deadline has passed or its channel was closed.</summary>
    public void ThrowIfEnded()
    {
        CancellationToken.ThrowIfCancellationRequested();
        Router.ThrowIfClosed(hasStarted: HasHistory, MayHaveExecuted);
        if (Remaining <= TimeSpan.Zero)
        {
            var connecting = History.Servers.Connecting(Router.Time.GetTimestamp());
            var occasion = connecting.Count == 0
                ? ""
                : $" while connecting to {string.Join(", ", connecting.Take(5).Select(static c => $"{c.Server.Name} at {c.Server.Address}"))}";
            throw new RpcFaultException(RpcStatusCode.DeadlineExceeded, $"The deadline of {Method.FullName} passed{occasion}.", innerException: History.Fault)
            {
                MayHaveExecuted = MayHaveExecuted,
                Origin = FaultOrigin.Local,
            };
        }
    }

    /// <summary>Waits for a task, but no longer than a limit and the deadline. Returns whether it has ended.</summary>
    public async ValueTask<bool> WaitAsync(Task task, TimeSpan limit)
    {
        var rest = Remaining;
        var lastsToDeadline = rest <= limit;
        await task.WaitAsync(Deadlines.RoundUp(lastsToDeadline ? rest!.Value : limit), Router.Time, CancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        CancellationToken.ThrowIfCancellationRequested();
        if (lastsToDeadline && !task.IsCompleted)
        {
            // Timers may fire a little early.
            Timeout = TimeSpan.Zero;
        }

        return task.IsCompleted;
    }

    /// <summary>Waits, but no longer than the deadline.</summary>
    public async ValueTask PauseAsync(TimeSpan pause) => await WaitAsync(new TaskCompletionSource().Task, pause).ConfigureAwait(false);

    /// <summary>Drops what belongs to the caller, before the object is used for another call.</summary>
    protected void Reset()
    {
        (Router, Options, OnlyServer, CancellationToken) = (null!, null, null, default);
        Span = null;
        (_history, Received, MayHaveExecuted, _hasDeliveredMetadata) = (null, null, false, false);
    }
}
