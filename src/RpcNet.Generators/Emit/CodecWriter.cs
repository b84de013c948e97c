using System.Globalization;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the file with a codec for every message type of a project.</summary>
internal sealed class CodecWriter
{
    private const string Codecs = "MessageCodecs.";
    private const string Generic = "global::System.Collections.Generic.";

    private readonly CodeWriter _code = Names.StartFile();
    private readonly AccessorWriter _accessors = new();
    private readonly List<MessageType> _types;
    private readonly Dictionary<MessageType, (string Type, string Codec)> _names = [];
    private readonly HashSet<MessageType> _keys;
    private readonly MessageModel _model;

    private CodecWriter(MessageModel model)
    {
        _model = model;
        _types = MessageType.Reach(model.Payloads.Where(t => model.Types.CanName(t.Symbol)), static t => t.Kind == MessageKind.Attributed ? [] : t.Parts);
        _keys = [.. MessageType.Reach(_types.Where(static t => t.Collection?.Comparison == KeyComparison.Hashed).Select(static t => t.Key ?? t.Element!), static t => t.Parts)];
        foreach (var type in _types)
        {
            _names[type] = (type.Symbol.ToDisplayString(Symbols.Runtime), $"{(type.Symbol is IArrayTypeSymbol ? "Array" : type.Symbol.Name)}_{_names.Count}");
        }
    }

    /// <summary>Returns null if the project's contracts send nothing, or fail the build.</summary>
    public static string? Write(MessageModel model, CancellationToken cancellationToken) =>
        model.Payloads.Count == 0 || !model.IsComplete ? null : new CodecWriter(model).WriteFile(cancellationToken);

    public string TypeOf(MessageType type) => _names[type].Type;

    /// <summary>The property that has the type's codec.</summary>
    public string CodecOf(MessageType type) => _names[type].Codec;

    public string ItemOf(MessageType collection) =>
        collection.Key is null ? TypeOf(collection.Element!) : $"{Generic}KeyValuePair<{TypeOf(collection.Key)}, {TypeOf(collection.Element!)}>";

    public string CollectionCodecOf(MessageType type) => $"CollectionCodec<{TypeOf(type)}, {ItemOf(type)}>";

    public string CreateCollection(MessageType type, string comparer)
    {
        MessageType[] parts = type.Key is null ? [type.Element!] : [type.Key, type.Element!];
        var arguments = string.Join(", ", parts.Select(TypeOf));
        var comparison = type.Collection!.Comparison switch
        {
            KeyComparison.Hashed => $"{Generic}IEqualityComparer<{TypeOf(parts[0])}>",
            KeyComparison.Sorted => $"{Generic}IComparer<{TypeOf(parts[0])}>",
            _ => "object",
        };
        return $"{Codecs}{type.Kind}<{TypeOf(type)}, {arguments}, {comparison}>({string.Join(", ", parts.Select(Lazy))}, "
            + $"static (items, comparer) => {type.Collection.Create.Replace("$T", TypeOf(type)).Replace("$A", arguments)}, ({comparison}){comparer})";
    }

    private string WriteFile(CancellationToken cancellationToken)
    {
        _code.Line("#nullable disable");
        _code.Line("namespace RpcNet.Messages;");
        _code.Line();
        _code.Line(Names.GeneratedCode);
        _code.Open("file static class RpcMessageCodecs");
        WriteRegistration(UntypedCalls.All(_model.Types.Compilation, cancellationToken));
        foreach (var type in _types)
        {
            var declared = type.Collection is { IsMutable: true } or { Comparison: not KeyComparison.None } ? CollectionCodecOf(type) : $"MessageCodec<{TypeOf(type)}>";
            _code.Line();
            _code.Line(GeneratedTypes.Mark(type));
            _code.Line($"private static {declared} _{CodecOf(type)};");
            _code.Line($"private static {declared} {CodecOf(type)} => _{CodecOf(type)} ??= {Create(type)};");
            if (type is { Kind: MessageKind.Object, Symbol.IsAbstract: false })
            {
                new ObjectWriter(_code, this, _accessors, type).Write(_model.Types, isKey: _keys.Contains(type));
            }
        }

        ProtobufWriter.WriteHelpers(_code, _types);
        _accessors.WriteClasses(_code);
        _code.Close();
        return _code.ToString();
    }

