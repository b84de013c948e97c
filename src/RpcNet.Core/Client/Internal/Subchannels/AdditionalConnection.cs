using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>
/// A connection that <see cref="StreamOverflow"/> has added. It counts its users, and reports when it has had none for a while.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class AdditionalConnection
{
    private readonly int _ownSpareCalls;
    private readonly TimeSpan _idleTime;
    private readonly ITimer _idleTimer;
    private int _users;

    /// <param name="subchannel">A subchannel with one connection.</param>
    /// <param name="ownSpareCalls">The calls that this process has memory for.</param>
    /// <param name="idleTime">The time from the end of the last use until <paramref name="mayBeIdle"/> is called.</param>
    /// <param name="time">The clock.</param>
    /// <param name="mayBeIdle">Must check <see cref="IsIdle"/>, because a new use may have begun.</param>
    public AdditionalConnection(
        Subchannel subchannel, int ownSpareCalls, TimeSpan idleTime, TimeProvider time, Action<AdditionalConnection> mayBeIdle)
    {
        Subchannel = subchannel;
        _ownSpareCalls = ownSpareCalls;
        _idleTime = idleTime;

        // The timer outlives the call that needed the connection, so it must not capture that call's context.
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            _idleTimer = time.CreateTimer(_ => mayBeIdle(this), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    public Subchannel Subchannel { get; }

    /// <inheritdoc cref="Connector.Ready"/>
    public ClientConnection? Ready => Subchannel.FirstReady;

    /// <summary>As <see cref="Ready"/>, but null while it has as many calls as both sides have room for.</summary>
    public ClientConnection? Available => Ready is { } ready && Volatile.Read(ref _users) < CountRoom(ready) ? ready : null;

    public bool IsIdle => Volatile.Read(ref _users) == 0;

    /// <summary>Counts a user until the result is disposed, which must happen once.</summary>
    public IDisposable Use()
    {
        Interlocked.Increment(ref _users);
        return new Lease(this);
    }

    /// <inheritdoc cref="ISubchannel.CloseAsync"/>
    public async Task CloseAsync(string? reason)
    {
        _idleTimer.Dispose();
        await Subchannel.CloseAsync(reason).ConfigureAwait(false);
    }

    private int CountRoom(ClientConnection ready) => Math.Min(_ownSpareCalls, ready.Peer.SpareCalls ?? SpareCalls.Unstated);

    private void EndUse()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            _idleTimer.Change(_idleTime, Timeout.InfiniteTimeSpan);
        }
    }

    private sealed class Lease(AdditionalConnection connection) : IDisposable
    {
        public void Dispose() => connection.EndUse();
    }
}
