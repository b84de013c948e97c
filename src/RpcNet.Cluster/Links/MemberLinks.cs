using RpcNet.Cluster.Membership;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>Opens streams to other members, and serves theirs.</summary>
/// <remarks>
/// Only members can open them, and they work for as long as a node is a member, also while its server drains. All members may be
/// called concurrently; <see cref="Serve"/> only before the node starts.
/// </remarks>
internal sealed class MemberLinks : IAsyncDisposable
{
    private readonly Dictionary<LinkKind, Func<Link, BinaryReader, CancellationToken, Task>> _handlers = [];
    private readonly LinkPool _pool;

    public MemberLinks(ClusterNode node, TimeProvider time)
    {
        (Node, Time) = (node, time);
        _pool = new LinkPool(node, time);
        node.Connections.Dialer.FindShared = _pool.FindForGossip;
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
        var connection = await _pool.EnterAsync(member, kind, cancellationToken).ConfigureAwait(false);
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
            writer.Write(FullNameOf(member));
            writer.Write(Node.Local.Id.Value);
            writer.Write(Node.Local.Generation);
            request(writer);
        }
    }

    /// <summary>Runs work that may outlive its caller, and waits for it at the end. It must not throw.</summary>
    public void Track(Task work) => _pool.Track(work);

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    /// <summary>An id alone says little, because it's often the address.</summary>
    private string FullNameOf(ClusterMember member) => $"{member.Id} {Node.ClusterName}";

    private async Task ServeAsync(
        ITransportStream stream, ITransportConnection transport, GossipSender sender, CancellationToken cancellationToken)
    {
        var link = new Link(stream);
        await using var closing = link.ConfigureAwait(false);
        LinkConnection? shared = null;
        try
        {
            using var request = await link.ReadFieldsAsync(cancellationToken).ConfigureAwait(false) ?? throw new EndOfStreamException();
            var kind = (LinkKind)request.ReadByte();
            if (request.ReadString() != FullNameOf(Node.Local))
            {
                // A process that has taken over a member's address doesn't answer for it.
                return;
            }

            var id = NodeId.TryParse(request.ReadString(), provider: null, out var parsed) ? parsed : throw new FormatException();
            shared = sender.Check(id) is { } complaint
                ? throw new InvalidDataException(complaint)
                : _pool.Share(transport, new NodeIdentity(id, request.ReadUInt64()), kind);
            var serving = _handlers.GetValueOrDefault(kind)?.Invoke(link, request, cancellationToken);
            await (serving ?? link.EndAsync(cancellationToken).AsTask()).ConfigureAwait(false);
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            // The peer sees the link fail, and knows what that means for it.
        }
        finally
        {
            shared?.Leave();
        }
    }
}
