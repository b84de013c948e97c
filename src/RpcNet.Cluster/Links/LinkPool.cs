using System.Net;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>
/// The connections of a node's links. Two members share one for each kind, whichever of them opened it. The kinds are kept apart
/// so that subscriptions can't use up the streams of leases.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LinkPool(ClusterNode node, TimeProvider time) : IAsyncDisposable
{
    private readonly Dictionary<(NodeIdentity, LinkKind), LinkConnection> _preferred = [];
    private readonly HashSet<LinkConnection> _all = [];
    private readonly List<Task> _running = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private Task? _disposal;

    public bool Has(ClusterMember member, LinkKind kind)
    {
        lock (_lock)
        {
            return FindUsable(member.Identity, kind) is not null;
        }
    }

    /// <summary>Enters the connection to a member, and opens it if there's none.</summary>
    public LinkConnection Enter(ClusterMember member, LinkKind kind)
    {
        lock (_lock)
        {
            var connection = FindUsable(member.Identity, kind)
                ?? Add(member.Identity, kind, (added, stop) => added.DialAsync(node, member.Address, stop));
            connection.Enter();
            return connection;
        }
    }

    /// <summary>Enters the connection over which a member has opened a link. Links to that member may use it too.</summary>
    public LinkConnection Share(ITransportConnection transport, NodeIdentity member, LinkKind kind)
    {
        lock (_lock)
        {
            var connection = _all.FirstOrDefault(c => c.Is(transport))
                ?? Add(member, kind, (added, stop) => added.BorrowAsync(transport, stop));
            connection.Enter();
            return connection;
        }
    }

    /// <summary>Gossip borrows the connection of topics, except on TCP, where a probe would wait behind their messages.</summary>
    public ITransportConnection? FindForGossip(IPEndPoint address)
    {
        var member = node.Members.FirstOrDefault(m => m is { NamesItself: true, State: MemberState.Alive } && m.Address.Equals(address));
        lock (_lock)
        {
            var open = member is null ? null : FindUsable(member.Identity, LinkKind.Topic)?.Open;
            return open?.Path == TransportPath.Quic ? open : null;
        }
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
                if (_preferred.GetValueOrDefault((member, kind)) == connection)
                {
                    _preferred.Remove((member, kind));
                }
            }
        }
    }
}
