using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the code that calls Google.Protobuf, which RpcNet.Abstractions doesn't reference.</summary>
internal static class ProtobufWriter
{
    private const string Library = "global::" + ProtobufTypes.Library;

    private const string Marshaler = $$"""
        private sealed class ByteStrings : global::PolyType.IMarshaler<{{Library}}.ByteString, byte[]>
            {
                public byte[] Marshal({{Library}}.ByteString value) => value?.ToByteArray();
                public {{Library}}.ByteString Unmarshal(byte[] value) => value is null ? null : {{Library}}.ByteString.CopyFrom(value);
            }
        """;

    private const string Layout = $$"""
        private static string LayoutOf({{Library}}.Reflection.FieldDescriptor f) => f.FieldNumber + (
                f.IsMap ? $" map {TypeOf(f.MessageType.Fields[2])} {TypeOf(f.MessageType.Fields[1])}"
                : f.RealContainingOneof is { } oneof ? $" oneof {TypeOf(f)} {oneof.Name}"
                : (f.IsRepeated ? " repeated " : f.HasPresence ? " optional " : " implicit ") + TypeOf(f));
            private static string TypeOf({{Library}}.Reflection.FieldDescriptor f) =>
                f.FieldType == {{Library}}.Reflection.FieldType.Message && f.MessageType.File.Name == "google/protobuf/wrappers.proto"
                    ? TypeOf(f.MessageType.Fields[1]) + "?" : f.FieldType.ToString().ToLowerInvariant();
        """;

    public static string CreateCodec(MessageType type, string name, string members)
    {
        var write = "static m => { var bytes = MessageCodecs.CreateBuffer(CheckDepth(m, 0).CalculateSize()); "
            + $"{Library}.MessageExtensions.WriteTo(m, new global::System.Span<byte>(bytes)); return bytes; }}";
        var fields = ProtobufTypes.Fields(type.Symbol)
            .Select(f => $"({Names.Literal(f.Name)}, LayoutOf({name}.Descriptor.Fields[{name}.{f.Name}FieldNumber]))");
        return $"MessageCodecs.Protobuf<{name}>({members}, {write}, {name}.Parser.ParseFrom, static () => [{string.Join(", ", fields)}])";
    }

    public static void WriteHelpers(CodeWriter code, List<MessageType> types)
    {
        if (types.Any(static t => t.Name == ProtobufTypes.ByteString))
        {
            code.Line(Marshaler);
        }

        if (types.Any(static t => t.IsProtobuf))
        {
            code.Line(Layout);
        }

        var written = types.Where(static t => t.IsProtobuf).SelectMany(static t => ProtobufTypes.Reach(t.Symbol));
        foreach (var message in written.Distinct<ITypeSymbol>(SymbolEqualityComparer.Default))
        {
            WriteDepthCheck(code, message);
        }
    }

    /// <summary>On a cycle, protobuf's writer would overflow the stack. Its parser reads 100 levels, and a map's entry is one.</summary>
    private static void WriteDepthCheck(CodeWriter code, ITypeSymbol message)
    {
        var name = message.ToDisplayString(Symbols.Runtime);
        code.Open($"private static {name} CheckDepth({name} m, int depth)");
        code.Line("if (m is null) return m;");
        code.Line("if (depth >= 100) throw new global::System.IO.InvalidDataException(\"The message has a cycle or over 100 levels\");");
        foreach (var field in ProtobufTypes.Fields(message).Where(static f => ProtobufTypes.IsMessage(ProtobufTypes.ValueOf(f))))
        {
            var item = field.Type.Name == "MapField" ? "i.Value, depth + 2" : "i, depth + 1";
            code.Line(field.SetMethod is not null ? $"CheckDepth(m.{field.Name}, depth + 1);"
                : $"foreach (var i in m.{field.Name}) CheckDepth({item});");
        }

        code.Line("return m;");
        code.Close();
    }
}
