using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Keeps the rule that every field of a message travels, is left out by its author, or is reported.</summary>
internal static class StateCheck
{
    public static void Object(MessageType type)
    {
        var rest = Remaining(type).ToList();
        Report(type, rest, "no public member carries it. " + MessageLoss.Decide);
        var isVisible = CheckVisible(type);
        if (isVisible && rest.Count == 0)
        {
            // Other members carry all state, so a collection without a field is computed from them, or shared.
            foreach (var member in type.Members.Where(static m => m is { IsFilled: true, Setter: null }))
            {
                member.IsFilled = false;
            }

            var hasViews = type.Members.Any(static m => m.MayBeView);

            // Nothing else refers to the collection, so a new one does as well, and the first one may be shared.
            foreach (var member in type.Members.Where(m => !hasViews && m is { IsFilled: true, HasSetterBody: false, Type.Symbol.Name: "List" or "HashSet" or "Dictionary" }))
            {
                member.IsFilled = false;
                type.ExceedsShape = true;
            }
        }

        foreach (var callback in Storage.Hierarchy(type.Symbol).SelectMany(static t => t.GetMembers()).OfType<IMethodSymbol>()
            .Where(static m => MessageAttributes.Find(m, MessageAttributes.DataContracts, "OnDeserialized") is not null))
        {
            if (!type.Symbol.AllInterfaces.Any(static i => i.Name == "IMessagePackSerializationCallbacks"))
            {
                type.Losses.Add(MessageLoss.OfMember(type.Symbol, $"'{callback.Name}' isn't called. Call it from IMessagePackSerializationCallbacks.OnAfterDeserialize").Suspected());
            }
        }

        if (NamedInstances(type) is { Count: > 0 } named)
        {
            // A single one, such as Empty, is usually a convenience that nobody compares with. So are those of a class with a factory.
            var reason = $"the receiver gets a copy, which doesn't equal '{named[0].Name}', because the class has no Equals";
            type.Losses.Add(MessageLoss.OfType(type.Symbol, reason) with
            {
                IsSuspected = named.Count == 1,
                Proof = types => !LossProof.Of(types, type).HasFactory(),
            });
        }

        if (type is { Constructor: null, Symbol: INamedTypeSymbol { IsReferenceType: true } or INamedTypeSymbol { InstanceConstructors.Length: > 1 }, Losses.Count: 0 }
            && NeedsInitializers(type, rest))
        {
            type.Losses.Add(MessageLoss.OfMember(
                type.Symbol, "no constructor fits its members, so its initializers don't run. Add a constructor without parameters, which may be private").Suspected());
        }
    }

    public static void Collection(MessageType type)
    {
        var fields = Storage.Fields(type.Symbol).ToList();
        var item = CollectionForm.ItemOf(type.Symbol);
        var inherits = Storage.Hierarchy(type.Symbol).Any(static t => FrameworkTypes.Contains(t) && CollectionForm.ItemOf(t) is not null);
        var items = inherits ? null : fields.Find(f =>
            !f.Type.Name.EndsWith("Stack", StringComparison.Ordinal)
            && (SymbolEqualityComparer.Default.Equals(CollectionForm.ItemOf(f.Type), item) || SymbolEqualityComparer.Default.Equals(CollectionForm.Of(f.Type)?.Element, item)));
        Report(
            type,
            fields.Where(f => !SymbolEqualityComparer.Default.Equals(f, items)),
            "only the items of a collection travel. Send a class that holds the items and this member, or add [IgnoreDataMember] to leave it out");
        if (Storage.Members((INamedTypeSymbol)type.Symbol).OfType<IPropertySymbol>()
            .FirstOrDefault(static p => !FrameworkTypes.Contains(p.ContainingType) && Storage.IsStripped(p.ContainingType) && Storage.IsAutomatic(p.GetMethod)) is { } extra)
        {
            type.Losses.Add(MessageLoss.OfType(type.Symbol, $"only its items travel, without '{extra.Name}'").Suspected());
        }
    }

    public static void Attributed(MessageType type) => Report(
        type,
        Remaining(type).Where(static f => MessageAttributes.HiddenBy(Storage.Declaration(f)) != "IgnoreMember"),
        "MessagePack-CSharp can't set it. Give it a [Key] and a public setter or constructor parameter, or add [IgnoreMember] to leave it out");

    /// <summary>Finds the values of a class that works like an enum: its few instances are compared by reference.</summary>
    private static List<ISymbol> NamedInstances(MessageType type) =>
        type.Symbol is INamedTypeSymbol { IsReferenceType: true } symbol
        && symbol.InstanceConstructors.All(static c => c.DeclaredAccessibility != Accessibility.Public)
        && !Storage.Hierarchy(symbol).SelectMany(static t => t.GetMembers("Equals")).Any(static m => m.IsOverride)
            ? [.. symbol.GetMembers().Where(m => m is IFieldSymbol or IPropertySymbol && m is { IsStatic: true, DeclaredAccessibility: Accessibility.Public }
                && SymbolEqualityComparer.Default.Equals(Storage.TypeOf(m), symbol))]
            : [];

    private static IEnumerable<IFieldSymbol> Remaining(MessageType type)
    {
        var carried = new HashSet<ISymbol?>(type.Members.SelectMany(static m => m.Fields.Append(m.Shown)), SymbolEqualityComparer.Default);
        foreach (var member in type.Members.Where(static m => m.Getter is not null))
        {
            for (var p = (member.Symbol as IPropertySymbol)?.OverriddenProperty; p is not null; p = p.OverriddenProperty)
            {
                carried.Add(Storage.Exposed(p));
            }
        }

        return Storage.Fields(type.Symbol).Where(f => !carried.Contains(f));
    }

