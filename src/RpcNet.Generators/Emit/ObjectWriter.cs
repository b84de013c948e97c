using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the codec of one class, struct or tuple.</summary>
internal sealed class ObjectWriter(CodeWriter code, CodecWriter codecs, AccessorWriter accessors, MessageType type)
{
    private readonly string _name = codecs.TypeOf(type);
    private readonly List<MessageMember> _members = [.. type.Members.OrderBy(static m => m is { Getter: null, Key: null })];

    private ObjectRestorer Restorer => field ??= new(codecs, accessors, type, _members);

    private IEnumerable<int> Indexes => Enumerable.Range(0, _members.Count);

    public void Write(TypeTable types, bool isKey)
    {
        var layout = _members.Select(m => FormattableString.Invariant($"({Names.Literal(m.Name)}, {m.Key ?? -1}, {Traits(m)})"));
        code.Open($"private sealed class {codecs.CodecOf(type)}Codec() : ObjectCodec<{_name}>({string.Join(", ", layout)})");
        foreach (var i in Indexes.Where(Restorer.HasComparer))
        {
            var collection = _members[i].ReadType;
            code.Line($"private static readonly {codecs.CollectionCodecOf(collection)} Member{i} = {codecs.CreateCollection(collection, Comparer(_members[i].Comparer!))};");
        }

        Restorer.WriteGetters(code);
        WriteWriter();
        WriteReader(types);
        WriteCollectionReader();
        WriteShape(types);
        if (isKey && HasGeneratedEquals())
        {
            WriteHash();
        }

        code.Close();
    }

    private void WriteWriter()
    {
        code.Open($"protected override void WriteMembers(ref MessageWriter writer, ref MemberCursor members, {_name} value)");
        foreach (var member in _members.Where(static m => m.Getter is not null || m.Key is not null))
        {
            var write = member.Getter is null ? ""
                : IsDirect(member.Type) ? $" writer.Write({GetForWriting(member)});"
                : $" {codecs.CodecOf(member.Type)}.Write(ref writer, {GetForWriting(member)});";
            code.Line("writer.Next(ref members);" + write);
        }

        code.Close();
    }

    /// <summary>Gets a member, and notes a null that the reader of this type would refuse.</summary>
    private string GetForWriting(MessageMember member)
    {
        var isRefused = member.RefusesNull && (!type.AcceptsDefault || member.Parameter is not null);
        if (!isRefused || !member.Type.Symbol.IsReferenceType)
        {
            return Restorer.Get(member);
        }

        var note = $"NoteNull({codecs.CodecOf(member.Type)}, {_members.IndexOf(member)})";
        if (type.AcceptsDefault)
        {
            var isDefault = _members.Where(static m => m.Getter is not null).Select(m => $"IsDefault({Restorer.Get(m)})");
            note = $"({string.Join(" && ", isDefault)} ? null : {note})";
        }

        return $"{Restorer.Get(member)} ?? {note}";
    }

    private void WriteReader(TypeTable types)
    {
        code.Open($"protected override {_name} ReadMembers(ref MessageReader reader, ref MemberCursor members)");
        foreach (var i in Indexes)
        {
            code.Line($"{(Restorer.TakesItems(i) ? $"MessageItems<{codecs.ItemOf(_members[i].ReadType)}>" : Restorer.ReadType(i))} m{i} = {ObjectRestorer.Default(_members[i].Parameter)};");
        }

        code.Open("while (true)");
        code.Open("switch (members.Next(ref reader))");
        foreach (var i in Indexes)
        {
            var read = IsDirect(_members[i].ReadType) ? $"reader.Read{_members[i].ReadType.Symbol.Name}()" : $"{Restorer.Reader(i)}.{(Restorer.TakesItems(i) ? "ReadItems" : "Read")}(ref reader)";
            code.Line($"case {i}: m{i} = {read}; continue;");
        }

        code.Line("default: break;");
        code.Close();
        code.Line("break;");
        code.Close();
        code.Line($"var value = {Restorer.Construct(types, static i => $"m{i}")};");
        Restorer.WriteAssignments(code);
        code.Line("return value;");
        code.Close();
    }

    private void WriteCollectionReader()
    {
        var collections = Indexes.Where(i => Restorer.HasComparer(i) || Restorer.TakesItems(i)).ToList();
        if (collections.Count == 0)
        {
            return;
        }

        code.Open("protected override object ReadCollection(ref MessageReader reader, string name, object owner)");
        foreach (var i in collections)
        {
            var codec = Restorer.Reader(i);
            var read = Restorer.TakesItems(i)
                ? $"{codec}.Create({codec}.ReadItems(ref reader), owner is {_name} value ? {Restorer.Get(_members[i])} : default)"
                : $"{codec}.Read(ref reader)";
            code.Line($"if (name == {Names.Literal(_members[i].Name)}) {{ return {read}; }}");
        }

        code.Line("return null;");
        code.Close();
    }

