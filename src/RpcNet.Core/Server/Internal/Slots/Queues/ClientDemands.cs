using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>What one client wants from one queue, and the offers that it hasn't answered.</summary>
/// <remarks>Its users hold the queue's gate.</remarks>
internal sealed class ClientDemands(SlotQueue queue, TicketBook tickets, Action<SlotMessage> send)
{
    private readonly Dictionary<long, Demand> _demands = [];
    private readonly HashSet<IssuedTicket> _offers = [];

    /// <summary>The offers that have expired. The client gets no others until it has answered these.</summary>
    private readonly HashSet<IssuedTicket> _lapsed = [];
    private bool _isClosed;

    public void Receive(SlotMessage message)
    {
        switch (message)
        {
            case SlotMessage.Demand demand when !_isClosed:
                Update(demand);
                break;
            case SlotMessage.Withdraw withdraw when _demands.Remove(withdraw.Group, out var demand):
                queue.Leave(demand.Claim);
                break;
            case SlotMessage.Release release when tickets.Find(release.Id) is { } offer && offer.Queue == queue:
                tickets.Drop(offer);
                break;
        }
    }

    public void Close()
    {
        _isClosed = true;
        foreach (var demand in _demands.Values)
        {
            queue.Leave(demand.Claim);
        }

        _demands.Clear();
        _offers.ToList().ForEach(tickets.Drop);
    }

    private void Update(SlotMessage.Demand message)
    {
        if (tickets.Find(message.Ticket) is { Claim.Owner: null } ticket && ticket.Queue == queue)
        {
            tickets.TryTake(ticket);
            Join(message.Group, ticket);
        }

        if (!_demands.TryGetValue(message.Group, out var demand))
        {
            send(new SlotMessage.Withdraw(message.Group));
            return;
        }

        var now = tickets.Now;
        var freshest = new CallSpan(now - message.FreshestAge, message.FreshestTimeout);
        demand.Wanted = message.Wanted;
        queue.Update(demand.Claim, message.Counted, _lapsed.Count == 0 ? message.Wanted : 0, now - message.Age, freshest, now);
    }

    /// <summary>A group's first ticket becomes its claim. After that, its calls are only a number.</summary>
    private void Join(long group, IssuedTicket ticket)
    {
        var claim = ticket.Claim!;
        if (ticket.IsCounted && claim.Counted == 0)
        {
            Refuse(group);
        }

        queue.Leave(claim);
        if (!_demands.ContainsKey(group) && queue.TryEnter(claim, isCounted: false))
        {
            var demand = new Demand(this, group, claim);
            claim.Owner = demand;
            _demands.Add(group, demand);
        }
    }

    private void Offer(long group, SlotGrant grant, Outlook? outlook)
    {
        var offer = new IssuedTicket(queue) { Grant = grant, OnTaken = OnAnswered };
        _offers.Add(offer);
        tickets.Issue(offer, TicketBook.OfferLifetime(queue), OnLapsed);
        send(new SlotMessage.Offer(group, offer.Id, outlook));
    }

    private void Refuse(long group) => send(new SlotMessage.Refuse(group));

    private void Withdraw(long group)
    {
        _demands.Remove(group);
        send(new SlotMessage.Withdraw(group));
    }

    private void OnLapsed(IssuedTicket offer)
    {
        if (_lapsed.Count == 0)
        {
            foreach (var demand in _demands.Values)
            {
                queue.Want(demand.Claim, 0, tickets.Now);
            }
        }

        _lapsed.Add(offer);
        queue.Release(offer.Grant!, tickets.Now);
    }

    private void OnAnswered(IssuedTicket offer)
    {
        _offers.Remove(offer);
        if (_lapsed.Remove(offer) && _lapsed.Count == 0)
        {
            foreach (var demand in _demands.Values.OrderBy(static d => d.Claim.Since))
            {
                queue.Want(demand.Claim, demand.Wanted, tickets.Now);
            }
        }
    }

    private sealed class Demand(ClientDemands client, long group, SlotClaim claim) : IClaimOwner
    {
        public SlotClaim Claim => claim;

        /// <summary>What the client has last asked for.</summary>
        public int Wanted { get; set; }

        public void OnGranted(SlotGrant grant, Outlook? outlook) => client.Offer(group, grant, outlook);

        public void OnDisplaced() => client.Refuse(group);

        public void OnRemoved() => client.Withdraw(group);
    }
}
