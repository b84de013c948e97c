using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// Gives the calls of outside callers their place on the connections to one server. They can fill half of the channel's own connections, so
/// the application's calls never wait for them. Further calls get additional connections, and are refused when those are full too.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
/// <param name="own">The channel's own connections.</param>
/// <param name="options">The channel's options.</param>
/// <param name="createAdditional">Creates a subchannel with one connection. Must not connect yet.</param>
/// <param name="isForBuiltIn">Whether it serves RpcNet's own calls instead, and only on additional connections.</param>
internal sealed class ForwardedCalls(Subchannel own, RpcChannelOptions options, Func<Subchannel> createAdditional, bool isForBuiltIn)
{
    /// <summary>For each of the channel's own connections.</summary>
    private const int MaxAdditional = 8;

    private readonly Lock _gate = new();
    private readonly BackgroundTasks _closing = new();
    private readonly List<Place> _places = [];
    private int _perConnection = options.Limits.CallsPerConnection;
    private bool _isClosed;

    /// <summary>The subchannels besides the channel's own.</summary>
    public List<Subchannel> Additional
    {
        get
        {
            lock (_gate)
            {
                return [.. _places.Skip(1).Select(static p => p.Subchannel)];
            }
        }
    }

    private int OwnShare => isForBuiltIn ? 0 : options.Connections * _perConnection / 2;

    /// <inheritdoc cref="ISubchannel.CloseAsync"/>
    public Task CloseAsync(string? reason)
    {
        lock (_gate)
        {
            _isClosed = true;
            CloseAdditional(static _ => true, reason);
            return _closing.WhenDoneAsync();
        }
    }

    /// <exception cref="RpcFaultException">ResourceExhausted, nothing was sent: all connections are full.</exception>
    public Place Enter()
    {
        var capacity = own.CallCapacity;
        lock (_gate)
        {
            if (_places.Count == 0)
            {
                _places.Add(new Place(this, own));
            }

            _perConnection = capacity ?? _perConnection;
            var place = _isClosed || _places[0].Calls < OwnShare
                ? _places[0]
                : _places.Skip(1).FirstOrDefault(p => p.Calls < _perConnection);
            if (place is null)
            {
                place = _places.Count <= options.Connections * MaxAdditional ? new Place(this, createAdditional()) : throw CreateRefusal();
                _places.Add(place);
            }

            place.Calls++;
            return place;
        }
    }

    private void Leave(Place place)
    {
        lock (_gate)
        {
            place.Calls--;

            // An idle connection stays while the load is near to needing it again.
            if (_places.Count > 1 && _places.Sum(static p => p.Calls) <= (OwnShare + ((_places.Count - 2) * _perConnection)) / 2)
            {
                CloseAdditional(static p => p.Calls == 0, "it was idle");
            }
        }
    }

    private void CloseAdditional(Func<Place, bool> filter, string? reason)
    {
        foreach (var place in _places.Skip(1).Where(filter).ToList())
        {
            _places.Remove(place);
            _closing.Add(Task.Run(() => place.Subchannel.CloseAsync(reason).AsTask()));
        }
    }

    private RpcFaultException CreateRefusal() => new(
        RpcStatusCode.ResourceExhausted,
        $"{_places.Sum(static p => p.Calls)} calls {(isForBuiltIn ? "of RpcNet" : "from outside")} are in progress, "
        + "which is the limit for one server.")
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Withheld,
    };

    /// <summary>A subchannel and its forwarded calls. Each of them disposes it once.</summary>
    internal sealed class Place(ForwardedCalls owner, Subchannel subchannel) : IDisposable
    {
        public Subchannel Subchannel => subchannel;

        public DirectSender Sender => subchannel.Sender;

        public int Calls { get; set; }

        public void Dispose() => owner.Leave(this);
    }
}