    private void WriteShape(TypeTable types)
    {
        code.Line($"public override {_name} Create(object[] members) => {Restorer.Construct(types, i => $"({Restorer.ReadType(i)})members[{i}]")};");
        code.Open($"public override object GetMember({_name} value, int index)");
        foreach (var i in Indexes.Where(i => _members[i].Getter is not null))
        {
            code.Line($"if (index == {i}) return {GetForWriting(_members[i])};");
        }

        code.Line("return null;");
        code.Close();
        code.Open($"public override void SetMember(ref {_name} value, int index, object member)");
        foreach (var i in Indexes.Where(Restorer.IsAssigned))
        {
            var member = $"({Restorer.ReadType(i)})member";
            code.Line($"if (index == {i}) {Restorer.Assign(i, Restorer.TakesItems(i) ? $"{Restorer.Reader(i)}.ItemsOf({member})" : member)}");
        }

        code.Close();
        code.Open($"public override void Describe(ObjectShape<{_name}> shape)");
        foreach (var i in Indexes)
        {
            var attributes = string.Concat(Attributes(i).Select(static a => ", new global::" + a));
            code.Line($"shape.Add<{codecs.TypeOf(_members[i].Type)}, {Restorer.ReadType(i)}>("
                + $"{codecs.CodecOf(_members[i].Type)}, {codecs.CodecOf(_members[i].ReadType)}, {ObjectRestorer.Default(_members[i].Parameter)}{attributes});");
        }

        code.Close();
    }

    private void WriteHash()
    {
        var parts = _members.Where(m => m.Getter is not null && (m.Symbol is not IPropertySymbol p || Storage.IsAutomatic(p.GetMethod) || FrameworkTypes.Contains(type.Symbol)))
            .Select(m => $"{codecs.CodecOf(m.Type)}.Hash({Restorer.Get(m)})")
            .ToList();
        if (parts.Count == _members.Count)
        {
            var hash = parts.Aggregate("0", static (all, next) => $"Combine({all}, {next})");
            code.Line($"public override int Hash({_name} value) => {(type.Symbol.IsValueType ? "" : "value is null ? 0 : ")}{hash};");
        }
    }

    /// <summary>Whether two values are equal exactly if their fields are, so that the fields can be hashed.</summary>
    private bool HasGeneratedEquals() => type.IsTuple
        || ((type.Symbol.IsValueType || type.Symbol.IsRecord) && Storage.Hierarchy(type.Symbol).Where(static t => t.SpecialType == SpecialType.None)
            .SelectMany(static t => t.GetMembers()).Where(static m => m.Name.EndsWith("Equals", StringComparison.Ordinal)).All(MessageAttributes.IsCompilerGenerated));

    private static bool IsDirect(MessageType member) => member is { Kind: MessageKind.Scalar, Name: "string" or "int" or "long" or "double" or "bool" };

    private static string Comparer(AttributeData attribute)
    {
        var source = (ITypeSymbol)attribute.Argument(0)!;
        var name = source.ToDisplayString(Symbols.Runtime);
        return "(object)" + (attribute.Argument(1) is not string member ? $"new {name}()"
            : Storage.Hierarchy(source).SelectMany(t => t.GetMembers(member)).Any(static m => m.IsStatic) ? $"{name}.{member}"
            : $"new {name}().{member}");
    }

    private IEnumerable<string> Attributes(int index)
    {
        var member = _members[index];
        if (member.Type is { Kind: MessageKind.Converted, Converter: { } converter }
            && (Converters.Named(member.Symbol, member.Type.Symbol) ?? Converters.Named(member.Parameter, member.Type.Symbol)) is not null)
        {
            yield return $"Nerdbank.MessagePack.MessagePackConverterAttribute(typeof({converter.ToDisplayString(Symbols.Runtime)}))";
        }

        if (Restorer.HasComparer(index))
        {
            var property = member.Comparer.Argument(1) is string name ? ", " + Names.Literal(name) : "";
            yield return $"Nerdbank.MessagePack.UseComparerAttribute(typeof({((ITypeSymbol)member.Comparer.Argument(0)!).ToDisplayString(Symbols.Runtime)}){property})";
        }

        if (MessageAttributes.Find(member.Symbol, "PolyType", "PropertyShape").Named("Name") is not null)
        {
            yield return $"PolyType.PropertyShapeAttribute {{ Name = {Names.Literal(member.Name)} }}";
        }

        if (MessageAttributes.Find(member.Symbol, "System.ComponentModel", "DefaultValue") is { ConstructorArguments: { Length: 1 } constants } attribute
            && attribute.Argument(0) is not (null or ITypeSymbol) and var constant)
        {
            yield return $"System.ComponentModel.DefaultValueAttribute((object)({constants[0].Type!.ToDisplayString(Symbols.Runtime)})({DefaultValue.Literal(constant)}))";
        }
    }

    private string Traits(MessageMember member)
    {
        var isNotNullable = !type.IsTuple && Symbols.IsNonNullable(Storage.TypeOf(member.Symbol.OriginalDefinition));
        string?[] traits =
        [
            member.IsRequired ? "Required" : null,
            member.RefusesNull && !type.AcceptsDefault ? "RefusesNull" : null,
            isNotNullable ? "NotNullable" : null,
            member.Parameter is not null || type.IsTuple ? "Parameter" : null,
            member.Getter is null ? "NotWritten" : null,
            Restorer.IsSetFirst(member) ? "SetFirst" : null,
            member.MayBeView ? "SetLast" : null,
            member.Correction is not null ? "Corrected" : null,
            type.IsProtobuf && member.Type.Symbol.IsReferenceType ? "NilIsMissing" : null,
            member is { Key: not null } and ({ Getter: null } or { ExceedsShape: true })
                && (isNotNullable || member.Type is { Symbol.IsValueType: true, Kind: not MessageKind.Nullable }) ? "NilIsMissing" : null,
        ];
        return string.Join(" | ", traits.OfType<string>().DefaultIfEmpty("None").Select(static t => $"MemberTraits.{t}"));
    }
}
