namespace RpcNet.Generators.Messages;

/// <summary>
/// Types whose code needs no proof, because the tests send them from the real packages (tests/RpcNet.Generators.Tests/Libraries).
/// </summary>
internal static class TestedTypes
{
    public static bool Contains(MessageType type) =>
        type.IsProtobuf || FrameworkTypes.Contains(type.Symbol) || type.Symbol.ContainingAssembly.Name == ProtobufTypes.Library;
}
