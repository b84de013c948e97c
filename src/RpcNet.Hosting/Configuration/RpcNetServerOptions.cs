using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>How calls are served, on every server of this process. Configuration section <c>RpcNet:Server</c>.</summary>
public sealed class RpcNetServerOptions
{
    /// <summary>
    /// The most calls in flight on all connections of a server, without RpcNet's own. Further calls fail with
    /// ResourceExhausted before they run. Lower it if calls take much memory.
    /// </summary>
    /// <value>1 … 10,000,000; default 65,536.</value>
    [AllowedRange(1, 10_000_000)]
    public int MaxConcurrentCalls { get; set; } = 65_536;

    /// <summary>
    /// Whether an overloaded method refuses the calls that it can't answer in time, so that the others succeed. Turn it off
    /// if you shed load yourself.
    /// </summary>
    /// <value>Default true.</value>
    public bool OverloadControl { get; set; } = true;

    /// <summary>
    /// How many calls of some methods run at a time. The key is a method such as "docs.v1.Documents/Convert", or the
    /// beginning of several with an asterisk, which then share the slots. The longest key that matches applies, instead of
    /// [RpcConcurrencyLimit]. Use it for limits that depend on the machine.
    /// </summary>
    /// <value>Default: none.</value>
    public IDictionary<string, RpcNetConcurrencyLimitOptions> ConcurrencyLimits { get; set; } =
        new Dictionary<string, RpcNetConcurrencyLimitOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the key by which callers share a full server fairly, such as the tenant. It runs after authorization and
    /// before the filters, so it can use the call's user and metadata.
    /// </summary>
    /// <value>Default null. Without a key, a caller is the user of a token, or else the calling process.</value>
    public Func<RpcCallContext, string?>? CallerKey { get; set; }

    /// <summary>
    /// The largest request in bytes, or item of a request's stream, that a server accepts. Raise it for large uploads. The largest response is
    /// a setting of the client: RpcNet:Clients:&lt;name&gt;:MaxResponseBytes. A request's objects may take 16 times this size, and a
    /// result over HTTP five times.
    /// </summary>
    /// <value>1,024 … 1,073,741,824; default 4,194,304.</value>
    [AllowedRange(1024, 1_073_741_824)]
    public int MaxMessageBytes { get; set; } = 4 * 1024 * 1024;

    /// <summary>The most bytes of metadata with a call. Raise it when callers send large values.</summary>
    /// <value>1,024 … 61,440; default 8,192, or 40,960 in a process that accepts tokens.</value>
    [AllowedRange(1024, 61_440)]
    public int MaxMetadataBytes { get; set; } = 8 * 1024;

    /// <summary>
    /// The most connections of a server. One client address can have half of them. Further clients are refused, and use another server if they
    /// know one. Raise it if a server has more clients than that and their connections are mostly idle.
    /// </summary>
    /// <value>1 … 10,000,000; by default one for each 72 KiB of memory that the process can have: 29,000 with 2 GiB.</value>
    [AllowedRange(1, 10_000_000)]
    public int? MaxConnections { get; set; }

    /// <summary>
    /// The age at which a connection's new calls move to a new connection. Running calls finish on the old one. Set it behind
    /// a load balancer, so that new replicas get calls. Each connection gets up to a fifth less.
    /// </summary>
    /// <value>2 s … 30 days; null (the default): no limit.</value>
    [AllowedRange("00:00:02", "30.00:00:00")]
    public TimeSpan? MaxConnectionAge { get; set; }

    /// <summary>
    /// Memory for requests and stream items over 4 KiB that have arrived only in part, in bytes, for all connections of a server together. One
    /// client address can use half of it and one connection an eighth, but always enough for one message. Further clients wait. Raise it when
    /// many clients upload over slow networks at the same time. Web requests to HTTP methods and the gRPC gateway can use as much again,
    /// up to an eighth of the process's memory.
    /// </summary>
    /// <value>1,048,576 … 2,147,483,647; default 268,435,456; never more than half of MemoryBudgetBytes.</value>
    [AllowedRange(1_048_576, int.MaxValue)]
    public int MaxArrivingBytes { get; set; } = 256 * 1024 * 1024;

    /// <summary>
    /// Whether callers see the text of exceptions that a handler didn't mean for them. Turn it on while developing; in production the texts
    /// can reveal secrets.
    /// </summary>
    /// <value>Default false.</value>
    public bool EnableDetailedErrors { get; set; }

    /// <summary>
    /// How long a stopping process waits for calls in flight before it cancels them. If it isn't set, that's
    /// HostOptions.ShutdownTimeout less 5 s for the rest of the stop. If only this is set, ShutdownTimeout is at least 20 s longer.
    /// </summary>
    /// <value>0 … 1 h; default null: 25 s with the default ShutdownTimeout.</value>
    [AllowedRange("00:00:00", "01:00:00")]
    public TimeSpan? DrainTimeout { get; set; }

    /// <summary>
    /// Whether other processes can call before the application's hosted services have started. Turn it on when the start itself depends on
    /// such a call, as when two services call each other in StartAsync.
    /// </summary>
    /// <value>Default false.</value>
    public bool ServeWhileStarting { get; set; }

    /// <summary>
    /// Whether clients prefer other servers while one of the application's health checks is unhealthy. If no server is
    /// healthy, all get calls. HealthCheckPublisherOptions says which checks run, and how often. Turn it off if the checks
    /// must run only when an endpoint asks for them.
    /// </summary>
    /// <value>Default true.</value>
    public bool FollowHealthChecks { get; set; } = true;

    /// <summary>The most calls in flight on one connection. It isn't a setting: tests lower it, so that few calls fill a connection.</summary>
    internal int MaxCallsPerConnection { get; set; } = new RpcLimits().CallsPerConnection;

    /// <summary>What is enforced on every connection, whichever side opened it.</summary>
    internal RpcLimits ToLimits()
    {
        var limits = new RpcLimits { MessageBytes = MaxMessageBytes, MetadataBytes = MaxMetadataBytes, CallsPerConnection = MaxCallsPerConnection };
        return limits with { InlinePayloadBytes = Math.Min(limits.InlinePayloadBytes, MaxMessageBytes) };
    }
}
