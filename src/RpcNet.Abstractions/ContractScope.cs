using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>What a method knows of the formats of its messages: it can make them the current ones of a thread.</summary>
internal abstract class ContractScope
{
    /// <summary>An object, so that entering and leaving a scope need only one lookup of thread-local storage.</summary>
    [ThreadStatic]
    private static StrongBox<ContractScope?>? _current;

    private protected static ContractScope? Innermost => _current?.Value;

    /// <summary>Makes a scope the current one until the result is disposed. Null leaves the current one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Entered Enter(ContractScope? scope)
    {
        if (scope is null)
        {
            return default;
        }

        var current = _current ??= new();
        var entered = new Entered(current, current.Value);
        current.Value = scope;
        return entered;
    }

    /// <summary>Restores the outer scope.</summary>
    public readonly ref struct Entered(StrongBox<ContractScope?>? current, ContractScope? outer)
    {
        public void Dispose() => current?.Value = outer;
    }
}
