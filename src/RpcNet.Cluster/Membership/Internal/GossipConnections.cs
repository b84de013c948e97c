using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Cluster.Membership;

/// <summary>
/// The connections over which gossip is sent: opened when they're needed, closed when idle. Messages also go back over
/// connections that a peer opened, so that two nodes need only one.
/// </summary>
internal sealed class GossipConnections
{
    private readonly ITransport _transport;
    private readonly Func<EndPoint, TransportConnectOptions> _connectOptions;
    private static readonly TimeSpan ShortestIdleClose = TimeSpan.FromSeconds(3);

    private readonly TimeProvider _time;
    private readonly long _epoch;
    private readonly Lock _lock = new();
    private readonly Dictionary<IPEndPoint, GossipPeer> _peers = [];
    private readonly Dictionary<ITransportConnection, GossipPeer> _borrowed = [];
    private readonly List<Task> _closing = [];
    private readonly CancellationTokenSource _stop = new();
    private long _sent;
    private long _sentBytes;
    private long _dropped;
    private bool _closed;

    public GossipConnections(
        ITransport transport,
        Func<EndPoint, TransportConnectOptions> connectOptions,
        GossipConnectionSettings options,
        StallMonitor stalls,
        ILogger logger,
        Func<Func<Task>, Task> run,
        Func<ITransportConnection, CancellationToken, Task> read,
        Action<IPEndPoint> reportLoss)
    {
        _transport = transport;
        _connectOptions = connectOptions;
        _time = stalls.Time;
        _epoch = _time.GetTimestamp();
        Stalls = stalls;
        Options = options;
        Logger = logger;
        Run = run;
        Read = read;
        ReportLoss = reportLoss;
    }

    /// <summary>Whether an address belongs to another member than the given one. Messages to it don't go over that member's connection.</summary>
    public Func<IPEndPoint, NodeId, bool> BelongsToAnother { get; init; } = static (_, _) => false;

    /// <summary>Finds an open connection to an address that gossip may borrow, in place of opening one.</summary>
    public Func<IPEndPoint, ITransportConnection?> FindShared { get; set; } = static _ => null;

    public GossipConnectionSettings Options { get; }

    public ILogger Logger { get; }

    /// <summary>Runs what writes to a peer.</summary>
    public Func<Func<Task>, Task> Run { get; }

    /// <summary>Reads what peers send over a connection that was opened here.</summary>
    public Func<ITransportConnection, CancellationToken, Task> Read { get; }

    public Action<IPEndPoint> ReportLoss { get; }

    /// <summary>Probes the thread pool whenever a message leaves by TCP.</summary>
    public StallMonitor Stalls { get; }

    public TimeProvider Time => _time;

    public TimeSpan Now => _time.GetElapsedTime(_epoch);

    public long Sent => Interlocked.Read(ref _sent);

