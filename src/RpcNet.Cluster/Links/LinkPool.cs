using System.Collections.Concurrent;
using System.Net;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>
/// The connections of a node's links. Two members share one for each kind, whichever of them opened it. The kinds are kept apart
/// so that subscriptions can't use up the streams of leases. Topics share theirs with gossip, except on TCP, where a probe would
/// wait behind their messages.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LinkPool(ClusterNode node, TimeProvider time) : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>How long a link waits for a connection that gossip is opening.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(NodeIdentity, LinkKind), LinkConnection> _preferred = [];
    private readonly HashSet<LinkConnection> _all = [];
    private readonly List<Task> _running = [];
    private readonly CancellationTokenSource _stop = node.Connections.Dialer.CreateCancellation();
    private readonly Lock _lock = new();
    private Task? _disposal;

    /// <summary>Enters the connection to a member, and opens it if there's none.</summary>
    public async Task<LinkConnection> EnterAsync(ClusterMember member, LinkKind kind, CancellationToken cancellationToken)
    {
        if (kind == LinkKind.Topic && member is { NamesItself: true, State: MemberState.Alive }
            && await WaitForGossipAsync(member, cancellationToken).ConfigureAwait(false) is { } transport)
        {
            // This makes it the preferred connection, unless a link has doubted it.
            Share(transport, member.Identity, kind).Leave();
        }

        lock (_lock)
        {
            var connection = FindUsable(member.Identity, kind)
                ?? Add(member.Identity, kind, (added, stop) => added.DialAsync(node, member.Address, stop));
            connection.Enter();
            return connection;
        }
    }

    /// <summary>Enters an open connection to a member. Links to that member may then use it too.</summary>
    public LinkConnection Share(ITransportConnection transport, NodeIdentity member, LinkKind kind)
    {
        lock (_lock)
        {
            var connection = _all.FirstOrDefault(c => c.Is(transport))
                ?? Add(member, kind, (added, stop) => added.AdoptAsync(transport, node.Connections.Dialer.GiveAway(transport), stop));
            connection.Enter();
            return connection;
        }
    }

    /// <summary>Takes no lock, because gossip calls it under its own.</summary>
    public ITransportConnection? FindForGossip(IPEndPoint address)
    {
        var member = node.Members.FirstOrDefault(m => m is { NamesItself: true, State: MemberState.Alive } && m.Address.Equals(address));
        var open = member is null ? null : FindUsable(member.Identity, LinkKind.Topic)?.Open;
        return open?.Path == TransportPath.Quic ? open : null;
    }

    /// <inheritdoc cref="MemberLinks.Track"/>
    public void Track(Task work)
    {
        lock (_lock)
        {
            // Looking through the list only when it's full keeps this cheap with many members.
            if (_running.Count == _running.Capacity)
            {
                _running.RemoveAll(static t => t.IsCompletedSuccessfully);
            }

            _running.Add(work);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            return new(_disposal ??= DisposeAsyncCore([.. _running]));
        }
    }

    private async Task DisposeAsyncCore(Task[] running)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>A new member gossips with all others at once, so their connections are usually on the way.</summary>
    /// <returns>The gossip's connection; null if links have one already, or need their own.</returns>
    private async Task<ITransportConnection?> WaitForGossipAsync(ClusterMember member, CancellationToken cancellationToken)
    {
        var (dialer, receiver) = node.Connections;
        var started = time.GetTimestamp();
        while (FindUsable(member.Identity, LinkKind.Topic) is null)
        {
            var peer = dialer.Find(member.Address);
            var connection = peer?.Connection;
            var isTcp = connection is not null && connection.Path != TransportPath.Quic;
            if (connection is not null && !isTcp && receiver.LeadsTo(connection, member.Identity))
            {
                return connection;
            }

            // Members that hear of each other at the same moment would both connect, so the lower id goes first.
            var patience = peer is { Failure: null } && !isTcp ? LongestWait
                : member.Id < node.Local.Id ? 3 * LookInterval
                : TimeSpan.Zero;
            if (time.GetElapsedTime(started) >= patience)
            {
                break;
            }

            await Task.Delay(LookInterval, time, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    private LinkConnection? FindUsable(NodeIdentity member, LinkKind kind) =>
        _preferred.GetValueOrDefault((member, kind)) is { IsUsable: true } usable ? usable : null;

    private LinkConnection Add(NodeIdentity member, LinkKind kind, Func<LinkConnection, CancellationToken, Task> run)
    {
        ObjectDisposedException.ThrowIf(_disposal is not null, this);
        var connection = new LinkConnection(time);

        // The newest is the likeliest to work: a member connects again because it doubts the former connection.
        _preferred[(member, kind)] = connection;
        _all.Add(connection);
        Track(RunAsync());
        return connection;

        async Task RunAsync()
        {
            await run(connection, _stop.Token).ConfigureAwait(false);
            lock (_lock)
            {
                _all.Remove(connection);
                _preferred.TryRemove(new((member, kind), connection));
            }
        }
    }
}
