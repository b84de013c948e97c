using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The connection IDs that this side has given to the peer. The packets of a server's connection are found by them; a client's connection
/// is found by its socket. Owned by <see cref="Connection"/>; I/O thread only.
/// </summary>
internal sealed unsafe class LocalConnectionIds(Connection connection, ConnectionOwner owner)
{
    private readonly List<CidKey> _ids = [];

    /// <summary>Creates an ID with its stateless reset token of 16 bytes.</summary>
    public void Create(NgCid* id, byte* resetToken)
    {
        owner.NewId(id, connection);
        WriteResetToken(id, resetToken);
        Add(CidKey.From(id));
    }

    public void Add(CidKey id)
    {
        if (connection.IsServer)
        {
            _ids.Add(id);
            owner.AddRoute(id, connection);
        }
    }

    public void Remove(CidKey id)
    {
        _ids.Remove(id);
        owner.RemoveRoute(id, connection);
    }

    public void Clear()
    {
        foreach (var id in _ids)
        {
            owner.RemoveRoute(id, connection);
        }

        _ids.Clear();
    }

    /// <summary>Writes the stateless reset token of an ID, 16 bytes.</summary>
    public void WriteResetToken(NgCid* id, byte* token)
    {
        fixed (byte* key = owner.ResetKey)
        {
            if (NgCrypto.GenerateStatelessResetToken(token, key, (nuint)owner.ResetKey.Length, id) != 0)
            {
                throw new TransportException(TransportError.Internal, "The stateless reset token can't be created.");
            }
        }
    }
}
