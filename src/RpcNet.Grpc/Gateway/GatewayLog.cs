using Microsoft.Extensions.Logging;

namespace RpcNet.Grpc.Gateway;

internal static partial class GatewayLog
{
    [LoggerMessage(6100, LogLevel.Warning, "The gateway can't forward {Method} to {Target}: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void NotForwarded(ILogger logger, string method, string target, string reason, long suppressed);

    [LoggerMessage(6101, LogLevel.Warning, "The gateway can't find out which gRPC services {Server} has: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void NotListed(ILogger logger, string server, string reason, long suppressed);

    [LoggerMessage(6102, LogLevel.Warning, "The gateway is to expose {Service}, but no server of {Target} has it. They have: {Services}")]
    public static partial void NotServed(ILogger logger, string service, string target, string services);

    [LoggerMessage(
        6103,
        LogLevel.Warning,
        "{Service} has google.api.http annotations, but the gateway only serves gRPC and gRPC-Web. For the HTTP routes, call "
            + "AddGrpc().AddJsonTranscoding() and MapGrpcService in the application that has the class")]
    public static partial void HttpRulesIgnored(ILogger logger, string service);
}