    private void WriteRegistration(IEnumerable<UntypedCall> calls)
    {
        var holders = _types.SelectMany(static t => t.Parts.Select(p => (Part: p, Holder: t))).ToLookup(static p => p.Part, static p => p.Holder);
        var exceeding = new HashSet<MessageType>(MessageType.Reach(_types.Where(static t => t.ExceedsShape || MayMergeItems(t)), t => holders[t]));
        WriteKeptFields();
        _code.Line(Names.ModuleInitializer);
        _code.Open("internal static void Register()");
        _code.Line($"{Codecs}Register(Find);");
        foreach (var use in calls.Where(call => call.Method.TypeArguments.All(_model.Types.CanName)).Select(RegisterUse).Distinct())
        {
            _code.Line(use);
        }

        _code.Close();
        _code.Line();
        _code.Open("private static MessageCodec Find(global::System.Type type)");
        foreach (var type in _types.Where(t => _model.Find(t.Name) == t && !IsLeftToMessagePackCSharp(t)))
        {
            _code.Line($"if (type == typeof({TypeOf(type)})) return {(exceeding.Contains(type) ? $"{Codecs}ExceedingShape({CodecOf(type)})" : CodecOf(type))};");
        }

        _code.Line("return null;");
        _code.Close();
    }

    /// <summary>A client with filters looks for iterators in the fields of messages, which Native AOT would hide.</summary>
    /// <remarks>The defaults of a type of MessagePack-CSharp are found by reflection, too.</remarks>
    private void WriteKeptFields()
    {
        var reached = MessageType.Reach(_types, static t => t.Parts)
            .Where(t => t.Kind is MessageKind.Object or MessageKind.Attributed or MessageKind.Json or MessageKind.Opaque
                && !FrameworkTypes.Contains(t.Symbol) && _model.Types.CanName(t.Symbol))
            .ToList();
        var classes = reached.Where(static t => t.Symbol.TypeKind == TypeKind.Class).Select(NameOf).Distinct();
        var attributed = reached.Where(static t => t.Kind == MessageKind.Attributed).Select(NameOf).Distinct();
        foreach (var line in KeptTypes.KeepMembers([.. classes], [.. attributed]))
        {
            _code.Line(line);
        }

        static string NameOf(MessageType type) => type.Symbol.ToDisplayString(Symbols.Runtime);
    }

    private string RegisterUse(UntypedCall call)
    {
        var name = call.WireName is null ? "null" : Names.Literal(call.WireName);
        var types = string.Join(", ", call.Method.TypeArguments.Select(t => $"typeof({TypeOf(_model.Types.Get(t))})"));
        return $"{Codecs}RegisterUse(typeof(RpcMessageCodecs), {Names.Literal(call.Method.Name)}, {name}, {types});";
    }

    /// <summary>MessagePack-CSharp writes its own types, and containers of them for which it has another format or the only one.</summary>
    private static bool IsLeftToMessagePackCSharp(MessageType type)
    {
        return MessageAttributes.HoldsOnlyMessagePackCSharp(type.Symbol) && (type.Kind == MessageKind.Attributed || Differs(type));

        static bool Differs(MessageType part) => part.Kind != MessageKind.Attributed
            && (part is { Kind: MessageKind.Opaque } or { Symbol: { Name: "KeyValuePair" or "ConcurrentBag" } or IArrayTypeSymbol { Rank: > 1 } } || part.Parts.Any(Differs));
    }

    private string Lazy(MessageType type) => $"static () => {CodecOf(type)}";

    private string Create(MessageType type)
    {
        var name = TypeOf(type);
        var converter = type.Converter?.ToDisplayString(Symbols.Runtime);
        return type.Kind switch
        {
            MessageKind.Scalar when FrameworkTypes.IsJson(type.Name) => $"{Codecs}Json<{name}>()",
            MessageKind.Scalar when FrameworkTypes.IsText(type.Name) => $"{Codecs}Text<{name}>({name}.Parse)",
            MessageKind.Scalar when FrameworkTypes.IsPlain(type.Name) => $"{Codecs}Plain<{name}>()",
            MessageKind.Scalar when type.IsUntyped => $"{Codecs}Untyped()",
            MessageKind.Scalar when type.Name == ProtobufTypes.ByteString =>
                $"{Codecs}Surrogate(new ByteStrings(), {Codecs}Plain<byte[]>)",
            MessageKind.Json => CreateJson(type),
            MessageKind.Enum => $"{Codecs}Enum<{name}, {TypeOf(type.Element!)}>(static () => new() {{ {EnumNames(type)} }})",
            MessageKind.Nullable => $"{Codecs}Nullable({CodecOf(type.Element!)})",
            MessageKind.List when type.Symbol is IArrayTypeSymbol { Rank: > 1 } => $"{Codecs}Grid<{name}, {ItemOf(type)}>({Lazy(type.Element!)})",
            MessageKind.List when IsVector(type) => $"{Codecs}ByLibrary({CreateCollection(type, "null")})",
            MessageKind.List or MessageKind.Dictionary => CreateCollection(type, "null"),
            MessageKind.Surrogate => $"{Codecs}Surrogate<{name}, {TypeOf(type.Element!)}>(new {converter}(), {Lazy(type.Element!)})",
            MessageKind.Converted => $"{Codecs}Converted<{name}>(typeof({converter}))",
            MessageKind.Object when type.IsProtobuf => ProtobufWriter.CreateCodec(type, name, CreateObject(type)),
            MessageKind.Object => CreateObject(type),
            _ => $"{Codecs}{type.Kind}<{name}>()",
        };
    }

