using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The functions that libngtcp2 calls for a connection; <see cref="StreamCallbacks"/> has those for its streams. They run within
/// libngtcp2's functions that read and write packets, so they only record what happened. They must not read or write packets themselves,
/// and no exception leaves them: <see cref="NativeConnection.CallbackFailure"/> keeps the first one.
/// </summary>
internal static unsafe class ConnectionCallbacks
{
    private static readonly bool s_scansFrames = !NgApi.ReportsStopSending;
    private static readonly Lazy<nint> s_client = new(() => Build(server: false));
    private static readonly Lazy<nint> s_server = new(() => Build(server: true));
    private static delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, nint, nint, byte*, nuint, byte*, nuint, byte*, nuint, int> s_decrypt;
    private static delegate* unmanaged[Cdecl]<nint, uint, ulong, byte*, nuint, nint, int> s_receiveCrypto;

    [ThreadStatic]
    private static Connection? t_reading;

    /// <summary>Sets the connection whose packet this thread is reading, since libngtcp2 doesn't pass it to the decryption callback.</summary>
    public static void SetReading(Connection? connection) => t_reading = connection;

    /// <summary>The functions for the connections of a client or of a server.</summary>
    public static NgCallbacks* Table(bool server) => (NgCallbacks*)(server ? s_server : s_client).Value;

    /// <summary>The connection that a callback belongs to.</summary>
    public static Connection Of(nint userData) => GCHandle<Connection>.FromIntPtr(userData).Target;

    /// <summary>Keeps an exception until the native frames are left. It isn't logged here, since a logger may throw as well.</summary>
    /// <returns>What the callback returns to libngtcp2.</returns>
    public static int Failed(nint userData, Exception e)
    {
        Of(userData).Native.CallbackFailure ??= e;
        return NgError.CallbackFailure;
    }

    private static nint Build(bool server)
    {
        var table = (NgCallbacks*)NativeMemory.AllocZeroed((nuint)sizeof(NgCallbacks));
        if (server)
        {
            table->RecvClientInitial = NativeLibraries.CryptoExport("ngtcp2_crypto_recv_client_initial_cb");
        }
        else
        {
            table->ClientInitial = NativeLibraries.CryptoExport("ngtcp2_crypto_client_initial_cb");
            table->RecvRetry = NativeLibraries.CryptoExport("ngtcp2_crypto_recv_retry_cb");
            table->RecvNewToken = (nint)(delegate* unmanaged[Cdecl]<nint, byte*, nuint, nint, int>)&RecvNewToken;
        }

        // Native functions called by native code: encryption never enters managed code.
        table->Encrypt = NativeLibraries.CryptoExport("ngtcp2_crypto_encrypt_cb");
        table->HpMask = NativeLibraries.CryptoExport("ngtcp2_crypto_hp_mask_cb");
        table->UpdateKey = NativeLibraries.CryptoExport("ngtcp2_crypto_update_key_cb");
        table->DeleteCryptoAeadCtx = NativeLibraries.CryptoExport("ngtcp2_crypto_delete_crypto_aead_ctx_cb");
        table->DeleteCryptoCipherCtx = NativeLibraries.CryptoExport("ngtcp2_crypto_delete_crypto_cipher_ctx_cb");
        table->GetPathChallengeData = NativeLibraries.CryptoExport("ngtcp2_crypto_get_path_challenge_data_cb");
        table->VersionNegotiation = NativeLibraries.CryptoExport("ngtcp2_crypto_version_negotiation_cb");

        s_receiveCrypto = (delegate* unmanaged[Cdecl]<nint, uint, ulong, byte*, nuint, nint, int>)
            NativeLibraries.CryptoExport("ngtcp2_crypto_recv_crypto_data_cb");
        table->RecvCryptoData = (nint)(delegate* unmanaged[Cdecl]<nint, uint, ulong, byte*, nuint, nint, int>)&RecvCryptoData;
        s_decrypt = (delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, nint, nint, byte*, nuint, byte*, nuint, byte*, nuint, int>)
            NativeLibraries.CryptoExport("ngtcp2_crypto_decrypt_cb");
        table->Decrypt = (nint)(delegate* unmanaged[Cdecl]<byte*, nint, nint, byte*, nuint, byte*, nuint, byte*, nuint, int>)&Decrypt;
        table->Rand = (nint)(delegate* unmanaged[Cdecl]<byte*, nuint, nint, void>)&Rand;
        table->GetNewConnectionId = (nint)(delegate* unmanaged[Cdecl]<nint, NgCid*, byte*, nuint, nint, int>)&GetNewConnectionId;
        table->RemoveConnectionId = (nint)(delegate* unmanaged[Cdecl]<nint, NgCid*, nint, int>)&RemoveConnectionId;
        table->DcidStatus = (nint)(delegate* unmanaged[Cdecl]<nint, int, ulong, NgCid*, byte*, nint, int>)&DcidStatus;
        table->RecvTxKey = (nint)(delegate* unmanaged[Cdecl]<nint, int, nint, int>)&RecvTxKey;
        table->HandshakeCompleted = (nint)(delegate* unmanaged[Cdecl]<nint, nint, int>)&HandshakeCompleted;
        table->HandshakeConfirmed = (nint)(delegate* unmanaged[Cdecl]<nint, nint, int>)&HandshakeConfirmed;
        table->RecvStatelessReset = (nint)(delegate* unmanaged[Cdecl]<nint, nint, nint, int>)&RecvStatelessReset;
        table->PathValidation = (nint)(delegate* unmanaged[Cdecl]<nint, uint, NgPath*, NgPath*, int, nint, int>)&PathValidation;
        StreamCallbacks.AddTo(table);
        return (nint)table;
    }

