using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Balancing;

/// <summary>Log messages about a channel's servers: event ids 4000 … 4048.</summary>
internal static partial class RoutingLog
{
    [LoggerMessage(4000, LogLevel.Information, "Server {Name} at {Address} is available")]
    public static partial void EndpointAdded(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(4001, LogLevel.Information, "Server {Name} at {Address} was removed: {Reason}")]
    public static partial void EndpointRemoved(ILogger logger, string name, IPEndPoint address, string reason);

    [LoggerMessage(4002, LogLevel.Information, "Server {Name} at {Address} is now {State}: {Reason}")]
    public static partial void EndpointStateChanged(ILogger logger, string name, IPEndPoint address, RpcEndpointState state, string reason);

    [LoggerMessage(4004, LogLevel.Information, "The resolver of {Target} ended; {Count} known servers remain in use")]
    public static partial void ResolverEnded(ILogger logger, string target, int count);

    [LoggerMessage(4005, LogLevel.Warning, "Resolving {Target} failed; {Count} known servers remain in use: {Reason}")]
    public static partial void ResolverFailed(ILogger logger, string target, int count, string reason);

    [LoggerMessage(4010, LogLevel.Warning, "Server {Name} should be ejected ({Reason}) but stays in use: "
        + "{Ejected} of {Servers} servers are already ejected ({Suppressed} similar messages suppressed)")]
    public static partial void EjectionRefused(ILogger logger, string name, string reason, int ejected, int servers, long suppressed);

    [LoggerMessage(4011, LogLevel.Debug, "A call to {Target} failed because every server has reached MaxCallsPerServer")]
    public static partial void AllFull(ILogger logger, string target);

    [LoggerMessage(4014, LogLevel.Debug, "Server {Name} gets fewer calls of {Method} because {Reason}")]
    public static partial void EndpointLimited(ILogger logger, string name, string method, string reason);

    [LoggerMessage(4030, LogLevel.Debug, "Closed the idle connection to {Name} at {Address}")]
    public static partial void ConnectionIdle(ILogger logger, string name, IPEndPoint address);

    [LoggerMessage(4032, LogLevel.Error, "Closing the connection to {Name} failed")]
    public static partial void CloseFailed(ILogger logger, string name, Exception exception);

    [LoggerMessage(4039, LogLevel.Trace, "Sending {Method} to {Name} at {Address}")]
    public static partial void Selected(ILogger logger, string method, string name, IPEndPoint address);

    [LoggerMessage(4040, LogLevel.Debug, "Sending {Method} to another server because {Name} at {Address} is unavailable ({Reason})")]
    public static partial void FailedOver(ILogger logger, string method, string name, IPEndPoint address, string reason);

    [LoggerMessage(4041, LogLevel.Information,
        "Retrying {Method} on another server because {Name} at {Address} failed ({Reason}) ({Suppressed} similar messages suppressed)")]
    public static partial void Retried(ILogger logger, string method, string name, IPEndPoint address, string reason, long suppressed);

    [LoggerMessage(4042, LogLevel.Warning,
        "Not retrying {Method} because the retry budget is exhausted: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void RetryRefused(ILogger logger, string method, string reason, long suppressed);

    [LoggerMessage(4043, LogLevel.Debug, "Also sending {Method} to {Second} because {First} hasn't responded within {Delay}")]
    public static partial void Hedged(ILogger logger, string method, string first, string second, TimeSpan delay);

    [LoggerMessage(4045, LogLevel.Information, "Retrying {Method}: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void Repeated(ILogger logger, string method, string reason, long suppressed);

    [LoggerMessage(4046, LogLevel.Trace, "An attempt of {Method} failed with {Status}. The call {Outcome} because {Reason}")]
    public static partial void Decided(ILogger logger, string method, RpcStatusCode status, string outcome, string reason);

    [LoggerMessage(4049, LogLevel.Warning,
        "A handler's call of {Method} waits because {Target} has reached {Limit}. If the handler's own call counts against "
        + "that limit, this can deadlock ({Suppressed} similar messages suppressed)")]
    public static partial void NestedCallWaits(ILogger logger, string method, string target, string limit, long suppressed);

    [LoggerMessage(4044, LogLevel.Information, "Server {Name} at {Address} doesn't implement {Method}; other servers get its calls")]
    public static partial void MethodUnknown(ILogger logger, string name, IPEndPoint address, string method);
}
