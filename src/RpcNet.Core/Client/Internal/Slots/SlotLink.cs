using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>Carries the messages between a <see cref="SlotLine"/> and one queue of one server.</summary>
/// <remarks>The line serializes access. No member blocks, throws or calls the line back.</remarks>
/// <param name="ticket">The first ticket of that queue.</param>
internal abstract class SlotLink(RpcEndpoint server, SlotTicket ticket)
{
    public RpcEndpoint Server => server;

    public SlotTicket Ticket => ticket;

    /// <summary>The groups that have a demand here, by their ids.</summary>
    public Dictionary<long, CallGroup> Groups { get; } = [];

    /// <summary>Closing the link would give these offers up.</summary>
    public int OffersInUse { get; set; }

    /// <summary>Does nothing once the link is closed or lost.</summary>
    public abstract void Send(SlotMessage message);

    /// <summary>Ends the link after the messages that were sent.</summary>
    public abstract void Close();
}