    private string CreateJson(MessageType type)
    {
        var converter = JsonTypes.ConverterOf(_model.Types, type.Symbol) is { } own
            ? $"new {own.ToDisplayString(Symbols.Runtime)}()"
            : "null";
        var context = type.JsonContext switch
        {
            null => "null",
            var known when _model.Types.CanName(known) => $"{known.ToDisplayString(Symbols.Runtime)}.Default",

            // The trimmer follows constant names.
            var hidden => $"(global::{JsonTypes.Namespace}.JsonSerializerContext)global::System.Type.GetType("
                + $"\"{ReflectionName(hidden)}, {hidden.ContainingAssembly.Name}\", true).GetProperty(\"Default\").GetValue(null)",
        };
        return $"{Codecs}JsonText<{TypeOf(type)}>({context}, {converter})";

        static string ReflectionName(INamedTypeSymbol t) =>
            t.ContainingType is { } outer ? $"{ReflectionName(outer)}+{t.Name}" : t.ToDisplayString().Replace("@", "");
    }

    private string CreateObject(MessageType type)
    {
        var own = type.Symbol.IsAbstract ? "null" : $"new {CodecOf(type)}Codec()";
        var cases = type.Cases.Where(c => c.Type != type || !type.Symbol.IsAbstract)
            .Select(c => FormattableString.Invariant($".Add({(c.Type == type ? own : CodecOf(c.Type))}, {Names.Literal(c.Name)}, {c.Tag ?? -1})"));
        var options = (type.HasInlineTags ? ".WithInlineTags()" : "") + (type.Fallback is null ? "" : $".WithFallback<{TypeOf(type.Fallback)}>()");
        var codec = type.Cases.Count == 0 ? own : $"new UnionCodec<{TypeOf(type)}>({own}){string.Concat(cases)}{options}";
        var needsLibrary = type.Members.Any(static m => ObjectParser.IsUnusedData(m.Symbol))
            || type.Symbol.AllInterfaces.Any(static i => Symbols.Is(i, MessageAttributes.Nerdbank, "IMessagePackSerializationCallbacks"));
        return needsLibrary ? $"{Codecs}ByLibrary({codec})" : codec;
    }

    /// <summary>PolyType's shape of such a collection would silently drop an item that equals another.</summary>
    private static bool MayMergeItems(MessageType type) => type.Collection is { } form
        && (form.Comparison != KeyComparison.None || !FrameworkTypes.Contains(type.Symbol))
        && type.Symbol is not (IArrayTypeSymbol or { Name: "Dictionary" or "IDictionary" });

    private static bool IsVector(MessageType type) =>
        type.Symbol is IArrayTypeSymbol or { Name: "Memory" or "ReadOnlyMemory" } && FrameworkTypes.Contains(type.Symbol)
        && type.Element!.Symbol.SpecialType is SpecialType.System_Single or SpecialType.System_Double or SpecialType.System_Boolean
            or (>= SpecialType.System_SByte and <= SpecialType.System_UInt64);

    private static string EnumNames(MessageType type) => string.Join(", ", type.Symbol.GetMembers().OfType<IFieldSymbol>().Where(static f => f.HasConstantValue).Select(static f =>
    {
        var name = MessageAttributes.Find(f, "PolyType", "EnumMemberShape").Named("Name") ?? MessageAttributes.Find(f, MessageAttributes.DataContracts, "EnumMember").Named("Value");
        return $"[{Names.Literal(name as string ?? f.Name)}] = {Convert.ToString(f.ConstantValue, CultureInfo.InvariantCulture)}";
    }));
}
