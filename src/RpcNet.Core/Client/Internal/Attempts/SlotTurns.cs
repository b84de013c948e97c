using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>The part of <see cref="Failover"/> that takes a call into its <see cref="SlotLine"/> and through its turns.</summary>
internal sealed class SlotTurns(CallTraits call, IServerView servers, RandomSource random)
{
    /// <summary>How often a call returns to its line from a last server that is unavailable. It may be about to restart.</summary>
    private const int MaxReturns = 3;

    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(4);

    private readonly List<RpcEndpoint> _refusedBy = [];
    private readonly List<RpcEndpoint> _failedAt = [];
    private LineTurn? _turn;
    private int _rests;
    private int _returns;
    private bool _needsArguments;
    private bool _hasWaited;

    /// <summary>Whether a queue has let the call in, or a handler has run it. A full queue then doesn't refuse it.</summary>
    private bool _isAdmitted;

    /// <summary>The call's line; null while it's in none and has no turn.</summary>
    public LineRoute? Route { get; private set; }

    /// <summary>Outside of its line, a call avoids failing servers only if it can wait for MaxCallsPerServer.</summary>
    public List<RpcEndpoint> Shunned => call.WaitsWhenFull ? servers.FindShunned(call.Route, call.Method) : [];

    private long Ticket => _isAdmitted ? SlotTickets.Admitted : SlotTickets.None;

    /// <summary>The first question has the arguments, unless they're large, so that an invalid call doesn't wait.</summary>
    private SlotRequest Ask =>
        new(_needsArguments || !_isAdmitted ? SlotMode.AskWithArguments : SlotMode.Ask, Ticket) { IsInvited = _needsArguments };

    /// <summary>Among waiting calls, a call only asks. It then can't overtake them, or be lost with the server.</summary>
    public SlotRequest CreateRequest(RpcEndpoint server)
    {
        var expectsWait = _hasWaited || servers.HasLine(server, call.Method);
        return expectsWait && servers.TakesAsks(server, call.Method) ? Ask : new SlotRequest(SlotMode.Run, Ticket);
    }

    /// <summary>Returns a step that sends the call to the same server again, or null if the call has to wait.</summary>
    public Step? FindResend(RpcEndpoint server, SlotTicket ticket, SlotRequest? sent)
    {
        if (ticket.Id == SlotTickets.AskFirst)
        {
            return Send(_needsArguments ? Ask : new SlotRequest(SlotMode.Ask, Ticket), "its request is large");
        }

        if (ticket.Id == SlotTickets.NeedsArguments)
        {
            if (sent!.Mode == SlotMode.Ask && _hasWaited)
            {
                _needsArguments = true;
                return Send(Ask, "the server needs its arguments");
            }

            Leave();
            return Send(new SlotRequest(SlotMode.Run, Ticket) { IsInvited = true }, "the server needs its arguments");
        }

        var isFirst = Route is null && !servers.HasLine(server, call.Method);
        return ticket.Offer != SlotTickets.None && isFirst ? SendWithOffer(ticket.Offer, ticket.ServerId) : null;
    }

    public Step Enter(RpcEndpoint server, SlotTicket ticket, SlotRequest? sent)
    {
        var isCounted = ticket.Offer == SlotTickets.None && sent is null or { Ticket: SlotTickets.None };
        var side = new CallRoute(Key: null, call.Route.Canary, call.Route.IsCanary);
        _failedAt.Remove(server);
        _isAdmitted = true;
        _hasWaited = true;
        var only = call.WaitsAnywhere ? null : server;
        Route ??= new LineRoute(call.Method, side, only, [.. _failedAt]) { IsChosen = call.HasChosenServer };
        return Wait(new LineEntry(server, ticket, isCounted));
    }

    /// <summary>Moves a call that has left its line into the line for one server. It keeps its age.</summary>
    public Step MoveTo(LineRoute route)
    {
        Route = route;
        return Wait(new LineEntry(route.Only!));
    }

