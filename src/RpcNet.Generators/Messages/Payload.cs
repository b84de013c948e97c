using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>The type of a parameter, result, stream item or error's member, with the method that sends it.</summary>
internal sealed record Payload(ITypeSymbol Type, string Method, Location Place);
