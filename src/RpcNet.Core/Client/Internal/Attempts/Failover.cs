using RpcNet.Balancing;
using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>
/// Every decision of a call whose first attempt can't be sent or has failed: send, wait, pause or fail. The tables in
/// docs/call-services/failover.md states the rules.
/// <see cref="AttemptLoop"/> carries the decisions out.
/// </summary>
/// <remarks>It has no task, lock, clock or logger. The two runs of a hedged call share it, one at a time.</remarks>
internal sealed class Failover(CallTraits call, IServerView servers, RandomSource random)
{
    private const int MaxReconnects = 3;

    /// <summary>A call that waits for a connection notices a new server after at most this share of its wait.</summary>
    private const double LookShare = 0.2;

    /// <summary>How often a waiting call looks for new servers, and the first pause before it returns to a busy one.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>How long a call waits for a connection before it tries others: RFC 8305's Connection Attempt Delay.</summary>
    private static readonly TimeSpan MaxConnectWait = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a connecting server is a better hope than a busy one. A lost handshake packet costs over 1 s.</summary>
    private static readonly TimeSpan MaxExpectedConnect = TimeSpan.FromSeconds(2);

    /// <summary>How long a call waits to reconnect to a server that has fallen silent. The caller may know another one.</summary>
    private static readonly TimeSpan ReconnectAfterSilence = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReconnectAfterClose = TimeSpan.FromSeconds(1);

    /// <summary>As long as it takes to notice silence, which callers with their own failover must already allow for.</summary>
    private static readonly TimeSpan RestartForCall = TimeSpan.FromSeconds(2.5);

    /// <summary>A stream has more to lose, so it also waits for a .NET process that starts slowly.</summary>
    private static readonly TimeSpan RestartForStream = TimeSpan.FromSeconds(5);

    private readonly Dictionary<RpcEndpoint, Visit> _visits = [];
    private readonly FaultSummary _faults = new(call.Method);
    private readonly MemoryWait _memory = new(call);

    /// <summary>The servers that don't work for this call. Only they let it leave its <see cref="CallRoute"/>.</summary>
    private readonly HashSet<RpcEndpoint> _unfit = [];
    private readonly List<RpcEndpoint> _knownUnhealthy = [];

    /// <summary>The attempts that count against MaxAttempts, without the current one.</summary>
    private int _attempts;
    private int _returns;
    private int? _outage;
    private TimeSpan? _resolvingSince;
    private TimeSpan? _waitingSince;

    /// <summary>Until when a call that has lost all servers waits for one to come back.</summary>
    private TimeSpan? _restartUntil;

    /// <summary>When the call's own connection was lost. The target may no longer list that server.</summary>
    private TimeSpan? _lostAt;

    /// <summary>Until when a call that a stopping server has turned away dials for another replica at that address.</summary>
    private TimeSpan? _redialUntil;

    /// <summary>Whether both runs of a hedged call are under way.</summary>
    private bool _hasTwoRuns;

    /// <summary>Whether the call has tried all servers, and waits for one to come.</summary>
    private bool _isWaiting;

    /// <summary>Where the call stands with a server. The picker offers only those that are open, or have no visit.</summary>
    private enum Standing { Open, Running, Connecting, Lost, Unavailable, Busy, Tried }

    /// <summary>Whether a handler may have run for any attempt so far.</summary>
    public bool MayHaveExecuted { get => _faults.MayHaveExecuted; set => _faults.MayHaveExecuted = value; }

    /// <summary>The count of the whole call. A stream gets a new <see cref="Failover"/> whenever it has made progress.</summary>
    public LostServers Losses { get; init; } = new();

    /// <summary>Any thread may ask.</summary>
    public bool HasAttemptsLeft => _attempts + 1 < call.MaxAttempts;

    /// <summary>The servers that the picker must not offer.</summary>
    public RpcEndpoint[] Excluded =>
    [
        .. _visits.Where(static v => v.Value.Standing != Standing.Open).Select(static v => v.Key),
        .. Slots.Shunned,
        .. Foreign,
        .. UnfitForHedge,
    ];

    public SlotTurns Slots { get; } = new(call, servers, random);

    public bool HasUntriedServer => servers.HasRoom(Excluded);

    /// <summary>Whether connecting should shorten its backoff, because the call waits for nothing else.</summary>
    public bool IsUrgent => _isWaiting && (call.WaitsForReady || IsInOutage || servers.MayBeCutOff || ExpectsNewProcess);

