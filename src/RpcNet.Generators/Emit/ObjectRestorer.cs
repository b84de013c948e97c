using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the code that gives a new object the sender's state, whatever its constructor and accessors do.</summary>
internal sealed class ObjectRestorer(CodecWriter codecs, AccessorWriter accessors, MessageType type, List<MessageMember> members)
{
    private readonly string _name = codecs.TypeOf(type);

    public string Get(MessageMember member)
    {
        // A dynamic argument would bind the whole call at run time, which a ref struct doesn't allow.
        if (member.Type.Symbol is { SpecialType: SpecialType.System_Object } or { TypeKind: TypeKind.Dynamic })
        {
            return $"((object){GetAsDeclared(member)})";
        }

        return GetAsDeclared(member);
    }

    private string GetAsDeclared(MessageMember member) =>
        member is { Fallback: null, IsComputed: false } ? accessors.Get(member.Getter!) : $"Get{members.IndexOf(member)}(value)";

    /// <summary>A getter may throw where no state is lost by that.</summary>
    public void WriteGetters(CodeWriter code)
    {
        foreach (var member in members.Where(static m => m.Fallback is not null || m.IsComputed))
        {
            var filter = member.Fallback is null ? "" : $"when (IsDefault({accessors.Get(member.Fallback)})) ";
            code.Line($"private static {codecs.TypeOf(member.Type)} Get{members.IndexOf(member)}({_name} value) {{ try {{ return {accessors.Get(member.Getter!)}; }} "
                + $"catch (global::System.Exception) {filter}{{ return default; }} }}");
        }
    }

    /// <summary>Public setters run in their order, and again where another one has interfered. Private state and views come last.</summary>
    public void WriteAssignments(CodeWriter code)
    {
        var assigned = Enumerable.Range(0, members.Count).Where(IsAssigned).ToList();
        var first = assigned.FindAll(i => IsSetFirst(members[i]));
        foreach (var i in first)
        {
            code.Line($"if (members.Has({i})) {(TakesItems(i) ? Assign(i, $"m{i}") : accessors.Set(members[i].Setter!, $"m{i}") + ";")}");
        }

        foreach (var i in first.Where(i => !TakesItems(i) && members[i] is { Getter: not null } and ({ IsStored: true } or { Correction: not null }))
            .OrderByDescending(i => members[i].HasSetterBody))
        {
            code.Line($"if (members.Has({i}) && !Same<{ReadType(i)}>({Get(members[i])}, m{i})) {Assign(i, $"m{i}")}");
        }

        foreach (var i in assigned.Except(first).OrderBy(i => members[i] switch { { HasSetterBody: true } => 0, { IsFilled: true } => 1, { MayBeView: false } => 2, _ => 3 }))
        {
            code.Line($"if (members.Has({i})) {Assign(i, $"m{i}")}");
        }
    }

    public bool IsSetFirst(MessageMember member) =>
        member is { ExceedsShape: false, IsFilled: false, Parameter: null, Setter: not ({ IsField: true, IsDirect: false } or null) } && members.Any(static m => m.HasSetterBody);

    public string Construct(TypeTable types, Func<int, string> member)
    {
        if (type.IsTuple)
        {
            return Tuple((INamedTypeSymbol)type.Symbol, 0);
        }

        if (type.Constructor is not { } constructor)
        {
            return type.Symbol.IsValueType ? $"default({_name})" : $"({_name})global::System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(typeof({_name}))";
        }

        // The casts choose the overload.
        var arguments = constructor.Parameters.Select(p => $"({p.Type.ToDisplayString(Symbols.Runtime)})("
            + (members.FindIndex(m => SymbolEqualityComparer.Default.Equals(m.Parameter, p)) is >= 0 and var i ? Argument(i) : Default(p)) + ")");
        var isDirect = types.CanUse(constructor) && constructor.Parameters.All(static p => p.RefKind == RefKind.None)
            && !Storage.Members(constructor.ContainingType).Any(Storage.IsRequired);
        var ifDefault =
            type.AcceptsDefault ? $"{string.Join(" && ", members.Select((_, i) => IsDefault(i)))} ? default : " : "";
        return $"{ifDefault}{(isDirect ? "new " + _name : accessors.Constructor(constructor))}({string.Join(", ", arguments)})";

        // An older peer sends a default DateTime as UTC, which must not get the default struct refused for its nulls.
        string IsDefault(int index) =>
            members[index].Type.Symbol.SpecialType == SpecialType.System_DateTime && members.Any(static m => m.RefusesNull)
                ? $"({member(index)}).Ticks == 0"
                : $"IsDefault({member(index)})";

        string Argument(int index) => type.AcceptsDefault && members[index].RefusesNull
            ? $"CheckNull({member(index)}, {Names.Literal(members[index].Name)})"
            : member(index);

        string Tuple(INamedTypeSymbol tuple, int first) => $"new {tuple.ToDisplayString(Symbols.Runtime)}("
            + string.Join(", ", tuple.TypeArguments.Select((_, i) => i == 7 && ObjectParser.Rest(tuple) is { } rest ? Tuple(rest, first + i) : member(first + i))) + ")";
    }

