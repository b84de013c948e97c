using RpcNet.Balancing;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>Runs a <see cref="SlotLine"/>: it has the clock, the links, and the news about the servers.</summary>
/// <remarks>Its users hold the gate.</remarks>
internal sealed class LineDriver
{
    /// <summary>How often a line tries again to reach servers that it can't use.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private readonly ILineChannel _channel;
    private readonly SubchannelPool _subchannels;
    private readonly Lock _gate;
    private readonly Signal _changed = new();
    private EndpointSnapshot? _ownersCheckedWith;
    private TimeSpan _nextRound;
    private int _rounds;
    private int _seats;

    public LineDriver(LineRoute route, ILineChannel channel, SubchannelPool subchannels, Lock gate)
    {
        Route = route;
        Line = new SlotLine(OpenLink);
        _channel = channel;
        _subchannels = subchannels;
        _gate = gate;
        _nextRound = Now + Round;
        _ownersCheckedWith = channel.Servers.Snapshot;
        _ = BackgroundTasks.RunDetached(FollowServersAsync);
    }

    public LineRoute Route { get; }

    public SlotLine Line { get; }

    /// <summary>Whether no call waits here or may return. The driver then ends.</summary>
    public bool IsDeserted => _seats == 0;

    private TimeSpan Now => _channel.Time.GetElapsedTime(0);

    public void AddSeat() => _seats++;

    public void Enter(LineCall call, LineEntry entry)
    {
        if (Line.Count > 0 && entry.Ticket is not null && Line.CanUse(entry.Server))
        {
            Line.Enter(call, entry, Now);
            return;
        }

        UpdateServers();
        Line.Enter(call, entry, Now);
        _changed.Raise();
    }

    public void RemoveSeat(LineCall call)
    {
        Line.Leave(call, Now);
        _seats--;
        if (IsDeserted)
        {
            _changed.Raise();
        }
    }

    /// <summary>Tells the line which servers it can use. Returns whether that depends on their load or health.</summary>
    private bool UpdateServers()
    {
        var servers = _channel.Servers;
        var reachable = _channel.IsClosed ? [] : Route.FindReachable(servers);
        if (reachable.Length == 0)
        {
            Line.Strand(static _ => true, Now);
        }

        var usable = Array.FindAll(reachable, s => Route.IsChosen || _channel.Selector.HasRoomAt(s));
        Line.SetServers(Array.ConvertAll(usable, s => new LineServer(s, servers.TakesAsks(s, Route.Method))), Now);
        return usable.Length < reachable.Length || Route.FindShunned(servers).Count > 0;
    }

    private async Task FollowServersAsync()
    {
        while (true)
        {
            List<Task> news = [_changed.Next];
            var pause = Timeout.InfiniteTimeSpan;
            lock (_gate)
            {
                if (IsDeserted)
                {
                    return;
                }

                if (Line.Count > 0 && Look(news) is { } due)
                {
                    pause = Timestamps.RoundUp(due - Now);
                }
            }

            using var timer = _channel.Time.CreateTimer(_ => _changed.Raise(), null, pause, Timeout.InfiniteTimeSpan);
            await Task.WhenAny(news).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    /// <summary>Brings the line up to date. Adds what can change it next, and returns when to look again without that.</summary>
    private TimeSpan? Look(List<Task> news)
    {
        var pool = _channel.Selector.Pool;
        var loads = pool.LoadChanged.Next;
        news.AddRange(pool.Rebuilt.Next, _channel.ConnectionsChanged.Next);
        if (UpdateServers())
        {
            news.Add(loads);
        }

        var snapshot = _channel.Servers.Snapshot;
        if (Route is { Only: not null, IsChosen: false } && snapshot != _ownersCheckedWith)
        {
            _ownersCheckedWith = snapshot;
            Line.Strand(call => call.Route.IsSticky && call.Route.FindOwner(snapshot, []) != Route.Only, Now);
        }

        Line.EndRests(Now);
        if (Now >= _nextRound)
        {
            _nextRound = Now + Round;
            _rounds++;
            Line.Widen(Now);
        }

        var wanted = Route.FindWanted(snapshot);
        Connect(wanted, news);
        var isSettled = wanted.All(s => Line.WaitsAt(s) && Line.CanUse(s));
        return isSettled || Line.NextRestEnd < _nextRound ? Line.NextRestEnd : _nextRound;
    }

    private void Connect(RpcEndpoint[] wanted, List<Task> news)
    {
        var missing = Array.FindAll(wanted, s => !_subchannels.IsConnected(s));
        var connected = wanted.Length - missing.Length;
        var needed = (Line.Count * SlotTickets.ServersPerCall) + _rounds;
        foreach (var server in missing.OrderBy(static s => s.Load).Take(needed - connected))
        {
            using var lease = _subchannels.TryUse(server);
            if (lease?.Subchannel.StartConnecting(isUrgent: false) is { Ended.IsCompleted: false } pending)
            {
                news.Add(pending.Ended);
            }
        }
    }

    private WatchLink OpenLink(RpcEndpoint server, SlotTicket ticket)
    {
        var link = new WatchLink(server, ticket);
        _ = BackgroundTasks.RunDetached(() => RunLinkAsync(link));
        return link;
    }

    private async Task RunLinkAsync(WatchLink link)
    {
        try
        {
            await link.RunAsync(_subchannels, message => Receive(link, message)).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                Line.OnLinkLost(link, Now);
                _changed.Raise();
            }
        }
    }

    private void Receive(SlotLink link, SlotMessage message)
    {
        lock (_gate)
        {
            Line.Receive(link, message, Now);
            if (message is SlotMessage.Withdraw)
            {
                _changed.Raise();
            }
        }
    }
}
