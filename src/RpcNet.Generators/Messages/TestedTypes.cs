using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Types whose code needs no proof, because the tests send them from the real packages (tests/RpcNet.Generators.Tests/Libraries).
/// </summary>
internal static class TestedTypes
{
    public static bool Contains(ITypeSymbol type) =>
        FrameworkTypes.Contains(type) || IsProtobuf(type) || type.ContainingAssembly.Name == "Google.Protobuf";

    /// <summary>The property that says whether an optional field of a protobuf message is set.</summary>
    public static IPropertySymbol? PresenceOf(ISymbol member) => IsProtobuf(member.ContainingType) && Storage.TypeOf(member).IsReferenceType
        ? member.ContainingType.GetMembers("Has" + member.Name).OfType<IPropertySymbol>()
            .FirstOrDefault(static p => p is { SetMethod: null, Type.SpecialType: SpecialType.System_Boolean })
        : null;

    private static bool IsProtobuf(ITypeSymbol type) => type.AllInterfaces.Any(static i => Symbols.Is(i, "Google.Protobuf", "IMessage"));
}
