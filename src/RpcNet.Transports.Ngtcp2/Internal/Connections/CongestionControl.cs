using System.Runtime.CompilerServices;
using RpcNet.Transports.Ngtcp2.Internal.Congestion;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Limits what a connection sends, by <see cref="TolerantCubic"/> or by an algorithm of libngtcp2. For the former, the
/// library runs NewReno, which has no state but the window. It's given our window after each send, and what it has made
/// of that by the next send tells whether there was a congestion event. A short path is left to NewReno: its queues can't be
/// measured, and a window recovers there at once. Part of <see cref="Connection"/>; I/O thread only.
/// </summary>
internal sealed unsafe class CongestionControl(Connection connection)
{
    // RFC 9002 section 7.7. In slow start, the window doubles within the round trip.
    private const double PacingGain = 1.25;
    private const double SlowStartPacingGain = 2;

    private readonly NativeConnection _native = connection.Native;
    private readonly Pacer _pacer = new();
    private TolerantCubic? _cubic;
    private ulong* _window;
    private long _initialWindow;
    private long _flight;
    private long _lostBytes;
    private bool _wasShort;

    public RoundTrips RoundTrips { get; } = new();

    /// <summary>False after persistent congestion or a migration, until the library has measured the path again.</summary>
    public bool KnowsRoundTrip { get; private set; }

    /// <summary>The packets that were lost since the start.</summary>
    public long PacketsLost { get; private set; }

    /// <summary>Null while an algorithm of the library decides.</summary>
    public long? Window => _cubic?.Window;

    /// <summary>When the pacer lets the connection go on.</summary>
    public ulong Deadline { get; private set; } = ulong.MaxValue;

    /// <summary>The most that one turn of the loop should send.</summary>
    public int Quantum => _window is null ? (int)NgApi.GetSendQuantum(_native.Handle) : int.MaxValue;

    /// <summary>The handshake is over. Until then, the library's window applies.</summary>
    public void Start()
    {
        _window = connection.Loop.Options.CongestionControl == Ngtcp2CongestionControl.Auto ? NativeWindow.Find(_native.Handle) : null;
        _initialWindow = _window is null ? 0 : (long)*_window;
    }

    // The counters aren't cleared, for the reason given at SendScheduler.WritePacket.
    [SkipLocalsInit]
    public void BeforeSending()
    {
        NgConnectionCounters counters;
        Unsafe.SkipInit(out counters);
        NgApi.GetConnectionInfo(_native.Handle, NgApi.ConnectionCountersVersion, &counters.Info);
        var now = _native.Clock.Now;
        PacketsLost = NgApi.CountsLosses ? (long)counters.PktLost : connection.Delivery.StreamLosses;
        KnowsRoundTrip = counters.Info.MinRtt != ulong.MaxValue;
        if (KnowsRoundTrip)
        {
            RoundTrips.Add(now, counters.Info.LatestRtt, counters.Info.SmoothedRtt, counters.Info.MinRtt);
            _wasShort |= RoundTrips.IsShort;
        }

        if (_window is null || RoundTrips.IsShort)
        {
            _cubic = null;
            return;
        }

        var flight = (long)counters.Info.BytesInFlight;
        if (_cubic is null)
        {
            // What a shorter path has carried says nothing about this one.
            _cubic = new TolerantCubic(RoundTrips, _initialWindow);
            _lostBytes = LostBytes(&counters);
        }
        else if (flight < _flight || (long)*_window < _cubic.Window)
        {
            UpdateWindow(_cubic, now, flight, &counters);
        }

        _flight = flight;
        *_window = (ulong)Math.Min(_cubic.Window, PacedWindow(_cubic, now));
    }

    public void AfterSending()
    {
        if (_cubic is null)
        {
            // From 1.20 on, the library paces so finely that its timers cost most of a short path's call rate. Pacing can't be
            // resumed: the library would wait for all that was sent meanwhile.
            if (_window is null && !_wasShort)
            {
                NgApi.UpdatePacketTxTime(_native.Handle, _native.Clock.Now);
            }

            Deadline = ulong.MaxValue;
            return;
        }

        var flight = _native.BytesInFlight;
        _pacer.OnSent(flight - _flight);
        _flight = flight;
        *_window = (ulong)_cubic.Window;
        Deadline = flight >= _cubic.Window ? ulong.MaxValue : _native.Clock.ToLoopTime(_pacer.NextSend);
    }

    private void UpdateWindow(TolerantCubic cubic, ulong now, long flight, NgConnectionCounters* counters)
    {
        var lostBytes = LostBytes(counters);
        var lost = lostBytes - _lostBytes;
        _lostBytes = lostBytes;
        var window = (long)*_window;
        var signal = window >= cubic.Window ? CongestionSignal.None
            : window < cubic.Window / 2 ? CongestionSignal.Collapse
            : lost == 0 && NgApi.CountsLosses ? CongestionSignal.Mark
            : CongestionSignal.Loss;
        cubic.Update(now, new Feedback(_flight, Math.Max(0, _flight - flight), lost, signal), connection.Path.MaxPayload);
    }

    private long LostBytes(NgConnectionCounters* counters) =>
        NgApi.CountsLosses ? (long)counters->BytesLost : PacketsLost * connection.Path.MaxPayload;

    private long PacedWindow(TolerantCubic cubic, ulong now)
    {
        var gain = cubic.IsSlowStart ? SlowStartPacingGain : PacingGain;
        var allowed = _pacer.Fill(now, gain * cubic.Window / RoundTrips.Smoothed);

        // The library divides by its window.
        return Math.Max(1, _flight + Math.Max(0, allowed));
    }
}
