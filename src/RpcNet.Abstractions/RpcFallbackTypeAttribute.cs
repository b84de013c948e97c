namespace RpcNet;

/// <summary>
/// On a type that lists its derived types, names the type that a receiver gets for a derived type that it doesn't know. Without it, the
/// call fails. Once all receivers have it, you can add derived types.
/// </summary>
/// <param name="type">A derived type that isn't abstract. It gets the members that it shares with the value that was sent.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface, Inherited = false)]
public sealed class RpcFallbackTypeAttribute(Type type) : Attribute
{
    /// <summary>The type that stands for unknown derived types.</summary>
    public Type Type { get; } = type;
}
