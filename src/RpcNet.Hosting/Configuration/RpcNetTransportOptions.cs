using Microsoft.Extensions.Hosting;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tcp;
using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>Which transport engine to use.</summary>
public enum RpcTransportEngine
{
    /// <summary>
    /// QUIC by the first engine that can load (ngtcp2 on Linux, then System.Net.Quic), and beside it TCP on the same port number, for networks and
    /// machines without QUIC.
    /// </summary>
    Auto,

    /// <summary>System.Net.Quic over msquic.</summary>
    SystemNetQuic,

    /// <summary>libngtcp2 with GnuTLS; Linux only.</summary>
    Ngtcp2,

    /// <summary>TLS over TCP. It doesn't reach processes that only have a QUIC engine.</summary>
    Tcp,
}

/// <summary>The transport engine and its connections. Configuration section <c>RpcNet:Transport</c>.</summary>
public sealed class RpcNetTransportOptions
{
    // RFC 9308 section 3.2: middleboxes may forget a UDP flow that is silent for longer.
    private static readonly TimeSpan LongestKeepAliveInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The transport engine. Auto uses QUIC where it works and TCP elsewhere. Name an engine to use only that one, for example because a firewall must
    /// have only one open port. Auto warns about a setting that its engine lacks, and a named engine refuses it.
    /// </summary>
    /// <value>Auto (default), SystemNetQuic, Ngtcp2 or Tcp.</value>
    [KnownValue]
    public RpcTransportEngine Engine { get; set; }

    /// <summary>
    /// Whether TCP may use TLS 1.2, with ECDHE and AEAD only, if one side lacks TLS 1.3, as macOS and Windows 10 do. Both sides must allow it.
    /// </summary>
    /// <value>Default null: true in the Development environment of a system without TLS 1.3, otherwise false.</value>
    public bool? AllowTls12 { get; set; }

    /// <summary>
    /// Calls avoid a server that is silent for this long. Connections send a packet at two fifths of this interval, but at
    /// least every 30 s. A server uses its clients' value, up to its own or 20 s, whichever is longer.
    /// </summary>
    /// <value>100 ms … 1 h; default 2.5 s.</value>
    [AllowedRange("00:00:00.1", "01:00:00")]
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// How long calls that can't move wait for a silent server or client, for example in a network outage or at a breakpoint. Zero ends the
    /// connection at IdleTimeout.
    /// </summary>
    /// <value>0 … 1 day; default null: 40 s, and no limit in the Development environment.</value>
    [AllowedRange("00:00:00", "1.00:00:00")]
    public TimeSpan? PauseTimeout { get; set; }

    /// <summary>
    /// Bytes that a peer may send on one stream before this side has read them; a connection has 16 times as many. Raise it for
    /// large unary messages over long distances, and for streams by TCP there: they carry at most this much per round trip.
    /// </summary>
    /// <value>16,384 … 1,073,741,824; default 1,048,576.</value>
    [AllowedRange(16_384, 1_073_741_824)]
    public int StreamReceiveWindow { get; set; } = 1 << 20;

    /// <summary>
    /// I/O threads of each listener, and again of all outgoing connections together. 0 means one for each processor,
    /// and at most 8. Only the ngtcp2 engine has it.
    /// </summary>
    /// <value>0 … 64; default 0.</value>
    [AllowedRange(0, 64)]
    public int IoThreads { get; set; }

    /// <summary>
    /// Whether ngtcp2's I/O threads run handlers, and the code that awaits answers and items, as long as they're short.
    /// Turn it off for code that has to run on the thread pool, as it always does with the other engines.
    /// </summary>
    /// <value>Default true.</value>
    public bool InlineShortCalls { get; set; } = true;

    /// <summary>
    /// The congestion control. Auto is Cubic, which shares a line fairly with TCP. Bbr is much faster on a path that loses
    /// packets at random, but its bursts overrun a slow line. Only the QUIC engines have it, and System.Net.Quic has no Reno.
    /// </summary>
    /// <value>Auto (default), Cubic, Reno or Bbr.</value>
    [KnownValue]
    public Ngtcp2CongestionControl CongestionControl { get; set; }

    /// <summary>
    /// Whether every QUIC client must prove its address before a handshake, which takes one more round trip. Otherwise clients must do
    /// that only while about 256 handshakes are in progress. Turn it on for a server on the internet. With System.Net.Quic, it also
    /// applies to Kestrel's HTTP/3 in the same process.
    /// </summary>
    /// <value>Default false.</value>
    public bool RequireAddressValidation { get; set; }

    internal TimeSpan KeepAliveInterval => IdleTimeout * 0.4 < LongestKeepAliveInterval ? IdleTimeout * 0.4 : LongestKeepAliveInterval;

    internal int ConnectionReceiveWindow => (int)Math.Min(16L * StreamReceiveWindow, int.MaxValue);

    internal TimeSpan GetPauseTimeout(IHostEnvironment? environment) =>
        PauseTimeout ?? (environment?.IsDevelopment() == true ? Timeout.InfiniteTimeSpan : PauseTolerance.DefaultTimeout);

    internal TlsPolicy GetTlsPolicy(IHostEnvironment? environment, SystemTls system) =>
        new(system, AllowTls12 ?? (!system.HasTls13 && environment?.IsDevelopment() == true));

    /// <summary>Names and values of the settings that differ from their defaults, and that an engine other than ngtcp2 lacks.</summary>
    internal IEnumerable<string> ListUnsupported(RpcTransportEngine engine)
    {
        if (IoThreads > 1)
        {
            yield return $"{nameof(IoThreads)} = '{IoThreads}'";
        }

        var hasCongestionControl = engine == RpcTransportEngine.SystemNetQuic && CongestionControl != Ngtcp2CongestionControl.Reno;
        if (CongestionControl != Ngtcp2CongestionControl.Auto && !hasCongestionControl)
        {
            yield return $"{nameof(CongestionControl)} = '{CongestionControl}'";
        }
    }
}
