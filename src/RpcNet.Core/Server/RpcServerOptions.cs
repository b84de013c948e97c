using RpcNet.Memory;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Validation;

namespace RpcNet.Server;

/// <summary>Options of a server.</summary>
public sealed class RpcServerOptions
{
    /// <summary>Limits for each connection.</summary>
    public RpcLimits Limits { get; init; } = new();

    /// <summary>Compression of responses. Unless it's disabled, clients can also compress their requests. Default: no compression.</summary>
    public RpcCompressionOptions Compression { get; init; } = new();

    /// <summary>The number of calls in flight on all connections together. Further calls fail with ResourceExhausted.</summary>
    /// <value>Default 65,536; at least 1.</value>
    [AllowedRange(1, int.MaxValue)]
    public int MaxConcurrentCalls { get; init; } = 65_536;

    /// <summary>
    /// Whether an overloaded method refuses the calls that it can't answer in time, so that the others succeed. Turn it off
    /// if you shed load yourself.
    /// </summary>
    /// <value>Default true.</value>
    public bool OverloadControl { get; init; } = true;

    /// <summary>
    /// The number of connections. One client address can have half of them. Further clients are refused, and use another server if they know
    /// one. Raise it if a server has more clients than that and their connections are mostly idle.
    /// </summary>
    /// <value>At least 1; default null: one for each 72 KiB of memory that the process can have, 29,000 with 2 GiB.</value>
    [AllowedRange(1, int.MaxValue)]
    public int? MaxConnections { get; init; }

    /// <summary>
    /// The age at which a connection's new calls move to a new connection. Running calls finish on the old one. Set it behind
    /// a load balancer, so that new replicas get calls. Each connection gets up to a fifth less.
    /// </summary>
    /// <value>2 s … 30 days; default null: no limit.</value>
    [AllowedRange("00:00:02", "30.00:00:00")]
    public TimeSpan? MaxConnectionAge { get; init; }

    /// <summary>
    /// Memory for requests and items over 4 KiB that have only arrived in part, on all connections together. One client address can use half of
    /// it, one connection an eighth, but always for at least one message. Further clients wait. Raise it when many clients upload at the same
    /// time over slow networks and the machine has the memory.
    /// </summary>
    /// <value>Bytes; default 256 MiB; at least 1. At most half of the process's memory budget is used.</value>
    [AllowedRange(1, int.MaxValue)]
    public int MaxArrivingBytes { get; init; } = 256 << 20;

    /// <summary>
    /// Whether callers get the message of an unexpected exception in a handler. Off by default, because such messages can contain secrets.
    /// </summary>
    public bool EnableDetailedErrors { get; init; }

    /// <summary>
    /// How long the server waits for cancelled handlers after their connection has ended. Then it logs a warning and frees the connection.
    /// </summary>
    /// <value>Default 5 s.</value>
    public TimeSpan HandlerExitTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long calls wait for a silent client, for example in a network outage or at a breakpoint. They don't wait for a client that has
    /// crashed.
    /// </summary>
    /// <value>Default 40 s; zero to end the connection at the idle timeout; <see cref="Timeout.InfiniteTimeSpan"/> for no limit.</value>
    public TimeSpan PauseTimeout { get; init; } = PauseTolerance.DefaultTimeout;

    /// <summary>The serializers that clients can use. Default: MessagePack.</summary>
    public IReadOnlyList<IRpcSerializer> Serializers { get; init; } = [Serialization.MessagePackRpcSerializer.Default];

    /// <summary>
    /// Filters for all calls to the application's services. The first one is the outermost. They don't run for RpcNet's own services
    /// ("rpcnet.…").
    /// </summary>
    public IReadOnlyList<IRpcFilter> Filters { get; init; } = [];

    /// <summary>
    /// Decides who may call a method, including those of RpcNet's own services. Called once for each method when the server is created. The
    /// delegate that it returns runs for each call, before the arguments are read, and throws an <see cref="RpcFaultException"/> to refuse it.
    /// With null, everyone can call the method. A server without a host can't apply [Authorize], so such a method needs a delegate.
    /// </summary>
    public Func<RpcMethod, Func<RpcCallContext, ValueTask>?>? Authorize { get; init; }

    /// <summary>Creates the service scope of a call. With null, handlers have no services.</summary>
    internal Func<IRpcServiceScope>? CreateScope { get; init; }

    internal MemoryBudget Memory { get; init; } = MemoryBudget.Process;

    /// <summary>A host's replacement for <see cref="Authorize"/>, which can also check the object of a call.</summary>
    internal Func<Internal.ServerMethod, Internal.CallGuard>? CreateGuard { get; init; }

    /// <summary>Runs before the application's code, once a call has its scope and is the ambient one.</summary>
    internal Action<RpcCallContext>? OnCallStarting { get; init; }

    /// <summary>Whether the guards read the users that members forward.</summary>
    internal bool AcceptsUsers { get; init; }

    /// <summary>Whether the client of a connection is the member that it says it is.</summary>
    internal Func<Internal.ConnectionCaller, bool>? IsMember { get; init; }

    /// <summary>Returns the key by which callers share a full server; null for the caller's identity.</summary>
    internal Func<RpcCallContext, string?>? CallerKey { get; init; }

    /// <summary>Whether a client has an agent's certificate.</summary>
    internal Func<ITransportConnection, bool>? IsAgent { get; init; }

    /// <summary>Whether an agent's certificate identifies a caller of the application's methods.</summary>
    internal bool AllowsAgents { get; init; }

    /// <summary>Whether a method can get a concurrency limit while the server runs.</summary>
    internal bool HasChangingLimits { get; init; }
}

/// <summary>The services of a call. Disposed when the call ends.</summary>
internal interface IRpcServiceScope : IAsyncDisposable
{
    /// <summary>The service provider.</summary>
    IServiceProvider Services { get; }
}
