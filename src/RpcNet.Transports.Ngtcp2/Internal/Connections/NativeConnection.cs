using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The state of one connection in libngtcp2, with its allocator and the handle through which callbacks find the connection.
/// <see cref="Connection"/> creates and deletes it; the connection's modules pass <see cref="Handle"/> to libngtcp2. I/O thread only.
/// </summary>
internal sealed unsafe class NativeConnection(EndpointLoop loop)
{
    private GCHandle<Connection> _owner;
    private CheckedMemory? _memory;
    private nint _handle;

    /// <summary>Whether libngtcp2 may be called: not before <see cref="Create"/> and not after <see cref="Delete"/>.</summary>
    public bool Exists => _handle != 0;

    /// <summary>The source of every timestamp that libngtcp2 gets for this connection.</summary>
    public ConnectionClock Clock { get; } = new(loop);

    /// <summary>The pointer that libngtcp2 takes.</summary>
    public nint Handle
    {
        get
        {
            if (NativeChecks.Enabled)
            {
                loop.AssertOwned();
                if (_handle == 0)
                {
                    NativeChecks.Fail("libngtcp2 was called for a connection that is freed or not yet created");
                }
            }

            return _handle;
        }
    }

    /// <summary>The peer's idle timeout, once its transport parameters have come.</summary>
    public TimeSpan PeerIdleTimeout => ((NgTransportParams*)NgApi.GetRemoteTransportParams(Handle))->MaxIdleTimeout is var timeout and > 0
        ? Nanoseconds.ToTimeSpan(timeout)
        : Timeout.InfiniteTimeSpan;

    /// <summary>Round trips and the congestion window.</summary>
    public NgConnectionInfo Info
    {
        get
        {
            NgConnectionInfo info;
            NgApi.GetConnectionInfo(Handle, NgApi.ConnectionInfoVersion, &info);
            return info;
        }
    }

    public long BytesInFlight
    {
        [SkipLocalsInit]
        get
        {
            NgConnectionInfo info;
            NgApi.GetConnectionInfo(Handle, NgApi.ConnectionInfoVersion, &info);
            return (long)info.BytesInFlight;
        }
    }

    /// <summary>The first exception of a callback. Exceptions may not pass through native frames, so the connection reports it later.</summary>
    public Exception? CallbackFailure { get; set; }

    /// <returns>0, or the error of libngtcp2; call <see cref="Delete"/> in that case too.</returns>
    public int Create(
        Connection owner, NgCid* dcid, NgCid* scid, NgPath* path, uint version, NgSettings* settings, NgTransportParams* parameters)
    {
        _owner = new GCHandle<Connection>(owner);
        _memory = NativeChecks.Enabled ? new CheckedMemory() : null;
        var callbacks = ConnectionCallbacks.Table(owner.IsServer);
        var userData = GCHandle<Connection>.ToIntPtr(_owner);
        nint native;
        var result = owner.IsServer
            ? NgApi.ServerNew(
                &native, dcid, scid, path, version, NgApi.CallbacksVersion, callbacks, NgApi.SettingsVersion, settings,
                NgApi.TransportParamsVersion, parameters, _memory?.Table ?? 0, userData)
            : NgApi.ClientNew(
                &native, dcid, scid, path, version, NgApi.CallbacksVersion, callbacks, NgApi.SettingsVersion, settings,
                NgApi.TransportParamsVersion, parameters, _memory?.Table ?? 0, userData);
        _handle = result == 0 ? native : 0;
        return result;
    }

    /// <summary>Frees everything. Buffers that libngtcp2 sends from may be reused after this, not before.</summary>
    public void Delete()
    {
        if (_handle != 0)
        {
            NgApi.Delete(Handle);
            _handle = 0;
        }

        _memory?.Close();
        _owner.Dispose();
    }
}
