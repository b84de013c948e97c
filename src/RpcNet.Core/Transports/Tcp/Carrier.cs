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
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Stream Stream => stream;

    public Task Disposed => _disposed.Task;

    public IPEndPoint LocalEndPoint => local;

    public IPEndPoint RemoteEndPoint => remote;

    public TransportPath Path => path;

    /// <summary>Completes when new calls should use a new connection, because the carrier ends soon; null if that never happens.</summary>
    public Task? Outdated { get; init; }

    /// <summary>What is known about the sent data. It's nothing if something lies between a socket and the peer.</summary>
    public virtual TcpProgress Progress => default;

    /// <summary>The socket of the first hop, if it's known.</summary>
    public virtual Socket? SocketBelow { get; init; }

    /// <summary>The hops of a relayed connection, which has no keep-alives of its own. It's silent while one of them is.</summary>
    public IReadOnlyList<PeerStatus> Hops { get; init; } = [];

    /// <summary>Whether data has arrived and waits for a thread.</summary>
    public virtual bool HasUnreadData => false;

    /// <summary>Whether a keep-alive is certain to be answered now, so that none is needed. Only a simulated network knows that.</summary>
    public virtual bool ReachesPeer => false;

    /// <summary>Queues the engine's work to the thread pool, for a simulated network that counts it; null to queue it directly.</summary>
    public virtual Action<Action>? Scheduler => null;

    /// <summary>Returns a connection's first carrier, or null for another engine.</summary>
    public static Carrier? Of(ITransportConnection connection) => (connection as TcpConnection)?.Carrier;

    /// <summary>Called after the handshake. From now on, the reader neither blocks nor runs user code.</summary>
    public virtual void AllowInlineReads()
    {
    }

    /// <summary>Lets the peer read the end of the stream, after all that was written.</summary>
    public abstract ValueTask EndWritesAsync();

    /// <summary>Disposes the carrier so that the peer's read fails. An end of the stream could pass for the end of this process.</summary>
    public virtual void Reset() => Dispose();

    public virtual void Dispose()
    {
        stream.Dispose();
        _disposed.TrySetResult();
    }
}
