namespace RpcNet;

/// <summary>Marks the parameter whose value is the call's <see cref="RpcCallOptions.AffinityKey"/>, unless the caller sets one.</summary>
/// <remarks>
/// The key is a string, an integer, an enum or a Guid. Null is no key. A client sends the calls of a key to one server, even
/// if that server is busy. With the balancing strategy ConsistentHash, it then uses another one.
/// Two servers can have calls with one key: while callers learn of a change of the servers, if one caller can't reach the owner, if the
/// owner lacks the method or refuses with Unavailable, or if a canary's share or header moves the key. Callers also disagree if a
/// director has more than 1,000 workers (100 with ConsistentHash), because each caller then knows only a subset.
/// </remarks>
/// <param name="member">The parameter's property or field that is the key; null for the parameter itself.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class RpcAffinityKeyAttribute(string? member = null) : Attribute
{
    /// <summary>The parameter's property or field that is the key; null for the parameter itself.</summary>
    public string? Member { get; } = member;
}