    /// <summary>Whether the call may use its turn. A server may have begun to fail since the line has looked.</summary>
    public bool MayUse(LineTurn turn) =>
        !Route!.FindShunned(servers).Contains(turn.Server.Endpoint) || Route.FindReachable(servers).Contains(turn.Server.Endpoint);

    /// <param name="hasAttempt">Whether the picker has let the call go to the turn's server.</param>
    public Step OnTurn(LineTurn turn, bool hasAttempt)
    {
        if (turn.Kind is TurnKind.Refused or TurnKind.Stranded)
        {
            _isAdmitted = turn.Kind == TurnKind.Stranded;
            Leave();
            return new Step(StepKind.Pick, _isAdmitted ? "its line has no server for it" : "another caller has taken its place");
        }

        if (!hasAttempt)
        {
            return Wait(new LineEntry(turn.Server.Endpoint));
        }

        _turn = turn;
        if (turn.Kind == TurnKind.Offer)
        {
            return SendWithOffer(turn.Offer, turn.ServerId);
        }

        return Send(turn.Server.TakesAsks ? Ask : new SlotRequest(SlotMode.Run, Ticket), "the server doesn't know of its line");
    }

    /// <summary>Notes a failed attempt. Returns the way back into the line, or null if the usual rules apply.</summary>
    public Step? OnFault(RpcEndpoint server, RpcFaultException fault, bool isCommitted)
    {
        if (_turn is not null && !isCommitted && IsRefusal(fault, _turn) && ShouldReturn(_turn, server, fault))
        {
            return Wait(new LineEntry(server, Rest: BackOff.Growing(SlotLine.ShortestRest, _rests++, LongestRest, random)));
        }

        Leave();
        _isAdmitted |= fault.MayHaveExecuted;
        if (fault is { MayHaveExecuted: true, Origin: not FaultOrigin.Connection } && !_failedAt.Contains(server))
        {
            _failedAt.Add(server);
        }

        return null;
    }

    /// <summary>Whether a fault is about the server, and not about the call.</summary>
    private static bool IsRefusal(RpcFaultException fault, LineTurn turn) => fault switch
    {
        { MayHaveExecuted: true } or { ErrorName: not null } or { Origin: FaultOrigin.Local } => false,
        { Origin: FaultOrigin.Withheld } => true,

        // Another server has already accepted the call.
        { Origin: FaultOrigin.Server } when turn.Kind == TurnKind.Visit => true,
        _ => fault.Status is RpcStatusCode.Unavailable or RpcStatusCode.ResourceExhausted or RpcStatusCode.Unimplemented,
    };

    private static Step Send(SlotRequest request, string reason) => new(StepKind.Send, reason) { Slot = request };

    private static Step SendWithOffer(long offer, long serverId) =>
        Send(new SlotRequest(SlotMode.Run, offer) { IsInvited = true, ServerId = serverId }, "it has a slot there");

    /// <summary>A call that all servers refuse must not wait until its deadline.</summary>
    private bool ShouldReturn(LineTurn turn, RpcEndpoint server, RpcFaultException fault)
    {
        if (fault.Origin is FaultOrigin.Connecting or FaultOrigin.Connection or FaultOrigin.Backpressure)
        {
            return true;
        }

        if (!_refusedBy.Contains(server))
        {
            _refusedBy.Add(server);
        }

        if (turn.Servers.Any(s => !_refusedBy.Contains(s.Endpoint)))
        {
            return true;
        }

        _returns++;
        return fault.Status == RpcStatusCode.Unavailable && _returns <= MaxReturns;
    }

    private Step Wait(LineEntry entry)
    {
        _turn = null;
        return new Step(StepKind.WaitForSlot, "all slots are in use") { Entry = entry };
    }

    private void Leave()
    {
        _turn = null;
        Route = null;
    }
}
