using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>The duplex stream below the TCP engine's TLS: a socket, a WebSocket, or a stream of another connection.</summary>
/// <remarks>
/// There's one read and one write at a time, and they fail with an <see cref="IOException"/> that isn't a
/// <see cref="TransportException"/>. Disposal ends them. It can happen at any time, and more than once.
/// </remarks>
internal abstract class Carrier(Stream stream, IPEndPoint local, IPEndPoint remote, TransportPath path) : IDisposable
{
    public Stream Stream => stream;

    public IPEndPoint LocalEndPoint => local;

    public IPEndPoint RemoteEndPoint => remote;

    public TransportPath Path => path;

    /// <summary>Completes when new calls should use a new connection, because the carrier ends soon; null if that never happens.</summary>
    public Task? Outdated { get; init; }

    /// <summary>The socket whose kernel knows what the peer has received; null if something else lies between.</summary>
    public virtual Socket? Socket => null;

    /// <summary>The socket of the first hop, if it's known.</summary>
    public virtual Socket? SocketBelow { get => field ?? Socket; init; }

    /// <summary>The hops of a relayed connection, which has no keep-alives of its own. It's silent while one of them is.</summary>
    public IReadOnlyList<PeerStatus> Hops { get; init; } = [];

    /// <summary>Whether data has arrived and waits for a thread.</summary>
    public virtual bool HasUnreadData => false;

    /// <summary>Returns null for a connection of another engine.</summary>
    public static Carrier? Of(ITransportConnection connection) => (connection as TcpConnection)?.Carrier;

    /// <summary>Called after the handshake. From now on, the reader neither blocks nor runs user code.</summary>
    public virtual void AllowInlineReads()
    {
    }

    /// <summary>Lets the peer read the end of the stream, after all that was written.</summary>
    public abstract ValueTask EndWritesAsync();

    public virtual void Dispose() => stream.Dispose();
}
