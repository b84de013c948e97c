using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>
/// The calls of one method that wait at a client for the slots of the same servers. It tells the servers its demand,
/// and chooses a call for each slot that they offer. See design/internals/slots.md.
/// </summary>
/// <remarks>It has no task, lock, clock or logger.</remarks>
/// <param name="openLink">Opens a link to the queue that has issued a ticket.</param>
internal sealed class SlotLine(Func<RpcEndpoint, SlotTicket, SlotLink> openLink)
{
    /// <summary>The first pause before a group returns to a server that has sent it away.</summary>
    public static readonly TimeSpan ShortestRest = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<object, CallGroup> _groups = [];
    private readonly List<SlotLink> _links = [];
    private readonly WaitOrder<LineCall> _waiting = new();
    private readonly PriorityQueue<(CallGroup Group, RpcEndpoint Server), TimeSpan> _rests = new();
    private IReadOnlyList<LineServer> _servers = [];
    private HashSet<RpcEndpoint> _usable = [];
    private long _lastGroupId;

    /// <summary>The number of calls, including those that visit a server.</summary>
    public int Count { get; private set; }

    /// <summary>When <see cref="EndRests"/> has something to do; null for never.</summary>
    public TimeSpan? NextRestEnd => _rests.TryPeek(out _, out var end) ? end : null;

    public bool WaitsAt(RpcEndpoint server) => _links.Exists(link => link.Server == server && link.Groups.Count > 0);

    public bool CanUse(RpcEndpoint server) => _usable.Contains(server);

    public void SetServers(IReadOnlyList<LineServer> servers, TimeSpan now)
    {
        if (!servers.SequenceEqual(_servers))
        {
            _servers = servers;
            _usable = [.. servers.Select(static s => s.Endpoint)];
            foreach (var group in _groups.Values.OrderBy(static g => g.Waiting.First?.Since))
            {
                Update(group, now);
            }
        }
    }

    /// <summary>Adds a call, or takes it back after its turn. It gets exactly one further turn, unless it leaves.</summary>
    public void Enter(LineCall call, LineEntry entry, TimeSpan now)
    {
        var group = call.Group ?? Join(call, call.GroupKey ?? (entry.Ticket!.Queue, entry.Ticket.Caller));
        EndVisit(call);
        group.Waiting.Add(call);
        _waiting.Add(call);
        if (entry.Rest > TimeSpan.Zero)
        {
            Rest(group, entry.Server, now + entry.Rest);
        }

        ReleaseOffer(call);
        if (entry.Ticket is { } ticket)
        {
            var link = GetLink(entry.Server, ticket);
            group.AddTicket(link, ticket.Id, entry.IsCounted);
            if (ticket.Offer != SlotTickets.None)
            {
                Receive(link, new SlotMessage.Offer(group.Id, ticket.Offer, Outlook: null), now);
            }
        }

        Update(group, now);
    }

    /// <summary>Gives up the call's place and its offer, as far as it has them.</summary>
    public void Leave(LineCall call, TimeSpan now)
    {
        if (call.Group is { } group)
        {
            Remove(call);
            Update(group, now);
        }

        ReleaseOffer(call);
    }

    public void Receive(SlotLink link, SlotMessage message, TimeSpan now)
    {
        switch (message)
        {
            case SlotMessage.Offer offer:
                OnOffer(link, offer, now);
                break;
            case SlotMessage.Refuse refuse when link.Groups.TryGetValue(refuse.Group, out var group):
                group.OnAnswered(link);
                if (group.Waiting.Freshest is { } newest)
                {
                    Remove(newest);
                    newest.Give(new LineTurn(TurnKind.Refused));
                }

                Update(group, now);
                break;
            case SlotMessage.Withdraw withdraw when link.Groups.TryGetValue(withdraw.Group, out var group):
                // A ticket that is under way may have renewed the demand.
                link.Send(withdraw);
                group.RemoveDemand(link);
                Rest(group, link.Server, now + ShortestRest);
                Update(group, now);
                CloseIfUnused(link);
                break;
        }
    }

    public void OnLinkLost(SlotLink link, TimeSpan now)
    {
        _links.Remove(link);
        foreach (var group in link.Groups.Keys.ToList())
        {
            Receive(link, new SlotMessage.Withdraw(group), now);
        }
    }

    public void EndRests(TimeSpan now)
    {
        while (NextRestEnd <= now)
        {
            var (group, server) = _rests.Dequeue();
            group.Resting.Remove(server);
            Update(group, now);
        }
    }

    /// <summary>In a large cluster, asks one more of the servers that don't know of the line.</summary>
    public void Widen(TimeSpan now)
    {
        if (_waiting.First?.Group is { } group && TrySendVisitor(group, _servers.Where(s => !WaitsAt(s.Endpoint))))
        {
            Update(group, now);
        }
    }

