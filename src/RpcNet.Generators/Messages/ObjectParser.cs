using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the members and the constructor of a class, struct or tuple.</summary>
internal sealed class ObjectParser(TypeTable types, MessageType type)
{
    private readonly INamedTypeSymbol _symbol = (INamedTypeSymbol)type.Symbol;

    public void ParseTuple()
    {
        type.IsTuple = true;
        var path = "";
        for (var tuple = _symbol; tuple is not null; tuple = Rest(tuple), path += "Rest.")
        {
            for (var i = 0; i < (Rest(tuple) is null ? tuple.Arity : 7); i++)
            {
                var slot = new Slot(_symbol, i == 7 ? path + "Rest" : $"{path}Item{i + 1}", tuple.TypeArguments[i], IsField: true, IsDirect: true);
                type.Members.Add(new MessageMember(_symbol, $"Item{type.Members.Count + 1}", types.Get(slot.DeclaredType))
                {
                    Key = type.Members.Count,
                    Getter = slot,
                    IsStored = true,
                    IsRequired = _symbol.IsReferenceType,
                });
            }
        }
    }

    /// <summary>The tuple that holds the elements after the seventh.</summary>
    public static INamedTypeSymbol? Rest(INamedTypeSymbol tuple) =>
        tuple.Arity == 8 && tuple.TypeArguments[7] is INamedTypeSymbol rest && FrameworkTypes.IsTuple(rest) ? rest : null;

    public void Parse()
    {
        var candidates = Storage.Members(_symbol)
            .Where(m => (MemberParser.IsOpen(m, m) || IsUnusedData(m)) && m.CanBeReferencedByName && !MessageAttributes.IsLeftOut(m) && types.CanName(Storage.TypeOf(m)))
            .OrderBy(static m => MessageAttributes.Policy(m).Named("Order") as int? ?? 0)
            .ToList();
        var constructors = new Constructors(
            types.Compilation, _symbol, candidates.FindAll(static m => m is not IPropertySymbol p || MemberParser.IsOpen(Storage.Getter(p), p)));
        var chosen = constructors.Choose();
        Parse(candidates, constructors, chosen);

        // A type's shape runs the chosen constructor with its checks, and the codec must agree with the shape.
        if (chosen is not null && constructors.MakesOnlySomeStates(chosen, out var instead) && !types.HasShape(_symbol))
        {
            var (members, losses) = (type.Members.Count, type.Losses.Count);
            Parse(candidates, constructors, instead);
            if (type.Members.Count < members || type.Losses.Count > losses)
            {
                Parse(candidates, constructors, chosen);
            }
        }
    }

    private void Parse(List<ISymbol> candidates, Constructors constructors, IMethodSymbol? constructor)
    {
        type.Members.Clear();
        type.Losses.Clear();
        type.Constructor = constructor;
        var parameters = (type.Constructor?.Parameters ?? []).ToLookup(constructors.MemberOf, SymbolEqualityComparer.Default);
        var parser = new MemberParser(types, type);
        type.Members.AddRange(candidates.Select(m => parser.Parse(m, parameters[m].FirstOrDefault())).OfType<MessageMember>());

        RemoveViews();
        FindShownFields();
        SetRequirements();
        StateCheck.Object(type);
        CheckHiddenMembers();
        CheckNamesAndKeys();
        AcceptDefault();
        type.ExceedsShape |= type.Members.Any(static m => m.ExceedsShape || m.IsFilled || m.IsComputed)
            || (type.Constructor is { } chosen ? chosen.DeclaredAccessibility != Accessibility.Public && !Constructors.IsMarked(chosen) : _symbol.IsReferenceType || _symbol.InstanceConstructors.Length > 1);
    }

    /// <summary>Whether the member is the one in which Nerdbank.MessagePack keeps members that it doesn't know.</summary>
    public static bool IsUnusedData(ISymbol member) =>
        member is not ITypeSymbol && Symbols.Is(Storage.TypeOf(member), MessageAttributes.Nerdbank, "UnusedDataPacket");

    /// <summary>A field that two properties show travels once.</summary>
    private void RemoveViews()
    {
        var sent = new HashSet<ISymbol>(type.Members.Where(static m => !m.ExceedsShape).SelectMany(static m => m.Fields), SymbolEqualityComparer.Default);
        type.Members.RemoveAll(m => m is { ExceedsShape: true, Fields.Count: 1 } && !sent.Add(m.Fields[0]));
    }

    private void FindShownFields()
    {
        var proof = new StorageProof(types, type);
        foreach (var member in type.Members.Where(static m => m is { Getter: not null, IsComputed: false }))
        {
            member.Shown = member.Getter!.IsField ? member.Fields.FirstOrDefault() : proof.Shown(member.Symbol);
        }
    }

    /// <summary>In the default value, a nullable member is null even if the constructor doesn't take that.</summary>
    private void AcceptDefault()
    {
        type.AcceptsDefault = !FrameworkTypes.Contains(_symbol) && new StorageProof(types, type).AcceptsDefault();
        foreach (var member in type.Members.Where(m => type.AcceptsDefault && m.Type != m.ReadType && m.Type.Symbol.IsValueType))
        {
            var dropsNull = SymbolEqualityComparer.Default.Equals(Symbols.WithoutNullable(member.Type.Symbol), member.ReadType.Symbol);
            member.ReadType = dropsNull ? member.Type : member.ReadType;
            type.ExceedsShape |= dropsNull;
        }
    }

