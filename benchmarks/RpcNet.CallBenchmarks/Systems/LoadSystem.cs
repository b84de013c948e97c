using RpcNet.CallBenchmarks.Coordination;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>One thing that is compared: how to make its server and its client, or why that cannot be done here.</summary>
/// <param name="Name">The name in results and on the command line.</param>
/// <param name="Engine">What carries the bytes.</param>
/// <param name="Kinds">The work that it has.</param>
/// <param name="Unavailable">Why it cannot run here; null when it can.</param>
/// <param name="CreateServer">Makes a server that is not started yet.</param>
/// <param name="CreateClient">Makes a client that is not connected yet.</param>
internal sealed record LoadSystem(
    string Name,
    string Engine,
    IReadOnlyList<WorkKind> Kinds,
    string? Unavailable,
    Func<LoadServer> CreateServer,
    Func<ServerAddress, LoadClient> CreateClient)
{
    /// <summary>The id of a child process's system: name and engine.</summary>
    public string Id => $"{Name}/{Engine}";

    /// <summary>Makes one of several servers, if that differs from <see cref="CreateServer"/>.</summary>
    public Func<LoadServer>? CreateWorker { get; init; }

    /// <summary>Makes a client of several servers; null if the system isn't measured that way.</summary>
    public Func<IReadOnlyList<ServerAddress>, LoadClient>? CreateBalancingClient { get; init; }

    /// <summary>Makes a number of channels, each to all of the addresses; null if the system isn't measured that way.</summary>
    public Func<int, IReadOnlyList<ServerAddress>, LoadClient>? CreateChannels { get; init; }

    /// <summary>The build that runs the system; null for this program.</summary>
    public OtherBuild? Build { get; init; }

    /// <summary>Whether the system has an <see cref="Patterns.IApplication"/>.</summary>
    public bool HasApplication { get; init; }

    public bool CanRun(Scenario scenario) => (scenario.Kind == WorkKind.Pattern ? HasApplication : Kinds.Contains(scenario.Kind))
        && (scenario.Pattern != Patterns.Pattern.Quiet || Name != "bare")
        && (Build is null || Build.Knows(scenario))
        && (!scenario.HasManyConnections || CreateChannels is not null)
        && (scenario.Servers == 1 || CreateBalancingClient is not null)
        && (scenario.Path is null || Build is not null || Name is "rpcnet" or "rpcnet-bbr" or "grpc");

    /// <exception cref="UsageException">The system has no client for that many servers.</exception>
    public LoadClient CreateClientOf(IReadOnlyList<ServerAddress> servers) => servers is [var only]
        ? CreateClient(only)
        : CreateBalancingClient?.Invoke(servers) ?? throw new UsageException($"{Id} calls one server");

    /// <exception cref="UsageException">The system has no client for the scenario.</exception>
    public LoadClient CreateClientOf(IReadOnlyList<ServerAddress> servers, Scenario scenario) => scenario.HasManyConnections
        ? CreateChannels?.Invoke(scenario.Channels, servers) ?? throw new UsageException($"{Id} can't run {scenario.Name}")
        : CreateClientOf(servers);

    private static readonly WorkKind[] AllKinds = Enum.GetValues<WorkKind>();

    private static readonly WorkKind[] BareKinds =
        [WorkKind.Unary, WorkKind.Receive, WorkKind.Connect, WorkKind.UnaryBesideStream, WorkKind.Idle];

#if PEER_GRPC
    private static readonly WorkKind[] GrpcOnRpcNetKinds =
        [WorkKind.Unary, WorkKind.Order, WorkKind.Receive, WorkKind.Send, WorkKind.Exchange, WorkKind.Overload];
#endif

#if PEER_STREAMJSONRPC
    // A stream given as an argument ends when the method has returned, though its result be a stream.
    private static readonly WorkKind[] StreamJsonRpcKinds =
        [.. AllKinds.Except([WorkKind.Exchange, WorkKind.Order, WorkKind.Overload, WorkKind.Compute])];
#endif

#if PEER_ORLEANS
    // A grain takes no stream, and connections belong to the whole client, not to a call site.
    private static readonly WorkKind[] OrleansKinds = [WorkKind.Unary, WorkKind.Receive, WorkKind.UnaryBesideStream];
#endif

    /// <summary>All systems, those that cannot run included.</summary>
    public static IReadOnlyList<LoadSystem> All { get; } =
    [
        .. Engines.SelectMany(static e => new LoadSystem[]
        {
            new("rpcnet", e.Name, AllKinds, e.Unavailable, () => new RpcNetLoadServer(e.Create()), a => new RpcNetLoadClient(e.Create(), a))
            {
                HasApplication = true,
                CreateWorker = () => new RpcNetLoadServer(e.Create(), isWorker: true),
                CreateBalancingClient = workers => new RpcNetClusterClient(e.Create(), workers),
                CreateChannels = (count, servers) =>
                {
                    var transport = e.Create();
                    return new ClientGroup(count, () => new RpcNetLoadClient(transport, servers));
                },
            },
            new("rpcnet-noscope", e.Name, AllKinds, e.Unavailable, () => new ScopelessLoadServer(e.Create()), a => new RpcNetLoadClient(e.Create(), a)),
            new(
                "rpcnet-keys", e.Name, [WorkKind.Order], e.Unavailable,
                () => new RpcNetLoadServer(e.Create()), a => new RpcNetLoadClient(e.Create(), a) { UsesKeys = true }),
            new("bare", e.Name, BareKinds, e.Unavailable, () => new BareLoadServer(e.Create()), a => new BareLoadClient(e.Create(), a)),
        }).OrderByDescending(static s => s.Name, StringComparer.Ordinal),
        new("bare", "SslStream", [], null, static () => throw new NotSupportedException(), static _ => throw new NotSupportedException())
        {
            HasApplication = true,
        },
        new(
            "rpcnet-bbr", "Ngtcp2", AllKinds, Ngtcp2Transport.UnsupportedReason,
            static () => new RpcNetLoadServer(CreateBbrEngine()), static a => new RpcNetLoadClient(CreateBbrEngine(), a)),
#if PEER_GRPC
        .. GrpcConfiguration.All.Select(static c =>
            new LoadSystem(
                "grpc", c.Name, c.HasLimiter ? [WorkKind.Overload] : AllKinds, null,
                () => new GrpcLoadServer(c), a => new GrpcLoadClient(c, a))
            {
                HasApplication = c == GrpcConfiguration.All[0],
                CreateBalancingClient = servers => new GrpcLoadClient(c, servers),
                CreateChannels = (count, servers) => new ClientGroup(count, () => new GrpcLoadClient(c, servers)),
            }),
        .. Engines.Select(static e => new LoadSystem(
            "rpcnet-grpc", e.Name, GrpcOnRpcNetKinds, e.Unavailable, () => new GrpcOnRpcNetServer(e.Create()), a => new GrpcOnRpcNetClient(e.Create(), a))),
        Gateway("rpcnet-gateway", usesRpcNet: true),
        Gateway("grpc-gateway", usesRpcNet: false),
        new("http2", "HTTP/2-connections", [WorkKind.Unary], null, static () => new Http2LoadServer(), static a => new Http2LoadClient(a)),
#else
        Missing("grpc", "HTTP/2"),
#endif
        new("rpcnet-json", "HTTP/1.1", [WorkKind.Unary, WorkKind.Order], null, static () => new JsonLoadServer(usesRpcNet: true), static a => new JsonLoadClient(a)),
        new("minimal-api", "HTTP/1.1", [WorkKind.Unary, WorkKind.Order], null, static () => new JsonLoadServer(usesRpcNet: false), static a => new JsonLoadClient(a)),
#if PEER_SIGNALR
        new("signalr", "WebSockets", [WorkKind.Unary, WorkKind.Order], null, static () => new SignalRLoadServer(), static a => new SignalRLoadClient([a]))
        {
            CreateBalancingClient = static servers => new SignalRLoadClient(servers),
        },
#else
        Missing("signalr", "WebSockets"),
#endif
#if PEER_STREAMJSONRPC
        new("streamjsonrpc", "TCP+TLS", StreamJsonRpcKinds, null, static () => new StreamJsonRpcLoadServer(), static a => new StreamJsonRpcLoadClient(a)),
#else
        Missing("streamjsonrpc", "TCP+TLS"),
#endif
#if PEER_ORLEANS
        new("orleans", "TCP", OrleansKinds, null, static () => new OrleansLoadServer(), static a => new OrleansLoadClient(a)),
#else
        Missing("orleans", "TCP"),
#endif
    ];

    private static IEnumerable<(string Name, string? Unavailable, Func<ITransport> Create)> Engines =>
    [
        ("Ngtcp2", Ngtcp2Transport.UnsupportedReason, static () => new Ngtcp2Transport()),
        ("SystemNetQuic", SystemNetQuicTransport.UnsupportedReason, static () => new SystemNetQuicTransport()),
        ("Tcp", TcpTransport.UnsupportedReason, static () => new TcpTransport()),
    ];

#if PEER_GRPC
    private static LoadSystem Gateway(string name, bool usesRpcNet) => new(
        name, "HTTP/2", [WorkKind.Unary, WorkKind.Order], Ngtcp2Transport.UnsupportedReason,
        () => new GatewayLoadServer(usesRpcNet), static a => new GrpcLoadClient(GrpcConfiguration.All[0], a));
#endif

    private static Ngtcp2Transport CreateBbrEngine() => new(new() { CongestionControl = Ngtcp2CongestionControl.Bbr });

#if !PEER_GRPC || !PEER_SIGNALR || !PEER_STREAMJSONRPC || !PEER_ORLEANS
    private static LoadSystem Missing(string name, string engine) => new(
        name, engine, AllKinds, "this build does not contain it", static () => throw new NotSupportedException(), static _ => throw new NotSupportedException());
#endif
}

/// <summary>Where a server listens, and the certificate that it will show.</summary>
/// <param name="Port">On 127.0.0.1.</param>
/// <param name="Certificate">DER, Base64.</param>
internal sealed record ServerAddress(int Port, string Certificate);
