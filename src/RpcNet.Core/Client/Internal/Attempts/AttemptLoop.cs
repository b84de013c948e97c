using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Sends one attempt of a call.</summary>
internal delegate ValueTask<AttemptResult<T>> SendAttempt<T>(Attempt attempt);

/// <summary>How a run of the <see cref="AttemptLoop"/> has ended, with the metadata of the attempt that counts.</summary>
internal readonly record struct RunOutcome<T>(T Result, RpcFaultException? Fault, ReceivedMetadata? Received)
{
    /// <summary>The attempt of a response stream, which the stream disposes.</summary>
    public Attempt Attempt { get; init; }
}

/// <summary>
/// Makes the attempts of one call, whatever its kind. It tells <see cref="Failover"/> what happens, awaits what that
/// asks for, and reports it. It decides nothing.
/// </summary>
/// <remarks>A hedged call has two runs at the same time.</remarks>
internal sealed class AttemptLoop(ClientCall call)
{
    private readonly Lock _gate = new();
    private readonly ChannelContext _channel = call.Channel;

    /// <summary>For each server that the call has found connecting, a task that completes when connecting has ended.</summary>
    private readonly Dictionary<RpcEndpoint, Task> _connecting = [];
    private Failover? _failover;
    private LostServers? _losses;
    private bool _hasItems;

    /// <summary>When the latest attempt of a response stream was sent, and whether it has had an item.</summary>
    private (TimeSpan SentAt, bool HasItems)? _stream;

    /// <summary>Null while the call has nothing to decide. Any thread may ask.</summary>
    public bool? HasAttemptsLeft => _failover?.HasAttemptsLeft;

    private Failover Failover => _failover ??= new Failover(call.Traits, _channel.Picker, Pool.Random)
    {
        MayHaveExecuted = _hasItems,
        Losses = _losses ??= new LostServers(),
    };

    private EndpointPool Pool => _channel.Selector.Pool;

    private CallTime Now => new(Pool.Time.GetElapsedTime(0), call.Deadline.Remaining);

    /// <summary>Makes attempts until one succeeds or the call fails.</summary>
    /// <param name="send">Sends an attempt. If it opens a response stream, the stream disposes the attempt later.</param>
    /// <param name="attempt">What the picker has offered, which may be nothing. The loop takes it over.</param>
    /// <param name="isReady">Whether that attempt can be sent at once.</param>
    /// <param name="setback">What has become of that attempt, if it was sent already.</param>
    /// <param name="onSending">Learns the server of each attempt.</param>
    public async ValueTask<RunOutcome<T>> RunAsync<T>(
        SendAttempt<T> send,
        Attempt attempt,
        bool isReady = false,
        Setback? setback = null,
        Action<RpcEndpoint>? onSending = null)
    {
        var slots = new SlotWait(call, _gate);
        var hasFailed = false;
        call.Tracker.OnRunStarted(isMeasured: call.Span is not null);
        try
        {
            var step = setback is { } first ? OnSetback(attempt, first, slots)
                : isReady ? new Step(StepKind.Send, "it's the first attempt")
                : Decide(attempt, hasWaitedForIt: false);
            while (step.Kind != StepKind.Fail)
            {
                call.Tracker.OnStep(call, step);
                if (step.Kind == StepKind.WaitForSlot)
                {
                    attempt.Dispose();
                    attempt = default;
                    await call.WaitAsync(slots.EnterAsync(Failover, step), limit: null).ConfigureAwait(false);
                    var turn = slots.TakeTurn(Failover, out attempt);
                    step = OnTurn(turn, attempt.Exists);
                    continue;
                }

                slots.LeaveIfOutOfLine(_failover);
                if (step.Kind is not (StepKind.Send or StepKind.SendIfConnected))
                {
                    var awaited = FindAwaited(step, attempt) ?? Task.CompletedTask;
                    await call.WaitAsync(awaited, step.Duration).ConfigureAwait(false);
                    if (step.Kind != StepKind.WaitForCandidate)
                    {
                        // Cleared first, because picking can throw.
                        attempt.Dispose();
                        attempt = default;
                        attempt = step.Kind == StepKind.WaitInLine
                            ? await call.Line!.WaitAsync(call, HasServers).ConfigureAwait(false)
                            : Pick();
                    }

                    step = Decide(attempt, hasWaitedForIt: step.Kind == StepKind.WaitForCandidate);
                    continue;
                }

                Setback next;
                try
                {
                    if (step.Kind == StepKind.SendIfConnected)
                    {
                        attempt = attempt with { StartedAt = Pool.Time.GetTimestamp() };
                        await attempt.Subchannel.ConnectAsync(ConnectionWait.None, call.CancellationToken).ConfigureAwait(false);
                    }

                    call.Tracker.OnSending(step.Slot);
                    onSending?.Invoke(attempt.Endpoint);
                    attempt = call.Begin(attempt with { Slot = step.Slot });
                    if (call.HasResponseStream)
                    {
                        _stream = (Now.Time, HasItems: false);
                    }

                    var result = await AttemptCredentials.SendAsync(call, attempt, send).ConfigureAwait(false);
                    if (result.Ticket is null)
                    {
                        var outcome = new RunOutcome<T>(result.Value, Fault: null, attempt.Received) { Attempt = attempt };
                        _channel.Recorder.OnAnswer(call, attempt);
                        slots.OnAnswer(attempt.Endpoint);
                        attempt = call.HasResponseStream ? default : attempt;
                        return outcome;
                    }

                    next = new Setback(Fault: null, result.Ticket);
                }
                catch (RpcFaultException fault)
                {
                    next = new Setback(fault);
                }

                step = OnSetback(attempt, next, slots);
            }

            hasFailed = true;
            return new RunOutcome<T>(default!, step.Fault, step.Received);
        }
        finally
        {
            call.Tracker.OnRunEnding();
            attempt.Dispose();
            slots.End();
            call.Tracker.OnRunEnded(hasFailed, call.Deadline);
            lock (_gate)
            {
                _failover?.OnRunEnded();
            }
        }
    }

