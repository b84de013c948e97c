using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// A subchannel for each endpoint in use. It's created on the first call. It's closed after the last call once the endpoint has been
/// removed and isn't among the <see cref="LostMembers"/>, or after five minutes without calls if there are others.
/// </summary>
/// <remarks>All members may be called concurrently. Several channels may share a pool.</remarks>
/// <param name="create">Creates the subchannel of an endpoint, which reports its states to the callback. Must not connect yet.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where to log.</param>
internal sealed class SubchannelPool(Func<RpcEndpoint, Action<RpcChannelStateChange>, ISubchannel> create, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private const int IdleMinutes = 5;

    private readonly ConcurrentDictionary<RpcEndpoint, SubchannelLease> _leases = new(ReferenceEqualityComparer.Instance);
    private readonly BackgroundTasks _background = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private EndpointPool? _followed;
    private LostMembers? _lost;
    private ITimer? _timer;

    /// <summary>Raised when a connection changes its state. Handlers must not block.</summary>
    public event Action<RpcEndpoint, RpcChannelStateChange>? StateChanged;

    /// <summary>The options of all subchannels.</summary>
    public required RpcChannelOptions Options { get; init; }

    /// <summary>The number of endpoints that have a subchannel.</summary>
    public int Count => _leases.Count;

    public bool IsClosed => _closed.Task.IsCompleted;

    /// <summary>Closes the connections to endpoints that a pool removes.</summary>
    public void Follow(EndpointPool endpoints)
    {
        _followed = endpoints;
        if (Options is not null)
        {
            _lost = new LostMembers(Options, time, Find, member => Retire(member, $"{member.Name} was removed because it failed"));
        }

        endpoints.Removed += OnRemoved;
        endpoints.Added += OnAdded;
    }

    /// <inheritdoc cref="LostMembers.Find"/>
    public IReadOnlyList<RpcEndpoint> FindLost() => _lost?.Find() ?? [];

    /// <summary>Returns the subchannel of an endpoint if there's one, to look at it.</summary>
    public ISubchannel? Find(RpcEndpoint endpoint) => _leases.GetValueOrDefault(endpoint)?.Subchannel;

    public bool IsConnected(RpcEndpoint endpoint) => Find(endpoint) is { IsConnected: true };

    /// <summary>Whether a call is running on a connection that takes new calls.</summary>
    public bool HasWaitingCalls() => _leases.Values.SelectMany(static l => l.Subchannel.Connections).Any(static c => c.HasWaitingCalls());

    /// <summary>Returns the subchannel of an endpoint, which stays open until the result is disposed.</summary>
    /// <exception cref="RpcFaultException">Unavailable, nothing was sent: the endpoint has been removed.</exception>
    /// <exception cref="ObjectDisposedException">The pool has been disposed.</exception>
    public SubchannelLease Use(RpcEndpoint endpoint) => TryUse(endpoint) ?? throw (IsClosed
        ? new ObjectDisposedException(nameof(RpcChannel))
        : Faults.Unreachable($"{endpoint.Name} at {endpoint.Address} has been removed."));

    /// <summary>As <see cref="Use"/>, but returns null instead of throwing.</summary>
    public SubchannelLease? TryUse(RpcEndpoint endpoint) => _leases.TryGetValue(endpoint, out var lease) && lease.TryEnter() ? lease : Add(endpoint);

    /// <inheritdoc cref="ISubchannel.Recall"/>
    public void Recall(Func<ICallOwner, bool> filter, string? reason)
    {
        foreach (var (_, lease) in _leases)
        {
            lease.Subchannel.Recall(filter, reason);
        }
    }

    /// <inheritdoc cref="ISubchannel.CloseAsync"/>
    public ValueTask CloseAsync(string? reason)
    {
        lock (_gate)
        {
            _closed.TrySetResult();
            _followed?.Removed -= OnRemoved;
            _followed?.Added -= OnAdded;
            _lost?.Dispose();
            _timer?.Dispose();
            foreach (var (endpoint, _) in _leases)
            {
                Retire(endpoint, reason);
            }

            return new ValueTask(_background.WhenDoneAsync());
        }
    }

    public ValueTask DisposeAsync() => CloseAsync(reason: null);

    private SubchannelLease? Add(RpcEndpoint endpoint)
    {
        lock (_gate)
        {
            var isRemoved = endpoint.State == RpcEndpointState.Gone && _lost?.Contains(endpoint) != true;
            if (IsClosed || isRemoved)
            {
                return null;
            }

            var lease = _leases.GetOrAdd(endpoint, CreateLease);
            if (_leases.Count > 1)
            {
                // The caller's context may refer to the channel, which the timer must not keep alive.
                using var flow = ExecutionContext.SuppressFlow();
                _timer ??= time.CreateTimer(_ => CloseIdle(), null, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1));
            }

            return lease.TryEnter() ? lease : null;
        }
    }

    private SubchannelLease CreateLease(RpcEndpoint endpoint)
    {
        var subchannel = create(endpoint, change => StateChanged?.Invoke(endpoint, change));

        // A member's health is in its tags. Several pools can connect to a member, and would contradict each other.
        if (endpoint.Resolved.Expected is null)
        {
            subchannel.WatchHealth(() => _followed?.ApplyHealth(endpoint, () => Find(endpoint) is { IsUnhealthy: true }));
        }

        return new SubchannelLease(subchannel);
    }

    private void OnRemoved(RpcEndpointChange change, bool failed)
    {
        var reason = $"{change.Endpoint.Name} was removed because {change.Reason}";
        var subchannel = Find(change.Endpoint);
        if (!failed || _lost?.TryAdd(change.Endpoint) != true)
        {
            subchannel = Retire(change.Endpoint, reason);
        }

        if (failed)
        {
            // The server may only be silent. Whether it's dead is left to the connection.
            subchannel?.Recall(static call => call.CanMove(), reason);
        }
    }

    private void OnAdded(RpcEndpointChange change)
    {
        foreach (var lost in _lost?.FindReplacedBy(change.Endpoint) ?? [])
        {
            var subchannel = Find(lost);
            _lost!.Forget(lost);

            // A member that returns has the same id. Another id is another process.
            if (lost.EndpointId != change.Endpoint.EndpointId && subchannel is { IsConnected: false })
            {
                subchannel.Recall(static _ => true, $"another process has taken the place of {lost.Name}");
            }
        }
    }

    private void CloseIdle()
    {
        lock (_gate)
        {
            foreach (var (endpoint, lease) in _leases)
            {
                if (_leases.Count > 1 && lease.TryCloseIdle(IdleMinutes))
                {
                    RoutingLog.ConnectionIdle(logger, endpoint.Name, endpoint.Address);
                    Retire(endpoint, "it was idle");
                }
            }
        }
    }

    private ISubchannel? Retire(RpcEndpoint endpoint, string? reason)
    {
        lock (_gate)
        {
            if (_leases.TryRemove(endpoint, out var lease))
            {
                _background.Add(CloseWhenUnusedAsync(lease, endpoint, reason));
            }

            return lease?.Subchannel;
        }
    }

    /// <summary>Sets no time limit: only the server knows how long it lets calls finish.</summary>
    private async Task CloseWhenUnusedAsync(SubchannelLease lease, RpcEndpoint endpoint, string? reason)
    {
        try
        {
            await Task.WhenAny(lease.CloseAsync(), _closed.Task).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await lease.Subchannel.CloseAsync(reason).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            RoutingLog.CloseFailed(logger, endpoint.Name, e);
        }
    }
}
