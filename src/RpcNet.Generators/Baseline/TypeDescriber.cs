using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Baseline;

/// <summary>
/// Adds the model's types to a baseline. The model has one entry for all spellings of a type, so the names of tuple elements and the
/// nullable annotations come from the declaration that uses it.
/// </summary>
internal sealed class TypeDescriber(IDictionary<string, BaselineType> types, ContractOptions options)
{
    private static readonly SymbolDisplayFormat Spelling = Symbols.Full.WithGlobalNamespaceStyle(SymbolDisplayGlobalNamespaceStyle.Omitted);
    private static readonly SymbolDisplayFormat Unqualified = new(
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters, miscellaneousOptions: Symbols.Readable.MiscellaneousOptions);

    private readonly Queue<(string Name, MessageType Type, ITypeSymbol Declared)> _pending = new();

    /// <summary>Contracts with different options can share a type, which then needs an entry for each.</summary>
    private string NameSuffix => options switch
    {
        { AllowNullMembers: true, PreserveDateTime: true } => " with AllowNullMembers and PreserveDateTime",
        { AllowNullMembers: true } => " with AllowNullMembers",
        { PreserveDateTime: true } => " with PreserveDateTime",
        _ => "",
    };

    /// <summary>Describes a value. For a reference type, <paramref name="nulls"/> overrides the declaration.</summary>
    public BaselineValue Describe(MessageType type, ITypeSymbol declared, NullUse? nulls = null)
    {
        if (declared.ToDisplayString(Symbols.Readable) != type.Name)
        {
            declared = type.Symbol.WithNullableAnnotation(declared.NullableAnnotation);
        }

        var use = declared.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T ? NullUse.Sent
            : declared.IsValueType ? NullUse.Refused
            : nulls ?? (Symbols.IsNonNullable(declared) ? NullUse.Accepted : NullUse.Sent);
        (type, declared) = (type.Kind == MessageKind.Nullable ? type.Element! : type, Symbols.WithoutNullable(declared));
        if (type.Kind == MessageKind.Scalar && FrameworkTypes.IsScalar(type.Name) && !HasClockTime(type))
        {
            return new(type.Name) { Null = use };
        }

        var name = declared.WithNullableAnnotation(NullableAnnotation.NotAnnotated).ToDisplayString(Spelling).TrimEnd('?')
            + (type.Converter is { } converter ? " via " + converter.ToDisplayString(Symbols.Readable) : "") + NameSuffix;
        _pending.Enqueue((name, type, declared));
        return new(name) { Null = use };
    }

    /// <summary>Adds the types of the described values, and all within them.</summary>
    public void Finish(CancellationToken cancellationToken)
    {
        while (_pending.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (name, type, declared) = _pending.Dequeue();
            if (!types.ContainsKey(name))
            {
                types[name] = DescribeType(type, declared);
            }
        }
    }

    /// <summary>Whether PreserveDateTime changes a value's own bytes. An object or an opaque type may hold a time.</summary>
    private bool HasClockTime(MessageType type) => options.PreserveDateTime && type.Converter is null
        && (type.Symbol.SpecialType == SpecialType.System_DateTime || type.IsUntyped || type.Kind == MessageKind.Opaque);

    private BaselineType DescribeType(MessageType type, ITypeSymbol declared) => type switch
    {
        _ when HasClockTime(type) => new(WireKind.Opaque) { Format = $"{declared.ToDisplayString(Unqualified)} with clock time" },
        { Converter: { } converter } => new(WireKind.Converted)
        {
            Format = converter.ToDisplayString(Unqualified),
            Element = type.Element is { } surrogate ? Describe(surrogate, surrogate.Symbol, NullUse.Accepted) : null,
        },
        { Kind: MessageKind.Json } =>
            new(WireKind.Opaque) { Format = $"JSON of {declared.ToDisplayString(Unqualified)}{DescribeOptions(type)}" },
        { IsProtobuf: true } => new(WireKind.Object)
        {
            Format = "protobuf",
            Members = Sort(type.Members.Select(m =>
                DescribeMember(m, declared, isAttributed: false) with { WireName = $"field {ProtobufTypes.NumberOf(m.Symbol)}" })),
        },
        { Kind: MessageKind.Enum } => new(WireKind.Enum)
        {
            Format = type.Element!.Name,
            Members = Sort(declared.GetMembers().OfType<IFieldSymbol>().Where(static f => f.HasConstantValue)
                .Select(static f => new BaselineValue("") { Name = f.Name, Number = Convert.ToDecimal(f.ConstantValue, CultureInfo.InvariantCulture) })),
        },
        { Collection: { } form } => DescribeCollection(type, CollectionForm.Of(declared) ?? form),
        { Kind: MessageKind.Object or MessageKind.Attributed } => new(declared.IsAbstract ? WireKind.Abstract : HasKeys(type) ? WireKind.Keyed : WireKind.Object)
        {
            IsAttributed = type.Kind == MessageKind.Attributed,
            Members = Sort(type.IsTuple ? DescribeTuple(type, (INamedTypeSymbol)declared) : type.Members
                .Where(m => (m.Getter is not null || type.Kind == MessageKind.Attributed) && !ObjectParser.IsUnusedData(m.Symbol))
                .Select(m => DescribeMember(m, declared, type.Kind == MessageKind.Attributed))),
            Cases = Sort(type.Cases.Select(c => Label(Describe(c.Type, c.Type.Symbol, NullUse.Refused), c.Type.Symbol.Name, c.Name, c.Tag))),
            Format = type.HasInlineTags ? BaselineType.InlineTags : null,
            Fallback = type.Fallback is { } fallback ? Describe(fallback, fallback.Symbol, NullUse.Refused) : null,
        },
        _ => new(WireKind.Opaque) { Format = declared.ToDisplayString(Unqualified) },
    };