    /// <summary>Whether a restarted server or another replica may answer at an address that has failed.</summary>
    private bool ExpectsNewProcess => _restartUntil is not null || _redialUntil is not null;

    /// <summary>If the target has answered other calls meanwhile, its servers refuse this one, and waiting won't help.</summary>
    private bool IsInOutage => _outage is not null && _outage == servers.RecentOutage;

    private IEnumerable<RpcEndpoint> Foreign =>
        call.Route.FindForeign(servers.Snapshot, s => _unfit.Contains(s) || servers.Lacks(s, call.Method) || Slots.Shunned.Contains(s));

    /// <summary>An unhealthy server's quick error would end a call that a healthy server is about to answer.</summary>
    private RpcEndpoint[] UnfitForHedge => servers.Snapshot.Avoided is [_, ..] avoided && IsRunning ? avoided : [];

    private bool IsRunning => With(Standing.Running).Count > 0;

    /// <summary>Whether a fault at one server ends a hedged call. Otherwise the call waits for the other server.</summary>
    public static bool EndsHedgedCall(RpcFaultException fault) => RetryPolicy.ForbidsRetry(fault) || fault is { ErrorName: not null }
        or { ValidationErrors.Count: > 0 }
        or { MayHaveExecuted: true, Status: not RpcStatusCode.Unavailable };