    /// <summary>Forgets the earlier attempts, because a stream has made progress. An advisor measures progress itself.</summary>
    public void OnItems()
    {
        _hasItems = true;
        _stream = (_stream!.Value.SentAt, HasItems: true);
        _failover = call.Advisor is null ? null : _failover;
        _failover?.MayHaveExecuted = true;
    }

    /// <summary>Pays for a second run while the first waits for a server. Returns false if the call can't have one.</summary>
    public bool TryStartHedge(RpcEndpoint slow)
    {
        lock (_gate)
        {
            ReportConnections();
            if (!Failover.MayHedge(Now))
            {
                return false;
            }

            var isPaid = _channel.Budget.TryTake();
            if (isPaid)
            {
                Failover.OnHedged();
                return true;
            }
        }

        _channel.Recorder.OnRetryRefused(call.Method, slow, $"{slow.Name} hasn't answered", isHedge: true);
        return false;
    }

    /// <summary>Returns an attempt at a server that the call may use, or none.</summary>
    public Attempt Pick()
    {
        RpcEndpoint[] excluded;
        lock (_gate)
        {
            CheckChannel();
            excluded = Failover.Excluded;
        }

        // Outside of the lock, because balancers and event handlers are the application's code.
        var attempt = call.Pick(excluded);
        if (attempt.Exists)
        {
            return attempt;
        }

        CallRoute? wider;
        lock (_gate)
        {
            wider = Failover.FindWiderRoute();
        }

        return wider is null ? attempt : call.Pick(excluded, wider);
    }

    private bool HasServers()
    {
        lock (_gate)
        {
            return _channel.Selector.FindWorthWaitingFor(Failover.Excluded).Count > 0;
        }
    }

    private Step Decide(in Attempt attempt, bool hasWaitedForIt)
    {
        Step step;
        bool failsOver;
        lock (_gate)
        {
            CheckChannel();
            var hasJustEnded = hasWaitedForIt && !_connecting.ContainsKey(attempt.Endpoint);
            var pending = hasJustEnded ? null : attempt.Lease?.Subchannel.StartConnecting(Failover.IsUrgent);
            if (pending is { Ended: var ended })
            {
                _connecting[attempt.Endpoint] = ended;
            }

            step = Failover.Next(attempt.Exists ? ToCandidate(attempt, pending) : null, Now);
            failsOver = step.Kind == StepKind.PassOver && Failover.HasUntriedServer;
        }

        _channel.Recorder.OnStep(call.Method, step, failsOver ? attempt.Endpoint : null);
        return step;
    }