    public string Assign(int index, string value)
    {
        var member = members[index];
        if (member.MayBeView)
        {
            var received = TakesItems(index) ? $"{Reader(index)}.Create({value}, {Get(member)})" : value;
            return $"{{ var received = {received}; if (!SameOnTheWire({Reader(index)}, {Get(member)}, received)) {accessors.Set(member.Setter!, "received")}; }}";
        }

        if (!TakesItems(index))
        {
            return member.Correction is null ? accessors.Set(member.Setter!, value) + ";" : AssignAndCorrect(index, value);
        }

        var arguments = $"({value}, {Get(member)})";
        var replace = member.Setter is null ? null : accessors.Set(member.Setter, $"{Reader(index)}.Create{arguments}") + ";";
        return !member.IsFilled ? replace! : replace is null ? $"{Reader(index)}.Fill{arguments};" : $"{{ if (!{Reader(index)}.Fill{arguments}) {replace} }}";
    }

    public bool IsAssigned(int index) => members[index] is { Setter: not null } or { Correction: not null } or { IsFilled: true };

    /// <summary>Whether the collection is made after the object, because the initial value or its comparer is needed.</summary>
    public bool TakesItems(int index) => members[index] is { IsFilled: true }
        or { Parameter: null, Setter: not null, Getter: not null, IsStored: true, Type: { Collection.Comparison: not KeyComparison.None } or { Collection.IsMutable: true, Symbol.Name: "ICollection" } };

    public bool HasComparer(int index) => members[index] is { Comparer: not null, ReadType.Collection.Comparison: not KeyComparison.None };

    public string Reader(int index) => HasComparer(index) ? $"Member{index}" : codecs.CodecOf(members[index].ReadType);

    public string ReadType(int index) => codecs.TypeOf(members[index].ReadType);

    public static string Default(IParameterSymbol? parameter) => (parameter is null ? null : DefaultValue.Of(parameter)) ?? "default";

    /// <summary>Code that normalizes, such as Trim, leaves its own result alone and is respected. Code that changes it again is bypassed.</summary>
    private string AssignAndCorrect(int index, string value)
    {
        var member = members[index];
        var current = Get(member);
        var stored = Symbols.WithoutNullable(member.Fields.FirstOrDefault()?.Type ?? member.Type.Symbol).ToDisplayString(Symbols.Runtime);
        var correct = $"if ((object){value} is {stored} sent) {accessors.Set(member.Correction!, "sent")};";
        var same = $"Same<{ReadType(index)}>";
        if (member.Setter is not { } setter)
        {
            return $"{{ if (!{same}({current}, {value}) && ConstructorChanges(value, {index})) {correct} }}";
        }

        // A private setter guards the object's own changes, such as the order of its states. It's needed only if the field won't do.
        return member.ExceedsShape
            ? $"{{ {correct} if (!{same}({current}, {value})) {accessors.Set(setter, value)}; }}"
            : $"{{ {accessors.Set(setter, value)}; var once = {current}; if (!{same}(once, {value})) {{ {accessors.Set(setter, "once")}; if (!{same}(once, {current})) {correct} }} }}";
    }
}
