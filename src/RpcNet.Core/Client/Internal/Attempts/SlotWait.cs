using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>
/// Takes one run of a call through its wait for a slot. It owns the run's seat in a line, reads the tickets and turns
/// that the run gets, and gives back what the call won't use. <see cref="Failover"/> decides what follows from them.
/// </summary>
/// <remarks>
/// Only its run may touch it, without holding the gate unless a member says so. It's a mutable struct, so that a call that
/// never waits allocates nothing for it. Don't copy it.
/// </remarks>
/// <param name="gate">Guards the call's <see cref="Failover"/>, which the two runs of a hedged call share.</param>
internal struct SlotWait(ClientCall call, Lock gate)
{
    /// <summary>Null until the run has waited.</summary>
    private SlotLines.Seat? _seat;

    private readonly SlotLines Lines => call.Channel.SlotLines;

    /// <summary>Returns the step that follows a ticket.</summary>
    public readonly Step TakeTicket(Failover failover, in Attempt attempt, SlotTicket ticket)
    {
        if (ticket.User != 0)
        {
            call.Joined ??= new JoinedCaller(attempt.Endpoint, ticket, call.Method, call.Channel.Picker, Lines);
        }

        Step step;
        lock (gate)
        {
            step = failover.OnTicket(attempt.Endpoint, ticket, attempt.Slot);
        }

        if (step.Yields)
        {
            Lines.Drop(attempt.Endpoint, ticket.Offer == SlotTickets.None ? ticket.Id : ticket.Offer);
        }

        return step;
    }

    /// <summary>Carries out <see cref="StepKind.WaitForSlot"/>. The task completes when the call has a turn.</summary>
    public Task EnterAsync(Failover failover, in Step step)
    {
        _seat ??= new SlotLines.Seat(Lines, call.Route, call.Lifetime);
        return _seat.EnterAsync(failover.Slots.Route!, step.Entry!);
    }

    /// <summary>Follows <see cref="EnterAsync"/>. Returns null if the wait has ended without a turn.</summary>
    /// <param name="attempt">An attempt at the turn's server; none if the call can't go there.</param>
    public readonly LineTurn? TakeTurn(Failover failover, out Attempt attempt)
    {
        attempt = default;
        var turn = _seat!.Turn;
        if (turn is { Kind: TurnKind.Offer or TurnKind.Visit } && failover.Slots.MayUse(turn))
        {
            attempt = call.Pick(turn);
        }

        return turn;
    }

    /// <summary>Returns null unless a call whose credentials have expired in its line can still run where it has joined.</summary>
    public readonly Step? ReturnToIssuer(Failover failover, RpcEndpoint server, RpcFaultException fault)
    {
        var isRejected = AttemptCredentials.AreRejectedBy(fault) && !call.IsCommitted;
        if (!isRejected || _seat is null || call.Joined?.CanReturnFrom(server) != true)
        {
            return null;
        }

        _seat.Leave();
        lock (gate)
        {
            return failover.Slots.MoveTo(call.Joined.Return());
        }
    }

    /// <summary>Notes a failed attempt. Returns null unless the call goes back to its line. The caller holds the gate.</summary>
    public readonly Step? ReturnToLine(Failover failover, RpcEndpoint server, RpcFaultException fault) =>
        failover.Slots.OnFault(server, fault, call.IsCommitted);

    /// <summary>Gives up the seat if the call has left its line. A call that uses a turn keeps it, because it may return.</summary>
    /// <param name="failover">Null while the call has had nothing to decide.</param>
    public readonly void LeaveIfOutOfLine(Failover? failover)
    {
        if (failover?.Slots.Route is null)
        {
            Leave();
        }
    }

    public readonly void Leave() => _seat?.Leave();

    /// <summary>Gives up the call's pass, because a server has run the call.</summary>
    public readonly void OnAnswer(RpcEndpoint server) => call.Joined?.Release(ranAt: server);

    /// <summary>Gives up the seat and the pass, if the run still has them.</summary>
    public readonly void End()
    {
        Leave();
        call.Joined?.Release(ranAt: null);
    }
}
