using RpcNet.Balancing;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>A link to a server of RpcNet 0.4. Each group has one call, which waits with rpcnet.Slots/Wait.</summary>
/// <param name="gate">The lock under which the line is used.</param>
internal sealed class SingleTicketLink(
    RpcEndpoint server, SlotTicket ticket, SubchannelPool subchannels, Lock gate, Action<SlotLink, SlotMessage> receive)
    : SlotLink(server, ticket)
{
    private static readonly TimeSpan DropTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<long, Place> _places = [];

    /// <summary>Gives up a ticket, without waiting for the answer. If the message is lost, the ticket expires.</summary>
    public static void Drop(SubchannelPool subchannels, RpcEndpoint server, long ticket) =>
        _ = BackgroundTasks.RunDetached(() => CallAsync(subchannels, server, SlotTickets.Drop, ticket, DropTimeout));

    public override void Send(SlotMessage message)
    {
        switch (message)
        {
            case SlotMessage.Demand demand:
                OnDemand(demand);
                break;
            case SlotMessage.Withdraw withdraw when _places.Remove(withdraw.Group, out var place) && place.IsAwaited:
                Drop(subchannels, Server, place.Ticket);
                break;
            case SlotMessage.Release release:
                Drop(subchannels, Server, release.Id);
                break;
        }
    }

    public override void Close()
    {
    }

    private static async Task<SlotOutcome> CallAsync(
        SubchannelPool subchannels, RpcEndpoint server, RpcUnaryMethod<long, int> method, long ticket, TimeSpan? timeout)
    {
        try
        {
            using var lease = subchannels.Use(server);
            var subchannel = lease.Subchannel;
            var owner = new SubchannelInvoker(subchannel) { Yields = method == SlotTickets.Wait };
            var setup = new CallSetup(owner, CallDeadline.After(timeout, subchannel.Time), Metadata: null, Received: null);
            return (SlotOutcome)await subchannel.InvokeUnaryAsync(method, ticket, setup, timeout, default).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or ObjectDisposedException)
        {
            return SlotOutcome.Gone;
        }
    }

    private void OnDemand(SlotMessage.Demand demand)
    {
        if (demand.Ticket != SlotTickets.None)
        {
            _places[demand.Group] = new Place(demand.Ticket, isCounted: demand.Counted > 0);
        }

        if (demand.Wanted > 0 && _places.GetValueOrDefault(demand.Group) is { IsAwaited: false } place)
        {
            place.IsAwaited = true;
            _ = BackgroundTasks.RunDetached(() => WaitAsync(demand.Group, place));
        }
    }

    private async Task WaitAsync(long group, Place place)
    {
        var outcome = await CallAsync(subchannels, Server, SlotTickets.Wait, place.Ticket, timeout: null).ConfigureAwait(false);
        lock (gate)
        {
            if (!_places.Remove(group))
            {
                return;
            }

            if (outcome == SlotOutcome.Granted)
            {
                receive(this, new SlotMessage.Offer(group, place.Ticket, Outlook: null));
            }
            else if (outcome == SlotOutcome.QueueFull && place.IsCounted)
            {
                receive(this, new SlotMessage.Refuse(group));
            }

            receive(this, new SlotMessage.Withdraw(group));
        }
    }

    private sealed class Place(long ticket, bool isCounted)
    {
        public long Ticket => ticket;

        public bool IsCounted => isCounted;

        public bool IsAwaited { get; set; }
    }
}