    public long SentBytes => Interlocked.Read(ref _sentBytes);

    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Addresses to which messages were sent lately.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _peers.Count;
            }
        }
    }

    public void Send(IPEndPoint to, ReadOnlyMemory<byte> message)
    {
        GossipPeer? peer;
        lock (_lock)
        {
            if (_closed)
            {
                return;
            }

            if (!_peers.TryGetValue(to, out peer))
            {
                KeepBelow(Options.MaxConnections);
                peer = new GossipPeer(this, to);
                _peers.Add(to, peer);
            }

            if (peer.Connection is null && FindShared(to) is { Closed.IsCompleted: false } shared)
            {
                Lend(shared, peer, isPreferred: false);
            }
        }

        peer.Send(message);
    }

    /// <summary>
    /// A message came over a connection. From now on messages to its sender go over it too, unless there is another connection to the sender, or this
    /// one has ended. <paramref name="sender"/> is where the sender takes answers; null when it takes none.
    /// </summary>
    public void Heard(ITransportConnection connection, IPEndPoint remote, NodeId id, IPEndPoint? sender, IPEndPoint local)
    {
        lock (_lock)
        {
            if (_closed)
            {
                return;
            }

            if (_peers.TryGetValue(sender ?? remote, out var peer) && peer.Touch(connection))
            {
                return;
            }

            if (sender is null || sender.Equals(local) || connection.Closed.IsCompleted || BelongsToAnother(sender, id))
            {
                return;
            }

            if (peer is null)
            {
                peer = new GossipPeer(this, sender);
                _peers.Add(sender, peer);
            }

            // When two nodes have connected to each other at once, both use the connection that the lower address opened.
            Lend(connection, peer, isPreferred: string.CompareOrdinal(sender.ToString(), local.ToString()) < 0);
        }
    }

    /// <summary>A connection has ended, and everything that came over it was read.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="isLost">Whether nothing came any more, so that the peer may be gone.</param>
    public void GiveBack(ITransportConnection connection, bool isLost)
    {
        GossipPeer? peer;
        lock (_lock)
        {
            if (!_borrowed.Remove(connection, out peer) || !peer.GiveBack(connection))
            {
                return;
            }
        }

        if (isLost)
        {
            ReportLoss(peer.Address);
        }
    }

    /// <summary>Returns what sends to an address; null if nothing was sent lately.</summary>
    public GossipPeer? Find(IPEndPoint to)
    {
        lock (_lock)
        {
            return _peers.GetValueOrDefault(to);
        }
    }

    /// <summary>Leaves it to the caller to close a connection. Gossip goes on using it.</summary>
    /// <returns>False if gossip hasn't opened it.</returns>
    public bool GiveAway(ITransportConnection connection)
    {
        lock (_lock)
        {
            return _peers.Values.Any(peer => peer.GiveAway(connection));
        }
    }

    /// <summary>Whether messages to an address wait for this process's thread pool.</summary>
    public bool IsHeldUp(IPEndPoint to) => Find(to)?.IsHeldUp == true;

    /// <summary>See <see cref="GossipPeer.Doubt"/>.</summary>
    public void Doubt(IPEndPoint to) => Find(to)?.Doubt();

    /// <summary>Why one of the addresses couldn't be reached; null when none failed.</summary>
    public string? FailureOf(IReadOnlyList<IPEndPoint> addresses)
    {
        lock (_lock)
        {
            return addresses.Select(a => _peers.GetValueOrDefault(a)?.Failure).FirstOrDefault(static f => f is not null);
        }
    }

    /// <summary>Closes the connection to an address whose process is gone. A new process there doesn't know it.</summary>
    public void Forget(IPEndPoint address)
    {
        lock (_lock)
        {
            if (_peers.TryGetValue(address, out var peer))
            {
                Retire(peer);
            }
        }
    }

    /// <summary>
    /// How long a connection may be idle before it's closed. In a large cluster it takes long until the next message to the same
    /// member, and keeping the connection costs more than opening a new one.
    /// </summary>
    public static TimeSpan IdleCloseAmong(int members, GossipConnectionSettings options)
    {
        var least = options.IdleClose < ShortestIdleClose ? options.IdleClose : ShortestIdleClose;
        var scaled = options.IdleClose / Math.Max(1, members / 32.0);
        return scaled > least ? scaled : least;
    }

    /// <summary>Closes idle connections, and those that take no messages. Called once a second.</summary>
    public void CloseIdle(int members)
    {
        var idle = IdleCloseAmong(members, Options);
        lock (_lock)
        {
            var limit = Now - idle;
            foreach (var peer in _peers.Values.Where(p => p.LastUsed < limit).ToArray())
            {
                Retire(peer);
            }

            KeepBelow(Options.MaxConnections + 1);
            foreach (var peer in _peers.Values)
            {
                peer.RetryQuic();
                if (peer.HasSurplus)
                {
                    _closing.Add(Task.Run(peer.CloseSurplusAsync));
                }

                if (peer.IsStalled)
                {
                    _closing.Add(Task.Run(peer.EndStalledWriteAsync));
                }
            }

            _closing.RemoveAll(static t => t.IsCompletedSuccessfully);
        }
    }

    public async Task CloseAsync()
    {
        Task[] closing;
        lock (_lock)
        {
            _closed = true;
            foreach (var peer in _peers.Values.ToArray())
            {
                Retire(peer);
            }

            closing = [.. _closing];
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(closing).ConfigureAwait(false);
        _stop.Dispose();
    }

    public ValueTask<ITransportConnection> ConnectAsync(IPEndPoint address, CancellationToken cancellationToken) =>
        _transport.ConnectAsync(_connectOptions(address), cancellationToken);

    /// <summary>A token that is cancelled after the timeout or when all connections close.</summary>
    public Deadline Deadline(TimeSpan timeout) => new(timeout, _time, _stop.Token);

    /// <summary>Its token is cancelled when all connections close, too.</summary>
    public CancellationTokenSource CreateCancellation() => CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);

    public void CountSent(int bytes)
    {
        Interlocked.Increment(ref _sent);
        Interlocked.Add(ref _sentBytes, bytes);
    }

    public void CountDropped(int count = 1) => Interlocked.Add(ref _dropped, count);

    private void Lend(ITransportConnection connection, GossipPeer peer, bool isPreferred)
    {
        if (!peer.Borrow(connection, isPreferred))
        {
            return;
        }

        if (_borrowed.TryGetValue(connection, out var former) && former != peer)
        {
            // A connection has one sender, so it now has another address.
            former.GiveBack(connection);
            if (_peers.TryGetValue(former.Address, out var known) && known == former)
            {
                Retire(former);
            }
        }

        _borrowed[connection] = peer;
    }

    /// <summary>Closes connections until fewer than this many were opened from here.</summary>
    private void KeepBelow(int count)
    {
        while (_peers.Values.Count(static p => !p.IsBorrowing) >= count)
        {
            Retire(_peers.Values.Where(static p => !p.IsBorrowing).MinBy(static p => p.LastUsed)!);
        }
    }

    private void Retire(GossipPeer peer)
    {
        _peers.Remove(peer.Address);
        _closing.Add(Task.Run(peer.CloseAsync));
    }
}
