using System.Net;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Validation;

namespace RpcNet.Transports.Ngtcp2;

/// <summary>The congestion control algorithm of the ngtcp2 engine.</summary>
public enum Ngtcp2CongestionControl
{
    /// <summary>The algorithm that is safe on a shared line: <see cref="Cubic"/>.</summary>
    Auto,

    /// <summary>CUBIC (RFC 9438).</summary>
    Cubic,

    /// <summary>NewReno (RFC 9002).</summary>
    Reno,

    /// <summary>BBR version 3. It's faster on a path that loses packets at random, but its bursts overrun a slow line.</summary>
    Bbr,
}

/// <summary>When a listener validates the addresses of clients with a Retry packet (RFC 9000 section 8.1.2).</summary>
public enum Ngtcp2RetryPolicy
{
    /// <summary>
    /// While at least <see cref="Ngtcp2TransportOptions.RetryThreshold"/> handshakes are in progress or have failed in the last two seconds.
    /// </summary>
    UnderLoad,

    /// <summary>
    /// For every client that doesn't send a token from an earlier connection. Costs one round trip for each handshake.
    /// </summary>
    Always,

    /// <summary>Never.</summary>
    Never,
}

/// <summary>The settings of the ngtcp2 engine, in addition to those of each listener and connection.</summary>
public sealed class Ngtcp2TransportOptions
{
    // An idle process pays for each thread, and a busy thread shares its handlers with the pool.
    private const int MaxDefaultThreads = 8;

    /// <summary>The congestion control of every connection.</summary>
    /// <value>Default <see cref="Ngtcp2CongestionControl.Auto"/>.</value>
    [KnownValue]
    public Ngtcp2CongestionControl CongestionControl { get; init; }

    /// <summary>
    /// The number of I/O threads of each listener, and of all outgoing connections together. 0 means one for each
    /// processor, and at most 8. A connection stays on its thread. With another number than 0,
    /// <see cref="MaxHalfOpenConnections"/> and <see cref="RetryThreshold"/> count once for each thread.
    /// </summary>
    /// <value>Default 0; 0 … 64.</value>
    [AllowedRange(0, 64)]
    public int IoThreads { get; init; }

    /// <summary>
    /// How long an I/O thread polls for packets after stream data was received or acknowledged, before it sleeps. On a short path the
    /// answer arrives sooner than a sleeping thread wakes up. A thread whose packets take longer than this stops polling, and only tries
    /// it again now and then.
    /// </summary>
    /// <value>Default 50 µs; 0 … 1 ms; 0 turns polling off.</value>
    [AllowedRange("00:00:00", "00:00:00.001")]
    public TimeSpan BusyPoll { get; init; } = TimeSpan.FromMicroseconds(50);

    /// <summary>
    /// Whether an I/O thread runs handlers, and the code that awaits answers and items, as long as they're short.
    /// Such code may still block: another thread then takes over within a millisecond. If false, it always runs on the thread pool.
    /// </summary>
    /// <value>Default true.</value>
    public bool InlineShortCalls { get; init; } = true;

    /// <summary>When a listener validates addresses with a Retry packet.</summary>
    /// <value>Default <see cref="Ngtcp2RetryPolicy.UnderLoad"/>.</value>
    [KnownValue]
    public Ngtcp2RetryPolicy Retry { get; init; }

    /// <summary>
    /// The number of handshakes on a listener, in progress or failed in the last two seconds, from which on
    /// <see cref="Ngtcp2RetryPolicy.UnderLoad"/> requires a Retry.
    /// </summary>
    /// <value>Default 256; at least 0.</value>
    [AllowedRange(0, int.MaxValue)]
    public int RetryThreshold { get; init; } = 256;

    /// <summary>
    /// The maximum number of handshakes in progress on a listener. One client address can have half of them, counted once clients must prove
    /// their addresses (<see cref="Retry"/>). Further clients get no answer until there's room, and try again by themselves.
    /// </summary>
    /// <value>Default 4,096; at least 1.</value>
    [AllowedRange(1, int.MaxValue)]
    public int MaxHalfOpenConnections { get; init; } = 4096;

    /// <summary>
    /// The secret from which Retry tokens, address tokens and stateless reset tokens are derived. With a key that survives a restart, peers
    /// detect at once that the restart has ended their connections. Session tickets have a separate secret: <see cref="SessionTicketKey"/>.
    /// </summary>
    /// <value>Default empty: a random secret for each transport; otherwise at least 32 bytes.</value>
    public ReadOnlyMemory<byte> SecretKey { get; init; }