    private static void Report(MessageType type, IEnumerable<IFieldSymbol> fields, string explanation)
    {
        var lost = fields.Where(f => !IsEvent(f) && !IsLock(f) && !IsBookkeeping(type, f) && !IsLeftOut(type, f)).ToList();
        foreach (var field in lost.Where(static f => Storage.HasSource(f.ContainingType)))
        {
            // The field that keeps a primary constructor's parameter can't have attributes.
            var isParameter = field.Name.EndsWith(">P", StringComparison.Ordinal);
            var advice = isParameter ? "no public member carries it. Add a public property that returns it" : explanation;
            type.Losses.Add(MessageLoss.OfMember(Storage.Declaration(field), advice).IfState(type, [field]));
        }

        if (lost.FindAll(static f => !Storage.HasSource(f.ContainingType)) is { Count: > 0 } foreign)
        {
            type.Losses.Add(MessageLoss.OfType(type.Symbol,
                $"nothing carries its state in {string.Join(", ", foreign.Take(5).Select(static f => $"'{Storage.NameOf(f)}'"))}")
                .IfState(type, foreign));
        }
    }

    /// <summary>Reports a type whose fields the compiler can't see, unless it's plain data.</summary>
    private static bool CheckVisible(MessageType type)
    {
        foreach (var part in Storage.Hierarchy(type.Symbol))
        {
            var reason = FrameworkTypes.Contains(part) ? FrameworkTypes.IsTransparent(part) ? null : $"its base class '{part.Name}' may have private state"
                : part.IsReferenceType && Storage.IsStripped(part) && part.GetMembers().FirstOrDefault(MayUsePrivateState) is { } member
                    ? $"'{member.Name}' may use private state, which the reference assembly of {part.ContainingAssembly.Name} doesn't show"
                : null;
            if (reason is not null)
            {
                type.Losses.Add(MessageLoss.OfType(type.Symbol, reason).Suspected());
                return false;
            }
        }

        return true;

        bool MayUsePrivateState(ISymbol member) => !member.IsStatic && !member.IsAbstract && !MessageAttributes.IsCompilerGenerated(member) && member switch
        {
            IPropertySymbol => !MessageAttributes.IsLeftOut(member) && !type.Members.Any(m => m.Symbol.Name == member.Name && m is { Getter: not null, IsStored: true }),
            IMethodSymbol method => method is { MethodKind: MethodKind.Ordinary, IsOverride: false, Name: not ("Equals" or "Validate" or "CompareTo") },
            _ => false,
        };
    }

    private static bool IsLeftOut(MessageType type, IFieldSymbol field) =>
        Storage.Declaration(field) is var declaration
        && (MessageAttributes.IsLeftOut(declaration)
            || (declaration.DeclaredAccessibility != Accessibility.Public && (MessageAttributes.HiddenBy(declaration) ?? MessageAttributes.HiddenBy(field)) is not null)
            || Storage.Members((INamedTypeSymbol)type.Symbol).OfType<IPropertySymbol>().Any(p =>
                (MessageAttributes.IsLeftOut(p) || MessageAttributes.HiddenBy(p) == "IgnoreMember") && SymbolEqualityComparer.Default.Equals(Storage.Exposed(p), field)));

    private static bool IsEvent(IFieldSymbol field) => field.ContainingType.GetMembers(field.Name).Any(static m => m is IEventSymbol);

    /// <summary>A cached hash code, the counters of a collection, or what a protobuf parser has skipped.</summary>
    private static bool IsBookkeeping(MessageType type, IFieldSymbol field) =>
        Symbols.Is(field.Type, "Google.Protobuf", "UnknownFieldSet")
        || (field is { DeclaredAccessibility: Accessibility.Private, CanBeReferencedByName: true }
            && Symbols.WithoutNullable(field.Type).SpecialType == SpecialType.System_Int32
            && (field.Name.EndsWith("hashCode", StringComparison.OrdinalIgnoreCase) || (type.Collection is not null && Storage.Bare(field.Name) == "count")));

    /// <summary>Whether an object needs its initializers, which run only with a constructor.</summary>
    private static bool NeedsInitializers(MessageType type, List<IFieldSymbol> rest) =>
        rest.Any(static f => !IsEvent(f) && !Storage.IsPositional(Storage.Declaration(f)) && (f.IsReadOnly || !Storage.HasSource(f.ContainingType) || Bodies.Initializer(Storage.Declaration(f)) is not null))
        || Storage.Hierarchy(type.Symbol).SelectMany(static t => t.GetMembers()).Any(static m =>
            m is IEventSymbol { IsStatic: false } e && (Symbols.IsNonNullable(e.Type) || Bodies.Initializer(e) is not null))
        || type.Members.Any(static m => m.Comparer is null && CollectionForm.Of(m.Type.Symbol) is { } form && (form.Comparison != KeyComparison.None || m.Type.Symbol.Name == "ICollection")
            && Bodies.MayHaveComparer(m)
            && ((form.Key ?? form.Element).SpecialType == SpecialType.System_String || form.Comparison == KeyComparison.Sorted
                || Bodies.Initializer(m.Symbol) is not null));

    private static bool IsLock(IFieldSymbol field) => Symbols.Is(field.Type, "System.Threading", "Lock")
        || (field is { IsReadOnly: true, Type.SpecialType: SpecialType.System_Object } && Bodies.Initializer(field)?.ToString() is "new()" or "new object()");
}