    /// <summary>Whether a call gives up an attempt at a silent server, and is sent again. Any thread may ask.</summary>
    public static bool Moves(in StuckAttempt attempt, IServerView servers)
    {
        var method = attempt.Method;
        var mayRunAgain = attempt.OnlyAsks || (method.Idempotent && attempt.HasAttemptsLeft);
        if (!mayRunAgain || attempt.IsCommitted)
        {
            return false;
        }

        // A key stays with its owner, so only a new connection to the owner helps.
        if (attempt.KeyOwner is { State: not RpcEndpointState.Gone } owner)
        {
            return servers.IsSteady(owner);
        }

        foreach (var server in servers.Snapshot.LastResort.Endpoints)
        {
            if (!servers.Lacks(server, method) && servers.IsSteady(server))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the route to ask the picker for after it has found nothing on the call's own; null if there's none.</summary>
    /// <remarks><see cref="Excluded"/> keeps the call on its route, so any server that it leaves open is allowed.</remarks>
    public CallRoute? FindWiderRoute()
    {
        var isNarrow = call.Route.IsSticky || call.Route.Canary is not null;
        return isNarrow && HasUntriedServer ? new CallRoute(call.Route.Key) : null;
    }

    /// <summary>Decides what the call does with the picker's offer, which is null if no server is left.</summary>
    public Step Next(Candidate? candidate, CallTime now) =>
        now.Remaining <= TimeSpan.Zero ? Expire(now)
        : candidate is { } offered ? Consider(offered, now)
        : FindServer(now);

    /// <summary>Notes a failed attempt, and returns whether the call may go on and at what cost.</summary>
    /// <param name="isCommitted">See <see cref="RetryState.IsCommitted"/>.</param>
    public RetryDecision Judge(FailedAttempt attempt, bool isCommitted, CallTime now)
    {
        _faults.Add(attempt);
        SetUnfit(attempt.Server, ShowsUnfit(attempt.Fault));
        _visits[attempt.Server] = new Visit(Standing.Tried);

        // A server that can never take the call must not end its wait for others.
        var isPassedBy = attempt.Fault is { Origin: FaultOrigin.Withheld, Status: not RpcStatusCode.ResourceExhausted };
        var hasOtherServer = ExpectsOtherServer(now) || (isPassedBy && With(Standing.Lost, Standing.Busy, Standing.Connecting).Count > 0);
        Losses.Add(attempt.Fault);
        var isFree = attempt.Fault.Loss is { IsOrderly: true } && call.MaxAttempts > 1;
        var hasAttemptsLeft = (HasAttemptsLeft || isFree) && Losses.Count < call.MaxAttempts;
        var state = new RetryState(call.Method.Idempotent, isCommitted, hasAttemptsLeft, hasOtherServer);
        return call.Advisor?.Decide(attempt.Fault, state, now.Remaining) ?? RetryPolicy.Decide(attempt.Fault, state);
    }

    /// <summary>Follows <see cref="Judge"/>, once the channel's budget has paid for the decision or has refused.</summary>
    public Step Continue(FailedAttempt attempt, RetryDecision decision, bool isPaid, CallTime now)
    {
        var fault = attempt.Fault;
        if (decision.Action == RetryAction.Fail || !isPaid)
        {
            return Fail(isPaid ? decision.Reason : "the retry budget is exhausted", attempt);
        }

        // Nothing has failed, so the call waits for the next connection as a new call does, however often that happens.
        var isFreeReconnect = decision is { Action: RetryAction.Reconnect, Cost: RetryCost.None };
        var isPlanned = fault.Message.EndsWith(Faults.MaxAge, StringComparison.Ordinal)
            || fault.Message.EndsWith(Faults.Idle, StringComparison.Ordinal);
        if (isFreeReconnect && isPlanned)
        {
            _visits.Remove(attempt.Server);
            _unfit.Remove(attempt.Server);
            return new Step(StepKind.Pick, "its connection has ended as planned");
        }

        var isSilent = fault.InnerException is TransportException { Error: TransportError.ConnectionIdle };
        var patience = attempt.Server.Resolved.Route?.ReconnectTime ?? (isSilent ? ReconnectAfterSilence : ReconnectAfterClose);
        if (decision.Action == RetryAction.Reconnect && !isSilent)
        {
            _lostAt = now.Time;
        }

        if (decision.Cost != RetryCost.None && fault.Loss is not { IsOrderly: true })
        {
            _attempts++;
        }

        // A member's address leads to that member alone, and the callers of RpcNet's own methods ask again themselves.
        var mayBeShared = attempt.Server.Resolved.Expected is null && servers.MayShareAddress(attempt.Server);
        var mayFindReplica = Faults.IsTurnedAway(fault) && mayBeShared && !BuiltInServices.Contains(call.Method);
        if (mayFindReplica)
        {
            // The time counts for all calls together, so that they fail at once if the address has no other replica.
            var left = (servers.FailingSince(attempt.Server) ?? now.Time) + Outage.Gap - now.Time;
            _redialUntil ??= now.Time + AtMostHalfOfTheRest(left, now);
        }

        _visits[attempt.Server] = decision.Action switch
        {
            RetryAction.Reconnect when mayFindReplica => new Visit(Standing.Lost),
            RetryAction.Reconnect => new Visit(Standing.Lost) { ReconnectUntil = now.Time + patience },
            RetryAction.Wait => new Visit(Standing.Busy) { Pause = decision.Pause },
            _ when fault is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false } => new Visit(Standing.Unavailable),
            _ => new Visit(Standing.Tried),
        };
        return new Step(StepKind.Pick, decision.Reason);
    }

    /// <summary>Notes that a server has answered with a ticket. That's no failure, so it costs nothing.</summary>
    public Step OnTicket(RpcEndpoint server, SlotTicket ticket, SlotRequest? sent)
    {
        if (Slots.FindResend(server, ticket, sent) is { } resend)
        {
            return resend;
        }

        if (_hasTwoRuns)
        {
            _hasTwoRuns = false;
            _visits[server] = new Visit(Standing.Busy);
            return new Step(StepKind.Fail, "a hedge doesn't wait for a slot") { Fault = SlotTickets.CreateRefusal(), Yields = true };
        }

        // When the call leaves the line, what it knew about the servers is out of date.
        _visits.Clear();
        _unfit.Clear();
        _returns = 0;
        _restartUntil = null;
        _redialUntil = null;
        _isWaiting = false;
        return Slots.Enter(server, ticket, sent);
    }

    /// <summary>Follows <see cref="StepKind.WaitForSlot"/>. The turn is null if the call has ended meanwhile.</summary>
    /// <param name="hasAttempt">Whether the picker has let the call go to the turn's server.</param>
    public Step OnTurn(LineTurn? turn, bool hasAttempt, CallTime now)
    {
        if (turn is null || now.Remaining <= TimeSpan.Zero)
        {
            return Expire(now);
        }

        if (turn.Kind == TurnKind.Stranded)
        {
            _restartUntil = now.Time + call.RestartTimeout;
        }

        return Slots.OnTurn(turn, hasAttempt);
    }

    /// <summary>Notes that one run of the call has ended.</summary>
    public void OnRunEnded() => _hasTwoRuns = false;

    /// <summary>Notes that connecting to a server that the call has passed over has succeeded or failed.</summary>
    public void OnConnectingEnded(RpcEndpoint server) => Reopen(With(Standing.Connecting).FindAll(s => s == server));

    /// <summary>Whether there's a server that the call hasn't tried. One that is only slow to connect counts.</summary>
    public bool ExpectsOtherServer(CallTime now) => HasUntriedServer || ExpectsConnection(now);

    public bool MayHedge(CallTime now) =>
        !(now.Remaining <= TimeSpan.Zero) && Slots.Route is null && HasAttemptsLeft && ExpectsOtherServer(now);

    public void OnHedged()
    {
        _attempts++;
        _hasTwoRuns = true;
        _faults.MayHaveExecuted = true;
    }

    private static TimeSpan AtMostHalfOfTheRest(TimeSpan wait, CallTime now) =>
        now.Remaining / 2 is { } half && half < wait ? half : wait;

    /// <summary>How much longer a call waits for a connection before it tries other servers.</summary>
    private static TimeSpan FindWait(Candidate candidate, CallTime now) =>
        candidate.Since + AtMostHalfOfTheRest(MaxConnectWait, now) - now.Time;

    private Step Consider(Candidate candidate, CallTime now)
    {
        var earlier = _visits.GetValueOrDefault(candidate.Server);
        if (earlier.Standing == Standing.Running)
        {
            return new Step(StepKind.Pick, "another attempt of the call is running there");
        }

        if (call.HasChosenServer)
        {
            return new Step(StepKind.Send, "the caller has chosen the server") { Slot = Slots.CreateRequest(candidate.Server) };
        }

        if (servers.Snapshot.Avoided.Contains(candidate.Server) && !_knownUnhealthy.Contains(candidate.Server))
        {
            // The picker may have chosen before the connection brought that news. If it offers the server again, it has no better.
            _knownUnhealthy.Add(candidate.Server);
            return new Step(StepKind.Pick, "it's unhealthy");
        }

        _faults.ConnectFailure = candidate.LastFailure ?? _faults.ConnectFailure;
        var isDown = candidate.Link is Link.Down or Link.Removed || candidate.LastFailure is not null;
        SetUnfit(candidate.Server, isDown || (candidate.Link != Link.Connected && _unfit.Contains(candidate.Server)));
        switch (candidate.Link)
        {
            case Link.Connecting:
                // Both times count from when connecting started, so only the first calls wait.
                var wait = FindWait(candidate, now);
                var expected = candidate.Since + AtMostHalfOfTheRest(MaxExpectedConnect, now);
                _visits[candidate.Server] = new Visit(Standing.Connecting)
                {
                    ReconnectUntil = earlier.ReconnectUntil,
                    ExpectedUntil = candidate.LastFailure is null ? expected : null,
                };
                return wait > TimeSpan.Zero && !HasMetNamesake(candidate.Server)
                    ? new Step(StepKind.WaitForCandidate, "connecting has only just started", wait)
                    : new Step(StepKind.PassOver, "connecting is slow");
            case Link.Silent:
                _visits[candidate.Server] = new Visit(Standing.Connecting);
                return new Step(StepKind.PassOver, "it doesn't answer");
            case Link.Removed:
            case Link.Down when _isWaiting && _faults.MostTelling is not null:
                // More attempts that can't be sent would only fill logs and traces.
                _visits[candidate.Server] = new Visit(Standing.Tried);
                return new Step(StepKind.Pick, "it can't be reached");
            default:
                _visits[candidate.Server] = new Visit(Standing.Running);
                var send = candidate.Link == Link.Connected ? new Step(StepKind.Send, "it's connected")
                    : _restartUntil is not null ? new Step(StepKind.SendIfConnected, "it waits for a restart")
                    : ExpectsOtherServer(now) ? new Step(StepKind.SendIfConnected, "other servers are left")
                    : new Step(StepKind.Send, "it's the last server");
                return send with { Slot = Slots.CreateRequest(candidate.Server) };
        }
    }

    /// <summary>The picker has found nothing. These are the call's hopes, the best one first.</summary>
    private Step FindServer(CallTime now)
    {
        _resolvingSince ??= now.Time;
        if (_resolvingSince + servers.ResolveWait - now.Time is { Ticks: > 0 } wait)
        {
            return new Step(StepKind.WaitForResolver, "the servers aren't known yet", wait);
        }

        var mayReturn = _returns < _attempts + MaxReconnects;
        _unfit.UnionWith(mayReturn ? [] : With(Standing.Lost));
        _unfit.UnionWith(With(Standing.Connecting).Where(s => IsTooSlow(s, now)));

        // Created before the check. Otherwise a server that comes in between would be reported as full.
        var shortage = servers.CreateShortageFault(Excluded);
        if (call.WaitsWhenFull && shortage.Status == RpcStatusCode.ResourceExhausted)
        {
            return new Step(StepKind.WaitInLine, "all servers have reached MaxCallsPerServer");
        }

        if (HasUntriedServer)
        {
            return new Step(StepKind.Pick, "a server has come");
        }

        // While an attempt ran at one server, another that was restarting may have come back.
        var restarted = _attempts > 0 ? With(Standing.Unavailable).FindAll(servers.IsConnected) : [];
        var returning = restarted.Count > 0 ? restarted : With(Standing.Lost);
        if (returning.Count > 0 && mayReturn)
        {
            _returns++;
            Reopen(returning);
            return new Step(StepKind.Pick, "a server may be back");
        }

        if (_faults.HasReachedServer && ExpectsConnection(now))
        {
            return new Step(StepKind.WaitForConnection, "an untried server is connecting", ShortestPause);
        }

        if (With(Standing.Busy) is { Count: > 0 } busy)
        {
            var pause = busy.Min(s => _visits[s].Pause) + BackOff.Growing(ShortestPause, _returns, LongestPause, random);
            if (_faults.MostTelling is { Fault.Message: Faults.FullBudget } refused)
            {
                if (_memory.FindPause(pause, now) is not { } longer)
                {
                    return Fail("it has waited long enough for memory", refused);
                }

                pause = longer;
            }

            _returns++;
            Reopen(busy);
            return new Step(StepKind.Pause, "all servers are busy", pause);
        }

        return WaitOrFail(shortage, now);
    }

    private Step WaitOrFail(RpcFaultException shortage, CallTime now)
    {
        var last = _faults.MostTelling;
        var isFull = shortage.Status == RpcStatusCode.ResourceExhausted;
        var isOutage = !isFull && !RetryPolicy.IsUnknownMethod(last?.Fault);

        // If a server has answered other calls and is gone again, it hasn't refused this one.
        if (isOutage && (_outage is null || !servers.Snapshot.All.Any(servers.IsConnected)))
        {
            _outage = servers.RecentOutage;
        }

        _restartUntil ??= FindRestartLimit(now);

        // The wait for a replacement leaves time, so that the caller learns the cause instead of DeadlineExceeded.
        var isShortOfTime = now.Remaining < call.Timeout / 2 || now.Remaining < 2 * ShortestPause;
        var awaitsReplacement = IsInOutage && _attempts == 0 && !isShortOfTime;
        var awaitsRestart = now.Time < _restartUntil;
        var awaitsReplica = now.Time < _redialUntil;
        var awaitsServer = awaitsReplacement || awaitsRestart || awaitsReplica;
        var waits = isOutage && (call.WaitsForReady || awaitsServer || servers.MayBeCutOff);
        if (waits)
        {
            _isWaiting = true;
            Reopen(With(Standing.Lost, Standing.Unavailable, Standing.Tried).FindAll(s => !servers.Lacks(s, call.Method)));
        }

        var step = Connecting(now).Count > 0 ? new Step(StepKind.WaitForConnection, "a server is connecting", FindLookInterval(now))
            : waits && awaitsRestart ? new Step(StepKind.WaitForRestart, "its servers may restart", FindLookInterval(now))
            : waits ? new Step(StepKind.Pause, call.WaitsForReady ? "it has WaitForReady" : "a server may come", ShortestPause)
            : last is not null && (!isFull || MayHaveExecuted) ? Fail("no other server is left", last)
            : new Step(StepKind.Fail, "no server can take it") { Fault = _faults.Conclude(shortage, server: null) };
        return step with { IsOutage = isOutage && !IsRunning };
    }

    /// <summary>Until when an idempotent call waits for a crashed server. RpcNet's own calls report the crash at once.</summary>
    private TimeSpan? FindRestartLimit(CallTime now)
    {
        var mayWait = call.Method.Idempotent && call.MaxAttempts > 1 && !BuiltInServices.Contains(call.Method);
        var limit = call.Method.Kind == RpcMethodKind.Unary ? RestartForCall : RestartForStream;
        var left = (_lostAt ?? servers.LastCrash) + limit - now.Time;
        if (!mayWait || !(left > TimeSpan.Zero) || servers.Snapshot.All.Any(servers.IsConnected))
        {
            return null;
        }

        return now.Time + AtMostHalfOfTheRest(left.Value, now);
    }

    /// <summary>
    /// Thousands of calls can wait out an outage. A connection wakes them itself, so they look for new servers ever
    /// less often.
    /// </summary>
    private TimeSpan FindLookInterval(CallTime now)
    {
        if (Connecting(now).Exists(s => _visits[s].ReconnectUntil is not null))
        {
            // That wait has a limit of its own.
            return ShortestPause;
        }

        _waitingSince ??= now.Time;
        var interval = (now.Time - _waitingSince.Value) * LookShare;
        if (now.Time < _restartUntil && now.Time + interval > _restartUntil)
        {
            interval = _restartUntil.Value - now.Time;
        }

        return TimeSpan.FromTicks(Math.Clamp(interval.Ticks, ShortestPause.Ticks, LongestPause.Ticks));
    }

    private Step Fail(string reason, FailedAttempt attempt)
    {
        var fault = _faults.Conclude(attempt.Fault, attempt.Server);
        if (Losses.Count >= call.MaxAttempts && call.MaxAttempts > 1)
        {
            fault = FaultSummary.BlameCall(fault, Losses.Count);
        }

        return new Step(StepKind.Fail, reason) { Fault = fault, Received = attempt.Received };
    }

    private Step Expire(CallTime now) => new(StepKind.Fail, "its deadline has passed")
    {
        Fault = Slots.Route is not null
            ? Faults.DeadlineExceeded(call.Method, MayHaveExecuted, "waiting for a free slot", cause: null)
            : _faults.CreateDeadlineFault(Connecting(now), servers.HasRoom([]) ? null : servers.CreateShortageFault([])),
    };

    private void SetUnfit(RpcEndpoint server, bool isUnfit) => _ = isUnfit ? _unfit.Add(server) : _unfit.Remove(server);

    /// <summary>A full server works. So does the owner of a sticky key, as long as calls reach its service.</summary>
    private bool ShowsUnfit(RpcFaultException fault) => fault switch
    {
        { Status: RpcStatusCode.ResourceExhausted } or { Origin: FaultOrigin.Backpressure } => false,
        { Origin: FaultOrigin.Server or FaultOrigin.Application } when call.Route is { IsRolledBack: true, IsSticky: false } => false,
        _ when !call.Route.IsSticky => true,
        { Origin: FaultOrigin.Connection } => false,
        _ => fault is { Status: RpcStatusCode.Unavailable or RpcStatusCode.Unimplemented, MayHaveExecuted: false },
    };

    /// <summary>A sticky call waits until connecting fails. Other calls wait for a first connection, which is often slow.</summary>
    private bool IsTooSlow(RpcEndpoint server, CallTime now) => now.Time >= _visits[server].ReconnectUntil
        || (!call.Route.IsSticky && (server.HasAnswered || !(now.Time < _visits[server].ExpectedUntil)));

    /// <summary>An agent can pose as many processes, and must not make a call wait for each.</summary>
    private bool HasMetNamesake(RpcEndpoint server) =>
        server.Resolved.Route is not null && _visits.Keys.Any(other => other != server && other.Hash == server.Hash);

    private bool ExpectsConnection(CallTime now) => Connecting(now).Exists(s => now.Time < _visits[s].ExpectedUntil);

    /// <summary>The servers whose connection the call still waits for.</summary>
    private List<RpcEndpoint> Connecting(CallTime now) =>
        With(Standing.Connecting).FindAll(s => !(now.Time >= _visits[s].ReconnectUntil));

    private List<RpcEndpoint> With(params Standing[] standings) =>
        [.. _visits.Where(v => standings.Contains(v.Value.Standing)).Select(static v => v.Key)];

    private void Reopen(List<RpcEndpoint> reopened) =>
        reopened.ForEach(s => _visits[s] = _visits[s] with { Standing = Standing.Open });

    /// <param name="ReconnectUntil">After a lost connection: until when the call waits for a new one.</param>
    /// <param name="ExpectedUntil">While connecting: until when the server counts as untried.</param>
    /// <param name="Pause">How long a busy server has asked the call to stay away.</param>
    private readonly record struct Visit(
        Standing Standing, TimeSpan? ReconnectUntil = null, TimeSpan? ExpectedUntil = null, TimeSpan Pause = default);
}