    private static string DescribeOptions(MessageType type) => string.Concat((JsonTypes.OptionsOf(type) is { } options
        ? options.NamedArguments.Select(static a => $", {a.Key} = {a.Value.ToCSharpString()}")
            .Concat(options.ConstructorArguments.Select(static a => ", " + a.ToCSharpString()))
        : []).OrderBy(static text => text, StringComparer.Ordinal));

    private BaselineType DescribeCollection(MessageType type, CollectionForm form)
    {
        var rank = (type.Symbol as IArrayTypeSymbol)?.Rank ?? 1;
        var kind = type.Key is not null ? WireKind.Dictionary
            : rank > 1 ? WireKind.Grid
            : form.Comparison != KeyComparison.None || type.Symbol.AllInterfaces.Any(static i => i.Name is "ISet" or "IReadOnlySet") ? WireKind.Set
            : type.Symbol.Name == "ConcurrentBag" ? WireKind.Bag
            : WireKind.List;
        return new(kind)
        {
            Format = rank > 1 ? FormattableString.Invariant($"{rank} dimensions") : null,
            Key = type.Key is null ? null : Describe(type.Key, form.Key!, NullUse.Refused),
            Element = Describe(type.Element!, form.Element),
        };
    }

    /// <summary>An element can't have a default value, so none is optional.</summary>
    private IEnumerable<BaselineValue> DescribeTuple(MessageType type, INamedTypeSymbol declared) => type.Members.Select((member, i) =>
    {
        var element = declared.IsTupleType ? declared.TupleElements[i] : null;
        var held = element?.Type ?? (i < 7 ? declared.TypeArguments[i] : member.Type.Symbol);
        return Describe(member.Type, held) with { Name = element?.Name ?? member.Name, Number = i };
    });

    private BaselineValue DescribeMember(MessageMember member, ITypeSymbol owner, bool isAttributed)
    {
        var symbol = Storage.Hierarchy(owner).SelectMany(t => t.GetMembers(member.Symbol.Name))
            .FirstOrDefault(m => SymbolEqualityComparer.Default.Equals(m.OriginalDefinition, member.Symbol.OriginalDefinition)) ?? member.Symbol;
        var refusesNull = member.RefusesNull && !options.AllowNullMembers;
        var value = Describe(member.Type, Storage.TypeOf(symbol), refusesNull ? NullUse.Refused : null);
        return Label(value, symbol.Name, member.Name, member.Key) with
        {
            IsOptional = isAttributed ? CanBeMissing(member, (INamedTypeSymbol)owner) : !member.IsRequired,
            SkipsNil = member is { Key: not null, ExceedsShape: true } && value.Null != NullUse.Sent,
        };
    }

    /// <summary>MessagePack-CSharp refuses no message. It passes zero or null for a missing member, whatever the parameter's default value.</summary>
    private static bool CanBeMissing(MessageMember member, INamedTypeSymbol owner) =>
        !Storage.IsRequired(member.Symbol) && owner.InstanceConstructors.Where(static c => c.DeclaredAccessibility == Accessibility.Public)
            .SelectMany(static c => c.Parameters).Where(p => p.Name.Equals(member.Symbol.Name, StringComparison.OrdinalIgnoreCase))
            .All(static p => p.HasExplicitDefaultValue ? IsZero(p) : p.NullableAnnotation == NullableAnnotation.Annotated);

    private static bool IsZero(IParameterSymbol parameter) => parameter.ExplicitDefaultValue is not { } value
        || (parameter.Type is { IsValueType: true, OriginalDefinition.SpecialType: not SpecialType.System_Nullable_T }
            && value.Equals(Activator.CreateInstance(value.GetType())));

    private static bool HasKeys(MessageType type) => type is { Kind: MessageKind.Attributed, Members.Count: 0 }
        ? MessageAttributes.Find(type.Symbol, "MessagePack", "MessagePackObject").Argument(0) is not true
        : type.Members.Any(static m => m.Key is not null);

    private static BaselineValue Label(BaselineValue value, string name, string wireName, int? number) =>
        value with { Name = name, WireName = number is null && wireName != name ? wireName : null, Number = number };

    private static List<BaselineValue> Sort(IEnumerable<BaselineValue> values) =>
        [.. values.OrderBy(static v => v.Number).ThenBy(static v => v.WireName ?? v.Name, StringComparer.Ordinal)];
}
