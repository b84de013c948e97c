using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>Why an attempt has no answer: it has either a fault or a ticket.</summary>
internal readonly record struct Setback(RpcFaultException? Fault, SlotTicket? Ticket = null)
{
    /// <summary>A ticket is a failure only for a call that can't be sent again.</summary>
    public RpcFaultException GetFault() => Fault ?? SlotTickets.CreateRefusal();
}
