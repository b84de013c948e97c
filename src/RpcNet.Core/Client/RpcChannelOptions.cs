using System.Net;
using System.Security.Cryptography;
using RpcNet.Balancing;
using RpcNet.Client.Internal;
using RpcNet.Lifetime;
using RpcNet.Memory;
using RpcNet.Resolvers;
using RpcNet.Serialization;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Validation;

namespace RpcNet.Client;

/// <summary>The target of a channel, and how the channel connects and calls.</summary>
public sealed class RpcChannelOptions
{
    /// <summary>
    /// What to call: an address such as <c>"10.0.0.5:16000"</c>, a name such as <c>"orders.example:16000"</c>, which stands for all of its
    /// addresses, or the members of a cluster.
    /// </summary>
    public RpcTarget Target { get; init; } = null!;

    /// <summary>The client's TLS options.</summary>
    public required TlsClientOptions Tls { get; init; }

    /// <summary>Limits of every connection.</summary>
    public RpcLimits Limits { get; init; } = new();

    /// <summary>Compression of requests, and whether the server may compress responses. Default: none.</summary>
    public RpcCompressionOptions Compression { get; init; } = new();

    /// <summary>The number of connections to each server. Calls are spread over them.</summary>
    /// <remarks>The channel adds further ones while all streams are in use, and closes a connection after 30 s without calls.</remarks>
    /// <value>Default 1; 1 … 64.</value>
    [AllowedRange(1, 64)]
    public int Connections { get; init; } = 1;

    /// <summary>The time allowed for establishing a connection.</summary>
    /// <remarks>
    /// If the server's machine has answered, calls stop waiting, but the handshake goes on. For a URL, it limits each step: the
    /// lookup gets 4 times as long, and a web server that has accepted the connection gets 12 times as long to open the
    /// WebSocket, both at most 5 min.
    /// </remarks>
    /// <value>Default 5 s; 10 ms … 5 min.</value>
    [AllowedRange("00:00:00.01", "00:05:00")]
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without any packet from the server after which calls avoid it.</summary>
    /// <value>Default 2.5 s; at least 100 ms.</value>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// How long calls wait for a silent server, for example in a network outage or at a breakpoint. They don't wait for a server that has
    /// crashed.
    /// </summary>
    /// <value>Default 40 s; zero to end the connection at the idle timeout; <see cref="Timeout.InfiniteTimeSpan"/> for no limit.</value>
    public TimeSpan PauseTimeout { get; init; } = PauseTolerance.DefaultTimeout;

    /// <summary>How often an idle connection sends a keep-alive.</summary>
    /// <value>Default 1 s; shorter than <see cref="IdleTimeout"/>.</value>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Bytes that the server may send on one stream before the client has read them.</summary>
    /// <value>Default 1 MiB; 16 KiB … 1 GiB.</value>
    [AllowedRange(16 << 10, 1 << 30)]
    public int StreamReceiveWindow { get; init; } = 1 << 20;

    /// <summary>
    /// Bytes that the server may send on all streams of a connection before the client has read them, not counting the first 64 KiB of each
    /// stream.
    /// </summary>
    /// <value>Default 16 MiB; at least <see cref="StreamReceiveWindow"/>.</value>
    public int ConnectionReceiveWindow { get; init; } = 16 << 20;

    /// <summary>
    /// The longest pause between attempts to connect. The first pause is a hundredth of it; each further pause is twice as long, with
    /// jitter.
    /// </summary>
    /// <value>Default 10 s; 10 ms … 1 h.</value>
    [AllowedRange("00:00:00.01", "01:00:00")]
    public TimeSpan MaxReconnectDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout of calls without one of their own. Null means none.</summary>
    public TimeSpan? DefaultTimeout { get; init; }

    /// <summary>
    /// How calls are spread over several servers. Null uses the defaults, or the cluster's settings for members of a cluster.
    /// </summary>
    public RpcBalancingOptions? Balancing { get; init; }

    /// <summary>When a failed or slow call is sent again.</summary>
    public RpcRetryOptions Retries { get; init; } = new();

    /// <summary>The serializer of this channel's calls. Default: MessagePack.</summary>
    public IRpcSerializer Serializer { get; init; } = Serialization.MessagePackRpcSerializer.Default;

    /// <summary>Filters that run once around each call, outermost first. Retries happen inside them.</summary>
    public IReadOnlyList<IRpcFilter> Filters { get; init; } = [];

