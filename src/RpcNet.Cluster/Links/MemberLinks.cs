using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>Opens streams to other members, and serves theirs.</summary>
/// <remarks>
/// They use the gossip's application protocol, on a connection for each kind, so that subscriptions can't use up the streams of leases.
/// Only members can open them, and they work for as long as a node is a member, also while its server drains. All members may be
/// called concurrently; <see cref="Serve"/> only before the node starts.
/// </remarks>
internal sealed class MemberLinks : IAsyncDisposable
{
    private readonly Dictionary<LinkKind, Func<Link, BinaryReader, CancellationToken, Task>> _handlers = [];
    private readonly Dictionary<(NodeIdentity, LinkKind), LinkConnection> _connections = [];
    private readonly List<Task> _running = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private Task? _disposal;

    public MemberLinks(ClusterNode node, TimeProvider time)
    {
        (Node, Time) = (node, time);
        node.Connections.Receiver.ServeLink = ServeAsync;
    }

    public ClusterNode Node { get; }

    public TimeProvider Time { get; }

    /// <summary>Sets what answers a kind of link. It gets the rest of the first frame.</summary>
    public void Serve(LinkKind kind, Func<Link, BinaryReader, CancellationToken, Task> handler) => _handlers[kind] = handler;

    /// <summary>Opens a link and sends its first frame. A member that doesn't serve it ends it without a frame.</summary>
    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public async Task<Link> OpenAsync(ClusterMember member, LinkKind kind, Action<BinaryWriter> request, bool isLast, CancellationToken cancellationToken)
    {
        var connection = Enter(member, kind);
        Link? link = null;
        try
        {
            var transport = await connection.Connected.WaitAsync(cancellationToken).ConfigureAwait(false);
            link = new Link(await transport.OpenStreamAsync(TransportStreamDirection.Bidirectional, cancellationToken).ConfigureAwait(false), connection);
            await link.WriteFieldsAsync(WriteRequest, isLast, cancellationToken).ConfigureAwait(false);
            return link;
        }
        catch (TransportException e) when (e.Error == TransportError.StreamAborted && link is not null)
        {
            // The peer has answered without reading the request.
            return link;
        }
        catch
        {
            if (link is null)
            {
                connection.Leave();
            }
            else
            {
                await link.DisposeAsync().ConfigureAwait(false);
            }

            throw;
        }

        void WriteRequest(BinaryWriter writer)
        {
            writer.Write((byte)kind);
            writer.Write(member.Id.Value);
            request(writer);
        }
    }

    /// <summary>Runs work that may outlive its caller, and waits for it at the end. It must not throw.</summary>
    public Task<T> Track<T>(Task<T> work)
    {
        lock (_lock)
        {
            Add(work);
        }

        return work;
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

    private void Add(Task work)
    {
        // Looking through the list only when it's full keeps this cheap with many members.
        if (_running.Count == _running.Capacity)
        {
            _running.RemoveAll(static t => t.IsCompletedSuccessfully);
        }

        _running.Add(work);
    }

    private LinkConnection Enter(ClusterMember member, LinkKind kind)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, this);
            if (!_connections.TryGetValue((member.Identity, kind), out var connection) || !connection.TryEnter())
            {
                _connections[(member.Identity, kind)] = connection = new LinkConnection(Time);
                connection.TryEnter();
                var stop = _stop.Token;
                Add(Task.Run(() => RunAsync(member, kind, connection, stop), CancellationToken.None));
            }

            return connection;
        }
    }

    private async Task RunAsync(ClusterMember member, LinkKind kind, LinkConnection connection, CancellationToken stop)
    {
        await connection.RunAsync(Node, member.Address, stop).ConfigureAwait(false);
        lock (_lock)
        {
            if (_connections.GetValueOrDefault((member.Identity, kind)) == connection)
            {
                _connections.Remove((member.Identity, kind));
            }
        }
    }

    private async Task ServeAsync(ITransportStream stream, CancellationToken cancellationToken)
    {
        var link = new Link(stream);
        await using (link.ConfigureAwait(false))
        {
            try
            {
                using var request = await link.ReadFieldsAsync(cancellationToken).ConfigureAwait(false) ?? throw new EndOfStreamException();
                var handler = _handlers.GetValueOrDefault((LinkKind)request.ReadByte());

                // A process that has taken over a member's address doesn't answer for it.
                if (request.ReadString() == Node.Local.Id.Value)
                {
                    await (handler?.Invoke(link, request, cancellationToken) ?? link.EndAsync(cancellationToken).AsTask()).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (Link.IsFailure(e))
            {
                // The peer sees the link fail, and knows what that means for it.
            }
        }
    }
}
