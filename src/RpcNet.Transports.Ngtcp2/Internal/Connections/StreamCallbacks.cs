using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>The functions that libngtcp2 calls for the streams of a connection, under the rules of <see cref="ConnectionCallbacks"/>.</summary>
internal static unsafe class StreamCallbacks
{
    public static void AddTo(NgCallbacks* table)
    {
        table->RecvStreamData =
            (nint)(delegate* unmanaged[Cdecl]<nint, uint, long, ulong, byte*, nuint, nint, nint, int>)&RecvStreamData;
        table->AckedStreamDataOffset = (nint)(delegate* unmanaged[Cdecl]<nint, long, ulong, ulong, nint, nint, int>)&AckedStreamData;
        table->StreamOpen = (nint)(delegate* unmanaged[Cdecl]<nint, long, nint, int>)&StreamOpen;
        table->StreamClose = (nint)(delegate* unmanaged[Cdecl]<nint, uint, long, ulong, nint, nint, int>)&StreamClose;
        table->StreamReset = (nint)(delegate* unmanaged[Cdecl]<nint, long, ulong, ulong, nint, nint, int>)&StreamReset;
        table->RecvStopSending = (nint)(delegate* unmanaged[Cdecl]<nint, long, ulong, nint, nint, int>)&RecvStopSending;
        table->ExtendMaxStreamData = (nint)(delegate* unmanaged[Cdecl]<nint, long, ulong, nint, nint, int>)&ExtendMaxStreamData;
        table->ExtendMaxLocalStreamsBidi = (nint)(delegate* unmanaged[Cdecl]<nint, ulong, nint, int>)&ExtendBidirectional;
        table->ExtendMaxLocalStreamsUni = (nint)(delegate* unmanaged[Cdecl]<nint, ulong, nint, int>)&ExtendUnidirectional;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvStreamData(
        nint native, uint flags, long id, ulong offset, byte* data, nuint length, nint userData, nint streamData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.Find(id)?.OnData(
                new ReadOnlySpan<byte>(data, (int)length), (flags & NgApi.StreamDataFlagFin) != 0);
            return 0;
        }
#pragma warning disable CA1031 // No exception may pass through native frames.
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int AckedStreamData(nint native, long id, ulong offset, ulong length, nint userData, nint streamData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.Find(id)?.OnAcknowledged((long)length);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int StreamOpen(nint native, long id, nint userData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.OnOpened(id);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int StreamClose(nint native, uint flags, long id, ulong code, nint userData, nint streamData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.OnClosed(
                id, (flags & NgApi.StreamCloseFlagErrorCodeSet) != 0 ? (long)code : null);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int StreamReset(nint native, long id, ulong finalSize, ulong code, nint userData, nint streamData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.Find(id)?.OnReset((long)code);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int RecvStopSending(nint native, long id, ulong code, nint userData, nint streamData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.Stopped.Add((id, (long)code));
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int ExtendMaxStreamData(nint native, long id, ulong maxData, nint userData, nint streamData)
    {
        try
        {
            var connection = ConnectionCallbacks.Of(userData);
            if (connection.Streams.Find(id) is { } stream)
            {
                connection.Scheduler.Enqueue(stream);
            }

            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int ExtendBidirectional(nint native, ulong maxStreams, nint userData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.ExtendLimit(bidirectional: true, (long)maxStreams);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int ExtendUnidirectional(nint native, ulong maxStreams, nint userData)
    {
        try
        {
            ConnectionCallbacks.Of(userData).Streams.ExtendLimit(bidirectional: false, (long)maxStreams);
            return 0;
        }
        catch (Exception e)
        {
            return ConnectionCallbacks.Failed(userData, e);
        }
#pragma warning restore CA1031
    }
}
