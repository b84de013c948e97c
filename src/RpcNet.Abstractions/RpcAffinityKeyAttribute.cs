namespace RpcNet;

/// <summary>Marks the parameter whose value is the call's <see cref="RpcCallOptions.AffinityKey"/>, unless the caller sets one.</summary>
/// <remarks>
/// The key is a string, an integer, an enum or a Guid. Null is no key. The client needs the balancing strategy StickyKeys or
/// ConsistentHash to send the calls of a key to one server.
/// </remarks>
/// <param name="member">The parameter's property or field that is the key; null for the parameter itself.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class RpcAffinityKeyAttribute(string? member = null) : Attribute
{
    /// <summary>The parameter's property or field that is the key; null for the parameter itself.</summary>
    public string? Member { get; } = member;
}
