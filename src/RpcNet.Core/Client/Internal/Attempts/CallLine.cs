using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>The calls of a channel that wait, the oldest first, for a server with fewer than MaxCallsPerServer calls.</summary>
internal sealed class CallLine
{
    private readonly Lock _gate = new();
    private readonly WaitOrder<Place> _order = new();
    private volatile Place? _first;

    /// <summary>Without this, a caller that makes one call after the other would keep its place at the server forever.</summary>
    public bool IsAheadOf(ClientCall call) => _first is { } first && first.Call != call;

    /// <summary>Returns an attempt; none at the deadline, or if the call has no server left to wait for.</summary>
    public async ValueTask<Attempt> WaitAsync(ClientCall call, Func<bool> hasServers)
    {
        var place = new Place(call) { Since = call.Lifetime.Start, Freshest = call.Lifetime };
        var pool = call.Channel.Selector.Pool;
        using var warning = call.WatchWait("MaxCallsPerServer");
        Change(_order.Add, place);
        try
        {
            while (!call.Deadline.HasPassed)
            {
                var becameFirst = place.BecameFirst.Next;
                var isFirst = _first == place;
                var changed = isFirst
                    ? Task.WhenAny(becameFirst, pool.LoadChanged.Next, pool.Rebuilt.Next, call.Channel.ConnectionsChanged.Next)
                    : becameFirst;
                if (!hasServers())
                {
                    break;
                }

                if (isFirst && call.Loop.Pick() is { Exists: true } attempt)
                {
                    return attempt;
                }

                await call.WaitAsync(changed, limit: null).ConfigureAwait(false);
            }

            return default;
        }
        finally
        {
            Change(_order.Remove, place);

            // Ends the last wait, which the other signals would keep in memory.
            place.BecameFirst.Raise();
        }
    }

    private void Change(Action<Place> change, Place place)
    {
        lock (_gate)
        {
            change(place);
            if (_first != _order.First)
            {
                _first = _order.First;
                _first?.BecameFirst.Raise();
            }
        }
    }

    private sealed class Place(ClientCall call) : Waiter
    {
        public ClientCall Call => call;

        public Signal BecameFirst { get; } = new();
    }
}