    private Step OnSetback(in Attempt attempt, Setback setback, in SlotWait slots)
    {
        call.Tracker.OnUnanswered(setback.Fault is { MayHaveExecuted: true });
        call.Credentials?.OnFault(setback.Fault);
        if (setback.Ticket is not null && !call.IsBound)
        {
            return slots.TakeTicket(Failover, attempt, setback.Ticket);
        }

        var fault = setback.GetFault();
        return slots.ReturnToIssuer(Failover, attempt.Endpoint, fault) ?? OnFault(attempt, fault, slots);
    }

    private Step OnFault(in Attempt attempt, RpcFaultException fault, in SlotWait slots)
    {
        var server = attempt.Endpoint;
        var isUnanswered = fault.Origin == FaultOrigin.Connection || fault.Status == RpcStatusCode.DeadlineExceeded;
        if (attempt.Slot is { OnlyAsks: true } && isUnanswered)
        {
            fault = fault.Restate(fault.Message, mayHaveExecuted: false);
        }

        call.Span?.Server ??= server.Address;
        _channel.AgentBorder?.Mark(fault);
        _channel.Recorder.OnFault(call, attempt, fault);
        var isKnownServer = call.HasOneServer || server.HasAnswered || Pool.WatchesHealth;
        var failed = new FailedAttempt(server, fault, attempt.Received, isKnownServer);
        RetryDecision decision;
        Step step;
        bool hasOtherServer;
        lock (_gate)
        {
            ForgetEarlierAttempts(fault);
            ReportConnections();
            if (slots.ReturnToLine(Failover, server, fault) is { } back)
            {
                return back;
            }

            decision = Failover.Judge(failed, call.IsCommitted, Now);
            var isPaid = decision.Cost != RetryCost.Budget || _channel.Budget.TryTake();
            step = Failover.Continue(failed, decision, isPaid, Now);
            hasOtherServer = Failover.ExpectsOtherServer(Now);
        }

        _channel.Recorder.OnDecided(call, failed, decision.Cost, step, hasOtherServer);
        return step;
    }

    /// <summary>A stream may live for weeks. What it has learned about its servers must not add up over that time.</summary>
    private void ForgetEarlierAttempts(RpcFaultException fault)
    {
        var hasProgressed = call.Advisor?.TakeProgress() ?? false;
        var hasRun = _stream is not null && fault.MayHaveExecuted;
        var wasSteady = hasRun && LostServers.IsSteady(Now.Time - _stream!.Value.SentAt, _stream.Value.HasItems);
        if (wasSteady)
        {
            _losses?.Clear();
        }

        var wasStopped = hasRun && fault.Loss is { IsOrderly: true };
        if (hasProgressed || wasSteady || wasStopped)
        {
            _failover = null;
        }
    }

    private Step OnTurn(LineTurn? turn, bool hasAttempt)
    {
        Step step;
        lock (_gate)
        {
            CheckChannel();
            step = Failover.OnTurn(turn, hasAttempt, Now);
        }

        _channel.Recorder.OnStep(call.Method, step, passedOver: null);
        return step;
    }

    private Task? FindAwaited(Step step, in Attempt attempt)
    {
        lock (_gate)
        {
            return step.Kind switch
            {
                StepKind.WaitForCandidate => _connecting.GetValueOrDefault(attempt.Endpoint),
                StepKind.WaitForConnection when _connecting.Count > 0 => Task.WhenAny(_connecting.Values),
                StepKind.WaitForResolver => Pool.Start(),
                StepKind.WaitForRestart => _channel.ConnectionsChanged.Next,
                StepKind.Pause => new TaskCompletionSource().Task,
                _ => null,
            };
        }
    }

    /// <summary>Takes in what has happened to the channel and its connections.</summary>
    private void CheckChannel()
    {
        _channel.ThrowIfClosed(hasStarted: true, Failover.MayHaveExecuted);
        ReportConnections();
    }

    private void ReportConnections()
    {
        foreach (var (server, ended) in _connecting)
        {
            if (ended.IsCompleted)
            {
                _connecting.Remove(server);
                Failover.OnConnectingEnded(server);
            }
        }
    }

    private Candidate ToCandidate(in Attempt attempt, PendingConnection? pending) => pending switch
    {
        { StartedAt: { } started, LastFailure: var failure } =>
            new(attempt.Endpoint, Link.Connecting, Pool.Time.GetElapsedTime(0, started), failure),
        not null => new(attempt.Endpoint, Link.Silent),
        _ when attempt.Lease is null => new(attempt.Endpoint, Link.Removed),
        _ => new(attempt.Endpoint, attempt.Subchannel.IsConnected ? Link.Connected : Link.Down),
    };
}
