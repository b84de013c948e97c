namespace RpcNet;

/// <summary>
/// Limits how many calls a server runs at a time. Further calls go to another server, or wait for a free slot.
/// </summary>
/// <remarks>
/// On a class or a contract, the methods share the slots. A method with its own attribute has its own slots instead.
/// The implementation's attribute replaces the contract's, and RpcNet:Server:ConcurrencyLimits replaces both.
/// The attribute also works on delegate handlers and on gRPC services. It's ignored on a class that a service looks up or creates
/// during a call. Without a host, the calls of a factory's class that has the attribute fail. With trimming or Native AOT, the project
/// that contains the attribute needs RpcNet's source generator.
/// </remarks>
/// <param name="maxCalls">The number of slots; at least 1.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface | AttributeTargets.Method)]
public sealed class RpcConcurrencyLimitAttribute(int maxCalls) : Attribute
{
    /// <summary>The most calls that run at a time.</summary>
    public int MaxCalls { get; } = maxCalls;

    /// <summary>The most calls that wait for one server, there or at their clients. Further calls are refused with ResourceExhausted.</summary>
    /// <value>At least 0, or -1 (the default) for not set. Then 1,000 calls can wait at a server, and any number at their clients.</value>
    public int MaxWaiting { get; set; } = -1;
}
