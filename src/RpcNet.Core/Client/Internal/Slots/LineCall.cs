using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>A call in a <see cref="SlotLine"/>. Only the line changes it.</summary>
/// <param name="onTurn">Tells the call what to do next. It must not call the line back.</param>
internal sealed class LineCall(CallRoute route, Action<LineTurn> onTurn) : Waiter
{
    public CallRoute Route => route;

    /// <summary>Names the call's group. It stays when the call leaves, because the call may return.</summary>
    public object? GroupKey { get; set; }

    /// <summary>Null while the call isn't in the line.</summary>
    public CallGroup? Group { get; set; }

    /// <summary>The server that the call is asking for a ticket. It gets no offer meanwhile.</summary>
    public LineServer? Visited { get; set; }

    /// <summary>The offer that the call is using.</summary>
    public (SlotLink Link, long Id)? Offer { get; set; }

    public void Give(LineTurn turn) => onTurn(turn);
}

internal enum TurnKind
{
    /// <summary>The server keeps a slot for the call.</summary>
    Offer,

    /// <summary>The server doesn't know of the call's group yet. The call gets a ticket there, and returns.</summary>
    Visit,

    /// <summary>The call has lost its place to another caller.</summary>
    Refused,

    /// <summary>The line has no server for the call.</summary>
    Stranded,
}

/// <summary>Why a call stops waiting in its line.</summary>
internal sealed record LineTurn(TurnKind Kind, LineServer Server = default, long Offer = SlotTickets.None)
{
    /// <summary>The <see cref="SlotSettings.ServerId"/> that has made the offer.</summary>
    public long ServerId { get; init; }

    /// <summary>All servers that the line waits for.</summary>
    public IReadOnlyList<LineServer> Servers { get; init; } = [];
}

/// <summary>A server that the calls of a line can use now.</summary>
/// <param name="TakesAsks">Whether a call can get a ticket there without running. See <see cref="SlotMode"/>.</param>
internal readonly record struct LineServer(RpcEndpoint Endpoint, bool TakesAsks);

/// <summary>What a call brings from a server when it enters a line.</summary>
/// <param name="Ticket">Null if the call returns without one.</param>
/// <param name="IsCounted">Whether the server counts the call against MaxWaiting.</param>
/// <param name="Rest">How long the call's group should leave the server alone.</param>
internal sealed record LineEntry(RpcEndpoint Server, SlotTicket? Ticket = null, bool IsCounted = false, TimeSpan Rest = default);