    /// <summary>
    /// Sets headers on the request that opens a WebSocket, for example for an ingress that needs a token. Null sets
    /// none.
    /// </summary>
    /// <remarks>
    /// It runs before each attempt to connect to a "ws://" or "wss://" target, possibly several times at once. If it throws or takes longer
    /// than <see cref="ConnectTimeout"/>, the attempt fails, and calls report Unavailable. Only "wss://" encrypts the headers.
    /// </remarks>
    public Func<WebSocketUpgradeContext, CancellationToken, ValueTask>? ConfigureUpgrade { get; init; }

    /// <summary>The services available to filters and to <see cref="ConfigureUpgrade"/>; null for none.</summary>
    public IServiceProvider? Services { get; init; }

    /// <summary>The host that the channel belongs to, if that has a server.</summary>
    internal LocalHost? Host { get; init; } = LocalHost.Current;

    /// <summary>Tells a server which connections belong to one caller. Without a host, the channel stands for it.</summary>
    internal int HostId { get => Host?.Id ?? field; } = RandomNumberGenerator.GetInt32(1, int.MaxValue);

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal void Validate()
    {
        ArgumentNullException.ThrowIfNull(Target, $"{nameof(RpcChannelOptions)}.{nameof(Target)}");
        OptionRules.ThrowIfWrong(this);
        ArgumentOutOfRangeException.ThrowIfLessThan(ConnectionReceiveWindow, StreamReceiveWindow);
        PauseTolerance.ThrowIfInvalid(PauseTimeout, nameof(PauseTimeout));
        Limits.Validate();
        OptionRules.ThrowIfWrong(Compression);
        if ((Balancing?.Validate(nameof(Balancing)) ?? []).Concat(Retries.Validate(nameof(Retries))).FirstOrDefault() is { } complaint)
        {
            throw new ArgumentException(complaint);
        }
    }

    internal MemoryBudget Memory { get; init; } = MemoryBudget.Process;

    /// <summary>The zone of this process, for <see cref="LoadBalancingStrategy.ZoneLocal"/>.</summary>
    internal string? Zone { get; init; }

    /// <inheritdoc cref="EndpointPool.FindCanary"/>
    internal Func<CanaryRule?>? FindCanary { get; init; }

    /// <summary>The engine inside a WebSocket; null uses the channel's if that is the TCP engine, or else a default one.</summary>
    internal TcpTransport? CarrierEngine { get; init; }

    /// <summary>Adds what a call takes from its caller's context. Runs once for each call.</summary>
    internal Func<RpcMethod, RpcCallOptions?, RpcCallOptions?>? ForwardContext { get; init; }

    /// <summary>Gives a call that starts the source of its bearer token; null for calls without one.</summary>
    internal Func<ICallerScope?, ICallToken>? BeginToken { get; init; }

    /// <summary>Runs before each try to connect, so that the certificates are there.</summary>
    internal Func<CancellationToken, Task>? PrepareTls { get; init; }

    /// <summary>Null unless the target's servers are agents.</summary>
    internal AgentBorder? AgentBorder { get; init; }

    /// <summary>The server, in options that <see cref="For"/> returned.</summary>
    internal EndPoint EndPoint { get; private set; } = null!;

    /// <summary>What the resolver knows about the server.</summary>
    internal ResolvedEndpoint? Resolved { get; private set; }

    /// <summary>Whether the server is a member or an agent.</summary>
    internal bool IsServerInCluster => Resolved is { Expected: not null } or { Route: not (null or WebSocketEndPoint) };

    /// <summary>The serializer for a method's calls. RpcNet's built-in services always use the default one.</summary>
    internal IRpcSerializer SerializerOf(RpcMethod method)
    {
        var serializer = method.Serializer ?? Serializer;
        return ReferenceEquals(serializer, MessagePackRpcSerializer.Default) || !BuiltInServices.Contains(method)
            ? serializer
            : MessagePackRpcSerializer.Default;
    }

    /// <summary>Copies these options for one of the target's servers.</summary>
    internal RpcChannelOptions For(EndPoint server, ResolvedEndpoint? resolved = null)
    {
        var copy = (RpcChannelOptions)MemberwiseClone();
        copy.EndPoint = server;
        copy.Resolved = resolved;
        return copy;
    }
}
