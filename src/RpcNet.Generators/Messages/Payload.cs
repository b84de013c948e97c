using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>The type of a parameter, result, stream item or error's member, with the method that sends it.</summary>
internal sealed record Payload(ITypeSymbol Type, string Method, Location Place)
{
    /// <summary>False if its diagnostics can only be warnings.</summary>
    public bool IsStrict { get; init; } = true;
}
