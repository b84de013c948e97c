using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>A ticket for the queue of a server whose slots are in use.</summary>
/// <param name="IsSpare">False for the place that counts against its queue's limit.</param>
internal sealed record SlotPlace(RpcEndpoint Server, long Ticket, bool IsSpare);

/// <summary>The part of <see cref="Failover"/> that knows where a call waits for a slot.</summary>
internal sealed class SlotPlaces(IServerView servers, CallTraits call)
{
    private readonly List<SlotPlace> _places = [];
    private SlotPlace? _granted;
    private bool _canWait = call.WaitsWhenFull;

    public IReadOnlyList<SlotPlace> All => _places;

    public bool Exist => _places.Count > 0;

    /// <summary>The place whose server keeps a slot for the call.</summary>
    public SlotPlace? Granted => _places.Find(p => p == _granted);

    /// <summary>
    /// The servers that a waiting call doesn't ask. An ejected or failing server has free slots, but waiting is better.
    /// </summary>
    public IEnumerable<RpcEndpoint> Excluded
    {
        get
        {
            var all = servers.Snapshot.All;
            if (!Exist)
            {
                return Shunned;
            }

            if (Granted is { } granted)
            {
                return all.Remove(granted.Server);
            }

            if (_places.Count == SlotTickets.MaxPlaces)
            {
                return all;
            }

            var unfit = all.Except(servers.Snapshot.Candidates.Endpoints.ToArray());
            return [.. unfit, .. Shunned, .. _places.Select(static p => p.Server)];
        }
    }

    /// <summary>Until a call knows that it can wait, a failing server is better than none.</summary>
    private List<RpcEndpoint> Shunned => _canWait ? servers.FindShunned(call.Route, call.Method, hasPlaces: false) : [];

    /// <summary>Whether the call waits for other servers because this one fails.</summary>
    public bool Shuns(RpcEndpoint server) => _canWait && Shunned.Contains(server);

    public void Add(RpcEndpoint server, long ticket)
    {
        _places.Add(new SlotPlace(server, ticket, IsSpare: Exist));
        _canWait = true;
    }

    public void Remove(SlotPlace? place) => _places.RemoveAll(p => p == place);

    public void Clear() => _places.Clear();

    public void OnEnded(SlotPlace place, SlotOutcome outcome)
    {
        if (outcome == SlotOutcome.Granted && Granted is null)
        {
            _granted = place;
            return;
        }

        // With its spare places, a call would get around the limits of the queues.
        var losesAll = outcome == SlotOutcome.QueueFull && !place.IsSpare && Granted is null;
        _places.RemoveAll(p => losesAll || p == place);
    }

    /// <summary>Leaves servers that drain or fail, and ejected ones if the call also waits at a healthy server.</summary>
    public void LeaveUnfitServers()
    {
        var shunned = servers.FindShunned(call.Route, call.Method, hasPlaces: true);
        _places.RemoveAll(p => shunned.Contains(p.Server));
        var snapshot = servers.Snapshot;
        var fit = _places.Exists(p => Has(snapshot.Candidates, p)) ? snapshot.Candidates : snapshot.LastResort;
        _places.RemoveAll(p => !Has(fit, p));
    }

    /// <summary>In a large cluster, gives up the newest place so that the call can ask another server.</summary>
    public void MakeRoom() =>
        Remove(servers.Snapshot.Candidates.Count > _places.Count ? _places.ElementAtOrDefault(SlotTickets.MaxPlaces - 1) : null);

    private static bool Has(EndpointSet set, SlotPlace place) =>
        set.Endpoints.Contains<RpcEndpoint>(place.Server, ReferenceEqualityComparer.Instance);
}
