using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>The calls of one caller in a <see cref="SlotLine"/>, and what each server has been told about them.</summary>
internal sealed class CallGroup(long id, object key)
{
    /// <summary>A server makes no more offers than this before it hears from the group again.</summary>
    private const int MaxWanted = 512;

    /// <summary>A server is told again when its idea of the calls' ages is off by this share of their wait.</summary>
    private const double Tolerance = 0.05;

    private readonly List<Demand> _demands = [];

    /// <summary>The servers that one call is asking for the whole group.</summary>
    private readonly List<RpcEndpoint> _asked = [];

    /// <summary>The visitors that may have started to run.</summary>
    private int _maybeRunning;

    public long Id => id;

    public object Key => key;

    /// <summary>The calls that can take an offer.</summary>
    public WaitOrder<LineCall> Waiting { get; } = new();

    /// <summary>The number of calls, including those that visit a server.</summary>
    public int Members { get; set; }

    /// <summary>The servers that the group leaves alone for a while.</summary>
    public List<RpcEndpoint> Resting { get; } = [];

    public List<SlotLink> Links => _demands.ConvertAll(static d => d.Link);

    public bool HasEnoughServers => _demands.Count + _asked.Count >= (long)Members * SlotTickets.ServersPerCall;

    public bool ShouldVisit(RpcEndpoint server) =>
        !_demands.Exists(d => d.Link.Server == server) && !_asked.Contains(server) && !Resting.Contains(server);

    public void BeginVisit(LineServer server)
    {
        if (server.TakesAsks)
        {
            _asked.Add(server.Endpoint);
        }
        else
        {
            _maybeRunning++;
        }
    }

    public void EndVisit(LineServer server)
    {
        if (server.TakesAsks)
        {
            _asked.Remove(server.Endpoint);
        }
        else
        {
            _maybeRunning--;
        }
    }

    public void AddTicket(SlotLink link, long ticket, bool isCounted)
    {
        if (link.Groups.TryAdd(id, this))
        {
            _demands.Add(new Demand(link));
        }

        var demand = Find(link)!;
        demand.Ticket = ticket;
        demand.Sent = null;
        if (isCounted)
        {
            demand.Counted++;
        }
    }

    /// <summary>Notes that a server has taken one call off the demand, with an offer or a refusal.</summary>
    public void OnAnswered(SlotLink link)
    {
        var demand = Find(link)!;
        demand.Counted = Math.Max(0, demand.Counted - 1);
        demand.Sent = null;
    }

    public void RemoveDemand(SlotLink link)
    {
        _demands.RemoveAll(d => d.Link == link);
        link.Groups.Remove(id);
    }

    /// <summary>Tells each server what it needs to know of the changes.</summary>
    public void Publish(Func<RpcEndpoint, bool> isUsable, TimeSpan now)
    {
        CountEachCallOnce();
        var since = Waiting.First?.Since ?? now;
        var freshest = Waiting.Freshest?.Freshest ?? new CallSpan(now, CallSpan.Never);
        foreach (var demand in _demands)
        {
            var server = demand.Link.Server;
            var wanted = isUsable(server) && !Resting.Contains(server) ? Math.Min(Waiting.Count, MaxWanted) : 0;
            var state = new State(demand.Counted, wanted, since, freshest);
            if (demand.Sent is not { } sent || IsOutdated(sent, state, now))
            {
                demand.Link.Send(new SlotMessage.Demand(
                    id, demand.Ticket, state.Counted, wanted, now - since, now - freshest.Start, freshest.Timeout));
                demand.Sent = state;
                demand.Ticket = SlotTickets.None;
            }
        }
    }

    /// <summary>In a long line, most calls come and go with a message to only one server.</summary>
    private static bool IsOutdated(in State sent, in State state, TimeSpan now)
    {
        if (state.Counted != sent.Counted || state.Wanted > sent.Wanted || 2 * state.Wanted < sent.Wanted)
        {
            return true;
        }

        var drift = (state.Since - sent.Since).Duration() + (state.Freshest.End - sent.Freshest.End).Duration();
        return state.Wanted > 0 && (state.Since < sent.Since || drift > (now - state.Since) * Tolerance);
    }

    private void CountEachCallOnce()
    {
        var missing = Members - _maybeRunning - _demands.Sum(static d => d.Counted);
        for (; missing > 0 && _demands.Count > 0; missing--)
        {
            _demands.MinBy(static d => d.Counted)!.Counted++;
        }

        for (; missing < 0; missing++)
        {
            _demands.MaxBy(static d => d.Counted)!.Counted--;
        }
    }

    private Demand? Find(SlotLink link) => _demands.Find(d => d.Link == link);

    private readonly record struct State(int Counted, int Wanted, TimeSpan Since, CallSpan Freshest);

    private sealed class Demand(SlotLink link)
    {
        public SlotLink Link => link;

        public int Counted { get; set; }

        /// <summary>A ticket that the server hasn't got back yet.</summary>
        public long Ticket { get; set; }

        /// <summary>What the server knows; null if it must be told in any case.</summary>
        public State? Sent { get; set; }
    }
}