    /// <summary>Refuses what Nerdbank.MessagePack refuses. It checks for null only in types that can't be created empty.</summary>
    private void SetRequirements()
    {
        const string Analysis = "System.Diagnostics.CodeAnalysis";
        var setsRequired = MessageAttributes.Find(type.Constructor, Analysis, "SetsRequiredMembers") is not null;
        var members = type.Members.FindAll(static m => m.Parameter is not null || m is { ExceedsShape: false, IsFilled: false });
        foreach (var member in members)
        {
            member.IsRequired = MessageAttributes.Find(member.Parameter, "PolyType", "ParameterShape").Named("IsRequired") as bool?
                ?? MessageAttributes.Policy(member.Symbol).Named("IsRequired") as bool?
                ?? (member.Parameter is { } parameter ? !parameter.HasExplicitDefaultValue : Storage.IsRequired(member.Symbol) && !setsRequired);
        }

        if (members.Any(static m => m.IsRequired || m.Parameter is not null || m.Symbol is IPropertySymbol { SetMethod.IsInitOnly: true }))
        {
            foreach (var member in members)
            {
                // The declaration decides, because Page<string> and Page<string?> are one type at run time.
                var declared = member.Parameter?.OriginalDefinition.Type ?? Storage.TypeOf(member.Symbol.OriginalDefinition);
                ISymbol?[] marked = [member.Parameter, member.Symbol, Storage.Setter(member.Symbol as IPropertySymbol)?.Parameters.Last()];
                member.RefusesNull = Symbols.IsNonNullable(declared) && declared.TypeKind != TypeKind.TypeParameter
                    && Storage.TypeOf(member.Symbol.OriginalDefinition).NullableAnnotation != NullableAnnotation.Annotated
                    && member.Fields.All(f => f.Type.NullableAnnotation != NullableAnnotation.Annotated || member.Parameter is null)
                    && marked.All(static s => MessageAttributes.Find(s, Analysis, "AllowNull") is null);
            }
        }
    }

    private void CheckHiddenMembers()
    {
        foreach (var member in type.Members.Where(static m => MessageAttributes.Policy(m.Symbol) is null).ToList())
        {
            var attribute = HiddenBy(member.Fields.Prepend(member.Symbol));

            // The codec sends what the type's shape sends, and nothing else that may be a secret.
            if (attribute is not null && member.ExceedsShape)
            {
                type.Members.Remove(member);
                var explanation = $"[{attribute}] and no public setter, so it isn't sent";
                type.Losses.Add(new MessageLoss(Rules.HiddenMember, member.Symbol, explanation).Suspected());
                continue;
            }

            // Json.NET also reads the attributes of interfaces. XmlSerializer does send the flag of an optional element.
            attribute ??= HiddenBy(Declarations(member));
            var isXmlFlag = attribute == "XmlIgnore" && member.Symbol.Name.EndsWith("Specified", StringComparison.Ordinal);
            var cause = attribute is not null ? $"[{attribute}]"
                : IsNotOptedIn(member) ? "no [JsonProperty] in a type with MemberSerialization.OptIn"
                : null;
            if (cause is not null && attribute != "IgnoreMember" && member.Getter is not null && !isXmlFlag)
            {
                type.Losses.Add(new(Rules.HiddenMember, member.Symbol, $"{cause}, but is sent")
                {
                    Proof = _ => !IsPlumbing(member) && !Views.IsShownByOthers(types, type, member, IsHidden),
                });
            }
        }

        bool IsHidden(MessageMember member) => HiddenBy(Declarations(member)) is not null || IsNotOptedIn(member);

        static string? HiddenBy(IEnumerable<ISymbol> all) => all.Select(MessageAttributes.HiddenBy).FirstOrDefault(static a => a is not null);
    }

    private IEnumerable<ISymbol> Declarations(MessageMember member) =>
        member.Fields.Prepend(member.Symbol).Concat(_symbol.AllInterfaces.SelectMany(i => i.GetMembers(member.Symbol.Name)));

    /// <summary>Whether Json.NET leaves the member out because it has no attribute.</summary>
    private bool IsNotOptedIn(MessageMember member)
    {
        const string JsonNet = "Newtonsoft.Json";
        const int OptIn = 1;
        var policy = Storage.Hierarchy(_symbol).Select(static t => MessageAttributes.Find(t, JsonNet, "JsonObject")).FirstOrDefault(static a => a is not null);
        string[] marks = ["JsonProperty", "JsonRequired", "JsonExtensionData"];
        return (policy.Named("MemberSerialization") ?? policy.Argument(0)) is OptIn
            && !Declarations(member).Any(d => marks.Any(mark => MessageAttributes.Find(d, JsonNet, mark) is not null));
    }

    /// <summary>Whether a package hides the member because it can't be serialized, as with the HTTP response of an SDK's object.</summary>
    private bool IsPlumbing(MessageMember member) => types.IsOfPackage(member.Symbol.ContainingType)
        && MessageType.Reach([member.Type], static t => t.Parts).Exists(static t => t.Kind == MessageKind.Opaque || t.IsUntyped);

    private void CheckNamesAndKeys()
    {
        var hasKeys = type.Members.Any(static m => m.Key is not null);
        var taken = new HashSet<object>();
        foreach (var member in type.Members.Where(static m => !IsUnusedData(m.Symbol)).OrderBy(static m => m.ExceedsShape).ToList())
        {
            var problem = hasKeys && member.Key is null or < 0 ? "the other members have a [Key]. Give it one, or add [IgnoreDataMember] to leave it out"
                : !taken.Add(member.Key ?? (object)member.Name) ? "another member has the same name or key on the wire. Change one of them"
                : null;
            if (problem is not null)
            {
                type.Members.Remove(member);
                type.Losses.Add(MessageLoss.OfMember(member.Symbol, problem) with { IsSuspected = member.IsComputed });
            }
        }

        if (hasKeys)
        {
            type.Members.Sort(static (a, b) => Nullable.Compare(a.Key, b.Key));
        }
    }
}