    /// <summary>
    /// Whether listeners issue session tickets (RFC 8446 section 2.2). With a ticket, a client's next handshake exchanges no certificates
    /// and takes about half the processor time. A resumed connection has the certificates of the first one, and both sides validate them
    /// again. A ticket becomes invalid when the listener's certificate changes.
    /// </summary>
    /// <value>Default true.</value>
    public bool SessionTickets { get; init; } = true;

    /// <summary>
    /// Returns the secret from which the key of session tickets is derived, at least 32 bytes. Called for every handshake, on several
    /// threads. Listeners with the same name and the same secret can resume each other's sessions. To rotate the secret, return another
    /// one: clients with older tickets then do a full handshake. The derived key changes every 18 hours, and a ticket is valid for 6 hours.
    /// </summary>
    /// <value>Default null: a random secret for each transport.</value>
    public Func<ReadOnlyMemory<byte>>? SessionTicketKey { get; init; }

    /// <summary>
    /// The number of servers for which session tickets and address tokens are kept, up to 4 of each. A ticket takes about 2 KiB.
    /// </summary>
    /// <value>Default 256; 0 … 65,536; 0 turns resumption off.</value>
    [AllowedRange(0, 65_536)]
    public int ResumptionCacheSize { get; init; } = 256;

    /// <summary>
    /// How long an address token is valid. A listener sends one to each client (NEW_TOKEN, RFC 9000 section 8.1.3), and with it the
    /// client's later connections need no Retry.
    /// </summary>
    /// <value>Default 1 h; 0 … 7 days; 0 turns address tokens off.</value>
    [AllowedRange("00:00:00", "7.00:00:00")]
    public TimeSpan AddressTokenLifetime { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The number of unacknowledged bytes that the engine buffers for each stream. Writers wait while the buffer is full.</summary>
    /// <value>Default 512 KiB; 16 KiB … 16 MiB.</value>
    [AllowedRange(16 << 10, 16 << 20)]
    public int StreamSendBufferSize { get; init; } = 512 << 10;

    /// <summary>
    /// The number of bytes after which this side of a connection starts a key update (RFC 9001 section 6). Regardless of this setting,
    /// libngtcp2 updates the keys before the cipher's limit, 2^23 packets for AES-GCM, and the peer may update them at any time.
    /// </summary>
    /// <value>Default 0: only at the cipher's limit; otherwise at least 64 KiB.</value>
    public long KeyUpdateBytes { get; init; }

    /// <summary>
    /// The largest UDP payload that path MTU discovery tries. Raise it where the network supports jumbo frames.
    /// </summary>
    /// <value>
    /// Bytes; default 0: 1,452, which fits an Ethernet frame over IPv4 and IPv6, and 16,384 between processes on one machine;
    /// otherwise 1,200 … 24,576.
    /// </value>
    public int MaxUdpPayloadSize { get; init; }

    /// <summary>The kernel's send and receive buffer of each socket. The system's limit may lower it.</summary>
    /// <value>Bytes; default 4 MiB.</value>
    [AllowedRange(1, int.MaxValue)]
    public int SocketBufferSize { get; init; } = 4 << 20;

    /// <summary>Whether one system call sends many packets (UDP_SEGMENT), if the network device supports it.</summary>
    /// <value>Default true.</value>
    public bool SegmentationOffload { get; init; } = true;

    /// <summary>The number of processors that the threads can use.</summary>
    internal int Processors { get; init; } = Environment.ProcessorCount;

    /// <summary>The number of I/O threads of a listener, and the limit for outgoing connections.</summary>
    internal int ThreadCount => IoThreads == 0 ? Math.Min(Processors, MaxDefaultThreads) : IoThreads;

    internal int NativeCongestionControl => CongestionControl switch
    {
        Ngtcp2CongestionControl.Reno => 0,
        Ngtcp2CongestionControl.Bbr => 2,
        _ => 1,
    };

    internal int MaxUdpPayloadSizeTo(IPAddress peer) =>
        MaxUdpPayloadSize != 0 ? MaxUdpPayloadSize
        : IPAddress.IsLoopback(peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer) ? 16384
        : 1452;

    internal void Validate()
    {
        OptionRules.ThrowIfWrong(this);
        Require(SecretKey.Length is 0 or >= 32, nameof(SecretKey), "must be empty or at least 32 bytes long");
        Require(KeyUpdateBytes is 0 or >= 64 << 10, nameof(KeyUpdateBytes), "must be 0 or at least 64 KiB");
        Require(
            MaxUdpPayloadSize is 0 or (>= 1200 and <= SendBuffer.MaxPayload), nameof(MaxUdpPayloadSize),
            "must be 0 or 1,200 to 24,576 bytes");
    }

    private static void Require(bool condition, string name, string message)
    {
        if (!condition)
        {
            throw new ArgumentException($"{nameof(Ngtcp2TransportOptions)}.{name} {message}.", name);
        }
    }
}