    /// <summary>Sends waiting calls out of the line, the oldest first.</summary>
    public void Strand(Func<LineCall, bool> filter, TimeSpan now)
    {
        HashSet<CallGroup> groups = [];
        foreach (var call in _waiting.All.Where(filter).Order<LineCall>(Waiter.ByAge).ToList())
        {
            groups.Add(call.Group!);
            Remove(call);
            call.Give(new LineTurn(TurnKind.Stranded));
        }

        foreach (var group in groups)
        {
            Update(group, now);
        }
    }

    private static void EndVisit(LineCall call)
    {
        if (call.Visited is { } server)
        {
            call.Group!.EndVisit(server);
            call.Visited = null;
        }
    }

    private void OnOffer(SlotLink link, SlotMessage.Offer offer, TimeSpan now)
    {
        var addressee = link.Groups.GetValueOrDefault(offer.Group);
        addressee?.OnAnswered(link);

        // Several servers may make an offer for the same call. The others serve the next callers.
        var call = FindNext(addressee?.Waiting) ?? FindNext(_waiting);
        if (call is { Group: { } group })
        {
            Remove(call);
            call.Offer = (link, offer.Id);
            link.OffersInUse++;
            var server = new LineServer(link.Server, TakesAsks: true);
            call.Give(new LineTurn(TurnKind.Offer, server, offer.Id) { ServerId = link.Ticket.ServerId, Servers = _servers });
            Update(group, now);
        }

        // The demand comes first. Otherwise the server would repeat an offer that the line can't use.
        if (addressee is not null)
        {
            Update(addressee, now);
        }

        if (call is null)
        {
            link.Send(new SlotMessage.Release(offer.Id));
        }

        LineCall? FindNext(WaitOrder<LineCall>? order)
        {
            var next = order?.FindNext(c => offer.Outlook?.IsLate(c.Freshest, now) == true);
            var waitsThere = next?.Group is { } its && link.Groups.ContainsKey(its.Id) && !its.Resting.Contains(link.Server);
            return waitsThere && CanUse(link.Server) ? next : null;
        }
    }

    /// <summary>Follows each change of a group: it gets tickets of further servers, and tells the others.</summary>
    private void Update(CallGroup group, TimeSpan now)
    {
        if (group.Members == 0)
        {
            foreach (var link in group.Links)
            {
                group.RemoveDemand(link);
                link.Send(new SlotMessage.Withdraw(group.Id));
                CloseIfUnused(link);
            }

            return;
        }

        var hasSentVisitor = true;
        while (hasSentVisitor && !group.HasEnoughServers)
        {
            hasSentVisitor = TrySendVisitor(group, _servers);
        }

        group.Publish(CanUse, now);
    }

    private bool TrySendVisitor(CallGroup group, IEnumerable<LineServer> servers)
    {
        var server = servers.Where(s => group.ShouldVisit(s.Endpoint)).OrderBy(static s => s.Endpoint.Load).FirstOrDefault();
        if (server.Endpoint is null || group.Waiting.Count == 0)
        {
            return false;
        }

        // One call asks for the group, while the older calls stay ready for offers. At a server that takes no asks, a
        // call may start without a word, so all calls go there.
        var call = server.TakesAsks ? group.Waiting.Freshest! : group.Waiting.First!;
        StopWaiting(call);
        group.BeginVisit(server);
        call.Visited = server;
        call.Give(new LineTurn(TurnKind.Visit, server) { Servers = _servers });
        return true;
    }

    private CallGroup Join(LineCall call, object key)
    {
        if (!_groups.TryGetValue(key, out var group))
        {
            group = new CallGroup(++_lastGroupId, key);
            _groups.Add(key, group);
        }

        call.GroupKey = key;
        call.Group = group;
        group.Members++;
        Count++;
        return group;
    }

    private void StopWaiting(LineCall call)
    {
        call.Group!.Waiting.Remove(call);
        _waiting.Remove(call);
    }

    private void Remove(LineCall call)
    {
        var group = call.Group!;
        StopWaiting(call);
        EndVisit(call);
        call.Group = null;
        group.Members--;
        Count--;
        if (group.Members == 0)
        {
            _groups.Remove(group.Key);
        }
    }

    private void Rest(CallGroup group, RpcEndpoint server, TimeSpan until)
    {
        if (!group.Resting.Contains(server))
        {
            group.Resting.Add(server);
            _rests.Enqueue((group, server), until);
        }
    }

    private void ReleaseOffer(LineCall call)
    {
        if (call.Offer is var (link, id))
        {
            call.Offer = null;
            link.OffersInUse--;
            link.Send(new SlotMessage.Release(id));
            CloseIfUnused(link);
        }
    }

    private SlotLink GetLink(RpcEndpoint server, SlotTicket ticket)
    {
        var link = _links.Find(l => (l.Server, l.Ticket.ServerId, l.Ticket.Queue) == (server, ticket.ServerId, ticket.Queue));
        if (link is null)
        {
            link = openLink(server, ticket);
            _links.Add(link);
        }

        return link;
    }

    private void CloseIfUnused(SlotLink link)
    {
        if (link is { Groups.Count: 0, OffersInUse: 0 } && _links.Remove(link))
        {
            link.Close();
        }
    }
}
