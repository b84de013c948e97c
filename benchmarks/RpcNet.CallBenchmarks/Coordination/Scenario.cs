using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Paths;
using RpcNet.CallBenchmarks.Patterns;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>The kind of work that a scenario consists of.</summary>
internal enum WorkKind
{
    /// <summary>Calls that echo a payload.</summary>
    Unary,

    /// <summary>Calls that echo an order.</summary>
    Order,

    /// <summary>Messages from the server.</summary>
    Receive,

    /// <summary>Messages to the server.</summary>
    Send,

    /// <summary>Messages to the server, each echoed on the same stream.</summary>
    Exchange,

    /// <summary>A connection, one call on it, and its end.</summary>
    Connect,

    /// <summary>Unary calls, one at a time, on the connection that carries a stream of large messages.</summary>
    UnaryBesideStream,

    /// <summary>Connections that do nothing.</summary>
    Idle,

    /// <summary>More calls than the server can compute.</summary>
    Overload,

    /// <summary>Calls whose handler computes briefly, so that the server has much more work than the client.</summary>
    Compute,

    /// <summary>See <see cref="Patterns.Pattern"/>.</summary>
    Pattern,
}

/// <summary>One row group of the comparison.</summary>
/// <param name="Name">The name on the command line and in results.</param>
/// <param name="Title">What is done, for readers.</param>
/// <param name="Kind">The work.</param>
/// <param name="PayloadBytes">Bytes of each payload or message.</param>
/// <param name="Concurrency">Calls, streams or connections at once; null takes the command line's.
/// Of an overload: the load as a multiple of the capacity.</param>
/// <param name="StreamShare">Of <see cref="WorkKind.UnaryBesideStream"/>: the stream's part of its full rate.</param>
internal sealed record Scenario(
    string Name, string Title, WorkKind Kind, int PayloadBytes, int[]? Concurrency = null, double StreamShare = 1)
{
    /// <summary>A call on a path is late if it takes this much longer than the round trip.</summary>
    public const int LateByMs = 10;

    private const int KiB = 1024;

    // Congestion control needs many round trips, and BBR has a cycle of several seconds. An overload needs many deadlines.
    private const double LongSeconds = 10;

    public static readonly IReadOnlyList<Scenario> All =
    [
        new("unary", "Unary calls, 100 B", WorkKind.Unary, 100),
        new("unary-1k", "Unary calls, 1 KiB", WorkKind.Unary, KiB, [64]),
        new("unary-16k", "Unary calls, 16 KiB", WorkKind.Unary, 16 * KiB, [64]),
        new("unary-256k", "Unary calls, 256 KiB", WorkKind.Unary, 256 * KiB, [16, 4]),
        new("unary-4m", "Unary calls, 4 MiB", WorkKind.Unary, 4 * KiB * KiB, [4]),
        new("order", "Unary calls, an order with 500 lines", WorkKind.Order, 0, [16]) { OrderLines = 500 },
        new("order-short", "Unary calls, an order with 10 lines", WorkKind.Order, 0, [64]) { OrderLines = 10 },
        new("compute", "Unary calls that compute for 25 µs", WorkKind.Compute, 0, [64]),
        new("unary-busy", "Unary calls, 100 B, while other work keeps all cores busy", WorkKind.Unary, 100, [1, 64]) { IsBusy = true },
        new("unary-workers", "Unary calls, 100 B, three workers", WorkKind.Unary, 100, [64]) { Servers = 3 },
        new("order-workers", "Unary calls, an order with 10 lines, three workers", WorkKind.Order, 0, [64]) { OrderLines = 10, Servers = 3 },
        new("order-connections", "Unary calls, an order with 10 lines, 64 connections", WorkKind.Order, 0, [64, 256])
        {
            OrderLines = 10,
            Channels = 64,
        },
        new("order-servers", "Unary calls, an order with 10 lines, 64 servers in one process", WorkKind.Order, 0, [256])
        {
            OrderLines = 10,
            Listeners = 64,
        },
        Steady("order-1000", 1_000),
        Steady("order-5000", 5_000),
        new("server-stream", "Server streaming, 100 B messages", WorkKind.Receive, 100, [1, 64]),
        new("client-stream", "Client streaming, 100 B messages", WorkKind.Send, 100, [1, 64]),
        new("bidi-stream", "Bidirectional streaming, 100 B messages echoed", WorkKind.Exchange, 100, [1, 64]),
        new("bulk", "Bulk: server streaming, 64 KiB messages", WorkKind.Receive, 64 * KiB, [1]),
        new("connect", "Connect, one call, close", WorkKind.Connect, 100, [8]),
        new("mixed", "Unary calls one at a time beside a saturating bulk stream", WorkKind.UnaryBesideStream, 100, [1]),
        new("mixed-half", "Unary calls one at a time beside bulk at half its rate", WorkKind.UnaryBesideStream, 100, [1], 0.5),
        new("idle", "Idle connections", WorkKind.Idle, 100, [10_000]),
        new("overload", "Overload: calls that compute for 5 ms, deadline 1 s", WorkKind.Overload, 0, [3]),
        Of(Pattern.PingPong, "ping-pong", "Duplex streams, one small message there and back at a time", 16),
        Of(Pattern.ShortStreams, "short-streams", "Streams of 5 small items", 16),
        Of(Pattern.Tokens, "tokens", "Streams with an item every 25 ms, for each item", 300),
        Of(Pattern.Pages, "pages", "Answers of 40 KB", 16),
        Of(Pattern.Faults, "faults", "The handler throws NotFound", 16),
        Of(Pattern.FullStream, "full-stream", "A stream at full speed, for each item", 1),
        Of(Pattern.Waiting, "waiting", "The handler awaits 5 ms", 256),
        Of(Pattern.Download, "download", "A download of 64 MiB, for each MiB", 1),
        Of(Pattern.Start, "start", "A server and a client start and make one call", 1),
        Of(Pattern.Quiet, "quiet", "Channels after 40 s of quiet, for each second", 500),
        new("small-near", "Unary calls, 300 B, round trip 2 ms, no loss", WorkKind.Unary, 300, [64]) { Path = new(2, 0) },
        SmallCalls("small-clean", new(40, 0), 500),
        SmallCalls("loss-500", new(40, 1), 500),
        SmallCalls("loss-100", new(40, 1), 100),
        SmallCalls("loss-5000", new(40, 1), 5_000),
        SmallCalls("loss-near", new(10, 1), 500),
        SmallCalls("loss-far", new(150, 1), 500),
        SmallCalls("loss-light", new(40, 0.1), 500),
        SmallCalls("loss-heavy", new(40, 5), 500),
        LargeCalls("large-clean", new(40, 0)),
        LargeCalls("large-loss", new(40, 1)),
        LargeCalls("large-later", new(40, 1)) with
        {
            Title = "Unary calls, 1 MiB, after small calls on the same connection, round trip 40 ms, 1 % loss",
            After = "loss-500",
        },
        LargeCalls("large-near", new(10, 1)),
        LargeCalls("large-far", new(150, 1)),
        LargeCalls("large-light", new(40, 0.1)),
        LargeCalls("large-heavy", new(40, 5)),
        new("download-loss", "Server streaming, round trip 40 ms, 1 % loss", WorkKind.Receive, 64 * KiB, [1]) { Path = new(40, 1) },
        BesideTcp("shared", new(40, 0) { MegabitsPerSecond = 50, QueueMs = 10 }),
        BesideTcp("shared-deep", new(40, 0) { MegabitsPerSecond = 50, QueueMs = 80 }),
    ];

    /// <summary>Bytes of a message of the stream beside unary calls.</summary>
    public const int BulkMessageBytes = 64 * KiB;

    public Pattern Pattern { get; init; }

    public int OrderLines { get; init; }

    /// <summary>The number of server processes among which the client balances its calls.</summary>
    public int Servers { get; init; } = 1;

    /// <summary>The number of servers in the server's process, each with its own host and port.</summary>
    public int Listeners { get; init; } = 1;

    /// <summary>The number of channels in the client's process. Each caller stays on one channel.</summary>
    public int Channels { get; init; } = 1;

    public bool HasManyConnections => Listeners > 1 || Channels > 1;

    /// <summary>Scenarios with the same topology can use the same processes.</summary>
    public (int Servers, int Listeners, int Channels, Pattern Pattern) Topology => (Servers, Listeners, Channels, Pattern);

    /// <summary>The rate at which calls are due; 0 for as fast as they're answered.</summary>
    public int CallsPerSecond { get; init; }

    /// <summary>Whether another process keeps all cores busy.</summary>
    public bool IsBusy { get; init; }

    /// <summary>The path between client and server; null for the loopback.</summary>
    public PathShape? Path { get; init; }

    /// <summary>The scenario whose work the connection has done before.</summary>
    public string? After { get; init; }

    /// <summary>Whether a TCP download shares the path.</summary>
    public bool HasTcpFlow { get; init; }

    /// <summary>Whether the result is messages, not calls.</summary>
    public bool IsStream =>
        Kind is WorkKind.Receive or WorkKind.Send or WorkKind.Exchange || Pattern is Pattern.FullStream or Pattern.Download;

    /// <summary>Whether the result is megabytes per second.</summary>
    public bool IsBulk => IsStream && PayloadBytes >= 16 * KiB;

    public WorkOrder CreateOrder(int concurrency, double seconds) => new()
    {
        Kind = Kind,
        Pattern = Pattern,
        PayloadBytes = PayloadBytes,
        OrderLines = OrderLines,
        CallsPerSecond = CallsPerSecond,
        Concurrency = concurrency,
        Steps = Kind switch
        {
            WorkKind.Overload => Computation.StepsOfCall.Value,
            WorkKind.Compute => Computation.StepsOfCall.Value / 200,
            _ => 0,
        },
        Seconds = Path is null && Kind != WorkKind.Overload ? seconds : Math.Max(seconds, LongSeconds),
        LateMs = Path is null ? 0 : Path.RoundTripMs + LateByMs,
    };

    /// <summary>Finds scenarios by name; "everyday", "machine", "patterns", "payloads", "streams" and "paths" name several.</summary>
    /// <exception cref="UsageException">There is no such name.</exception>
    public static IReadOnlyList<Scenario> Select(IEnumerable<string> names) =>
        [.. names.SelectMany(static name => name switch
        {
            "all" => All,
            "loopback" => All.Where(static s => s is { Path: null, Pattern: Pattern.None }),
            "patterns" => All.Where(static s => s.Pattern != Pattern.None),
            "paths" => All.Where(static s => s.Path is not null),
            "everyday" => All.Where(static s => s.Name is "unary" or "unary-256k" or "order" || s.IsBusy || s.Servers > 1),
            "machine" => Select(["order-short", "order", "unary-256k", "order-workers"]),
            "payloads" => All.Where(static s => s is { Kind: WorkKind.Unary, PayloadBytes: > 100, Path: null }),
            "streams" => All.Where(static s => s is { IsStream: true, IsBulk: false, Pattern: Pattern.None }),
            _ => All.Where(s => s.Name == name).DefaultIfEmpty(null!),
        }).Select(static s => s ?? throw new UsageException(
            $"there is no such scenario; known are {string.Join(", ", All.Select(static k => k.Name))}, "
            + "everyday, machine, patterns, payloads, streams, paths, loopback, all, outages")).Distinct()];

    private static Scenario Of(Pattern pattern, string name, string title, int concurrency) =>
        new(name, title, WorkKind.Pattern, 0, [concurrency]) { Pattern = pattern };

    private static Scenario SmallCalls(string name, PathShape path, int callsPerSecond) =>
        new(name, $"Unary calls, 300 B, {callsPerSecond:N0} calls a second, {path}", WorkKind.Unary, 300, [1000])
        {
            Path = path,
            CallsPerSecond = callsPerSecond,
        };

    private static Scenario LargeCalls(string name, PathShape path) =>
        new(name, $"Unary calls, 1 MiB, {path}", WorkKind.Unary, KiB * KiB, [4]) { Path = path };

    private static Scenario BesideTcp(string name, PathShape path) =>
        new(name, $"Server streaming beside a TCP download, {path}", WorkKind.Receive, 64 * KiB, [1])
        {
            Path = path,
            HasTcpFlow = true,
        };

    private static Scenario Steady(string name, int callsPerSecond) =>
        new(name, $"Unary calls, an order with 10 lines, three workers, {callsPerSecond:N0} calls a second", WorkKind.Order, 0, [256])
        {
            OrderLines = 10,
            Servers = 3,
            CallsPerSecond = callsPerSecond,
        };
}
