using System.Net;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Where a connection belongs: to a listener or to the client's endpoint. The connection calls it on its I/O thread, so several threads
/// may call at once. An implementation must not call back into the connection.
/// </summary>
internal abstract unsafe class ConnectionOwner
{
    /// <summary>The key from which stateless reset tokens are derived.</summary>
    public abstract ReadOnlySpan<byte> ResetKey { get; }

    /// <summary>Creates a connection ID.</summary>
    public virtual void NewId(NgCid* id, Connection connection) => ConnectionIds.Fill(id, ConnectionIds.Length);

    /// <summary>Packets with this connection ID belong to the connection.</summary>
    public virtual void AddRoute(CidKey id, Connection connection)
    {
    }

    public virtual void RemoveRoute(CidKey id, Connection connection)
    {
    }

    /// <summary>Writes a token with which the peer may prove its address on a later connection (RFC 9000 section 8.1.3).</summary>
    /// <param name="token">Room for <see cref="NgCrypto.MaxRegularToken"/> bytes.</param>
    /// <param name="remote">The peer's address.</param>
    /// <returns>The token's length; 0 when there is none.</returns>
    public virtual int WriteAddressToken(byte* token, in SockAddr remote) => 0;

    /// <summary>Opens another socket to the peer; null when that fails.</summary>
    public virtual UdpSocket? OpenSocket(IPEndPoint remote, IPacketSink sink) => null;

    /// <summary>A connection exists now. <see cref="OnFreed"/> follows once for it.</summary>
    public virtual void OnStarted()
    {
    }

    /// <summary>The connection is no longer half-open. Called once for each connection of a listener.</summary>
    public virtual void OnHandshakeEnded(Connection connection)
    {
    }

    /// <summary>The connection is ready for the application.</summary>
    /// <returns>False when the backlog is full; the connection closes then.</returns>
    public abstract bool OnEstablished(Connection connection);

    /// <summary>The connection has ended. It may still answer late packets.</summary>
    public abstract void OnFinished(Connection connection, TransportException reason, bool wasEstablished);

    /// <summary>Nothing of the connection is left, and its own socket may be closed.</summary>
    public abstract void OnFreed(Connection connection);
}