    // Only a packet that can be decrypted proves that the peer is alive.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Decrypt(
        byte* dest, nint aead, nint context, byte* cipherText, nuint cipherLength, byte* nonce, nuint nonceLength, byte* aad,
        nuint aadLength)
    {
        var result = s_decrypt(dest, aead, context, cipherText, cipherLength, nonce, nonceLength, aad, aadLength);
        if (result != 0 || cipherLength <= 16)
        {
            return result;
        }

        try
        {
            OnDecrypted(new ReadOnlySpan<byte>(dest, (int)cipherLength - 16));
            return 0;
        }
#pragma warning disable CA1031 // No exception may pass through native frames.
        catch (Exception e)
        {
            t_reading?.Native.CallbackFailure ??= e;
            return NgError.CallbackFailure;
        }
    }

    // A method of its own, so that the JIT recompiles it with optimizations once it is called often. It never does that with a function
    // that native code calls.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void OnDecrypted(ReadOnlySpan<byte> frames)
    {
        if (t_reading is { } connection)
        {
            connection.KeepAlive.OnPacket();
            if (s_scansFrames)
            {
                StopSendingScanner.Scan(frames, connection.Streams.Stopped);
            }
        }
    }

    // After the TLS session is freed, a server expects no more TLS messages, and a client needs none.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvCryptoData(nint native, uint level, ulong offset, byte* data, nuint length, nint userData)
    {
        var connection = Of(userData);
        if (!connection.Handshake.CheckSize(level, offset + length))
        {
            NgApi.SetTlsAlert(native, QuicError.AlertIllegalParameter);
            return NgError.Crypto;
        }

        if (connection.Handshake.HasSession)
        {
            return s_receiveCrypto(native, level, offset, data, length, userData);
        }

        if (!connection.IsServer)
        {
            return 0;
        }

        NgApi.SetTlsAlert(native, QuicError.AlertUnexpectedMessage);
        return NgError.Crypto;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Rand(byte* dest, nuint length, nint context) => _ = GnuTls.Random(GnuTls.RandomNonce, dest, length);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int GetNewConnectionId(nint native, NgCid* id, byte* token, nuint length, nint userData)
    {
        try
        {
            Debug.Assert(length == ConnectionIds.Length, "connection IDs have one length");
            Of(userData).LocalIds.Create(id, token);
            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RemoveConnectionId(nint native, NgCid* id, nint userData)
    {
        try
        {
            Of(userData).LocalIds.Remove(CidKey.From(id));
            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int DcidStatus(nint native, int status, ulong sequence, NgCid* id, byte* token, nint userData)
    {
        const int Activate = 0, Deactivate = 1;
        try
        {
            if (status == Activate && token != null)
            {
                Of(userData).PeerIds.OnUsed(sequence, id, Unsafe.ReadUnaligned<UInt128>(token));
            }
            else if (status == Deactivate)
            {
                Of(userData).PeerIds.OnForgotten(sequence);
            }

            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    // GnuTLS accepts a peer without QUIC's transport parameters, and libngtcp2 aborts the process when it writes to such a peer. A server
    // has them before its first handshake key, a client before its last one. (RFC 9001 section 8.2: missing_extension)
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvTxKey(nint native, int level, nint userData)
    {
        const int Handshake = 1, OneRtt = 2;
        var connection = Of(userData);
        if ((level == OneRtt || (level == Handshake && connection.IsServer)) && NgApi.GetRemoteTransportParams(native) == 0)
        {
            connection.Handshake.LacksParameters = true;
            return NgError.CallbackFailure;
        }

        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int HandshakeCompleted(nint native, nint userData)
    {
        try
        {
            Of(userData).Handshake.IsCompleted = true;
            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int HandshakeConfirmed(nint native, nint userData)
    {
        try
        {
            Of(userData).OnConfirmed();
            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvStatelessReset(nint native, nint reset, nint userData)
    {
        Of(userData).IsReset = true;
        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvNewToken(nint native, byte* token, nuint length, nint userData)
    {
        try
        {
            Of(userData).Handshake.TokenReceived?.Invoke(new ReadOnlySpan<byte>(token, (int)length).ToArray());
            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int PathValidation(nint native, uint flags, NgPath* path, NgPath* oldPath, int result, nint userData)
    {
        try
        {
            if (result == 0 && path->Remote.AddrLen <= SockAddr.Capacity)
            {
                var remote = default(SockAddr);
                remote.Length = path->Remote.AddrLen;
                new ReadOnlySpan<byte>(path->Remote.Addr, (int)remote.Length).CopyTo(remote.Bytes);
                Of(userData).Path.OnPeerMoved(remote);
            }

            return 0;
        }
        catch (Exception e)
        {
            return Failed(userData, e);
        }
#pragma warning restore CA1031
    }
}
