using System.Runtime.CompilerServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Drives the pacing of libngtcp2's congestion control, and reads what it has measured. Part of
/// <see cref="Connection"/>; I/O thread only.
/// </summary>
internal sealed unsafe class CongestionControl(Connection connection)
{
    private readonly NativeConnection _native = connection.Native;
    private bool _isPaced = true;

    public RoundTrips RoundTrips { get; } = new();

    /// <summary>False after persistent congestion or a migration, until the library has measured the path again.</summary>
    public bool KnowsRoundTrip { get; private set; }

    /// <summary>The packets that were lost since the start.</summary>
    public long PacketsLost { get; private set; }

    /// <summary>The most that one turn of the loop should send.</summary>
    public int Quantum => _isPaced ? (int)NgApi.GetSendQuantum(_native.Handle) : int.MaxValue;

    // The counters aren't cleared, for the reason given at SendScheduler.WritePacket.
    [SkipLocalsInit]
    public void BeforeSending()
    {
        NgConnectionCounters counters;
        Unsafe.SkipInit(out counters);
        NgApi.GetConnectionInfo(_native.Handle, NgApi.ConnectionCountersVersion, &counters.Info);
        PacketsLost = NgApi.CountsLosses ? (long)counters.PktLost : connection.Delivery.StreamLosses;
        KnowsRoundTrip = counters.Info.MinRtt != ulong.MaxValue;
        if (!KnowsRoundTrip)
        {
            return;
        }

        RoundTrips.Add(_native.Clock.Now, counters.Info.LatestRtt, counters.Info.SmoothedRtt, counters.Info.MinRtt);

        // From 1.20 on, the library paces so finely that its timers cost most of a short path's call rate. Pacing can't be
        // resumed: the library would wait for all that was sent meanwhile.
        if (RoundTrips.IsShort)
        {
            _isPaced = false;
        }
    }

    public void AfterSending()
    {
        if (_isPaced)
        {
            NgApi.UpdatePacketTxTime(_native.Handle, _native.Clock.Now);
        }
    }
}
