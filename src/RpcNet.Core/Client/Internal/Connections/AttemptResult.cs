using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>What a server says to an attempt that doesn't fail: an answer, or a ticket with which the call waits.</summary>
/// <param name="Value">The response, or an item of a response stream.</param>
/// <param name="Ticket">Null for an answer. A stream that yields a ticket yields nothing else.</param>
internal readonly record struct AttemptResult<T>(T Value, SlotTicket? Ticket = null)
{
    public static AttemptResult<T> Of(SlotTicket ticket) => new(default!, ticket);
}
