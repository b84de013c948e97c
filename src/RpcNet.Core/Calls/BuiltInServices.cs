namespace RpcNet;

/// <summary>The methods of the services that RpcNet has for tools. A server has them after <c>AddBuiltInServices()</c>.</summary>
internal static class BuiltInServices
{
    /// <summary>
    /// Takes a service's name, or "" for the whole server. Returns "SERVING" or "NOT_SERVING"; fails with NotFound when the server doesn't
    /// have the service.
    /// </summary>
    public const string HealthCheck = "rpcnet.Health/Check";

    /// <summary>
    /// Takes the beginning of method names, or "" for all. Returns a line for each method: "service/method kind", then " idempotent" if it
    /// is idempotent.
    /// </summary>
    public const string DescribeMethods = "rpcnet.Describe/Methods";

    /// <summary>
    /// Takes the beginning of method names, or "" for all. Returns a JSON document with the methods, their parameters and the JSON Schema of their
    /// messages. <see cref="Descriptions.RpcServerDescription"/> reads it.
    /// </summary>
    public const string DescribeMessages = "rpcnet.Describe/Messages";

    /// <summary>
    /// Takes "", and returns the names of the failing health checks. Only a server that follows its checks has it. It isn't
    /// part of rpcnet.Health, which anonymous callers may use.
    /// </summary>
    internal const string FailingChecks = "rpcnet.Describe/FailingChecks";

    /// <summary>Whether the method belongs to RpcNet itself.</summary>
    internal static bool Contains(RpcMethod method) => method.ServiceName.StartsWith("rpcnet.", StringComparison.Ordinal);
}
