using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Keeps the rule that each getter, setter and constructor that a value passes is proven to keep it, or is reported. The parsers choose
/// that code by names and forms, which can mislead.
/// </summary>
internal sealed class StorageProof(TypeTable types, MessageType type)
{
    private Trace Construction =>
        field ??= Follow(type.Constructor!, static _ => Value.Zero, [.. type.Constructor!.Parameters.Select(Argument)]);

    /// <summary>The field whose value a getter is proven to return.</summary>
    public IFieldSymbol? Shown(ISymbol member)
    {
        if (member is not IPropertySymbol property || Storage.Getter(property) is not { } getter)
        {
            return member as IFieldSymbol;
        }

        if (Storage.IsAutomatic(getter) && Storage.BackingField(getter.AssociatedSymbol!) is { } backing)
        {
            return backing;
        }

        // A lazy getter leaves in the field what it returns.
        var trace = Follow(getter, Value.Of);
        return trace is { IsIncomplete: false, Result: { IsCarrier: true, Source: { } key } result }
            && trace.State[key] == result && !IsMutated(trace, key) ? FieldOf(key) : null;
    }

    /// <summary>Whether a struct whose members all have their default values is known to be the default struct.</summary>
    /// <remarks>A member with an initializer rules that out, because an older sender may not have the member.</remarks>
    public bool AcceptsDefault() =>
        type.Symbol.IsValueType && type.Members.Any(static m => m.Parameter is not null)
        && Storage.Fields(type.Symbol).All(f => type.Members.Any(m => KeyOf(m) == Value.KeyOf(f)))
        && type.Members.All(m => KeyOf(m) is { } key && !m.IsFilled
            && (m.Parameter is not null || Construction.State[key].Relation != Relation.Independent));

    /// <summary>Whether a getter always throws, or changes something outside its object.</summary>
    public bool IsHarmful(ISymbol property) =>
        Follow(Storage.Getter((IPropertySymbol)property)!, Value.Of) is { Result: null } or { ChangesStatics: true };

    public IEnumerable<MessageLoss> Doubts() => OfMembers().Concat(OfOtherFields());

    private IEnumerable<MessageLoss> OfMembers() =>
        from member in type.Members
        where !FrameworkTypes.Contains(member.Symbol.ContainingType)
        let doubt = OfGetter(member) ?? OfConstructor(member) ?? OfSetter(member)
        where doubt is not null
        select new MessageLoss(Rules.Unproven, member.Symbol, $"{doubt}. Store the value as it is");

    /// <summary>A package leaves members out for its own serializer, which doesn't say that a call can do without them.</summary>
    private IEnumerable<MessageLoss> OfOtherFields() =>
        from field in Storage.Fields(type.Symbol)
        let declaration = Storage.Declaration(field)
        where !type.Symbol.IsAbstract && types.IsOfPackage(field.ContainingType) && CarrierOf(Value.KeyOf(field)) is null
        where !MessageAttributes.IsIgnored(declaration) && field.Type.TypeKind != TypeKind.Delegate && CanBeSet(field)
        select new MessageLoss(Rules.Unproven, declaration, "it can be set, but its package leaves it out");

    private bool CanBeSet(IFieldSymbol field)
    {
        var key = Value.KeyOf(field);
        var argument = Value.Of("argument");
        return field.DeclaredAccessibility == Accessibility.Public || Methods()
            .Where(m => m.MethodKind != MethodKind.PropertyGet && !m.Parameters.IsEmpty
                && !type.Members.Any(s => s.Symbol.Name == m.AssociatedSymbol?.Name))
            .Select(m => Follow(m, k => k == key ? Value.Of(k) : Value.Independent, [.. m.Parameters.Select(_ => argument)]))
            .Any(trace => IsMutated(trace, key) || (trace.State[key].Source ?? key) != key);
    }

    /// <summary>The methods and accessors that other code can call on an object.</summary>
    private IEnumerable<IMethodSymbol> Methods() =>
        Storage.Hierarchy(type.Symbol).Where(static t => !FrameworkTypes.Contains(t)).SelectMany(static t => t.GetMembers())
            .OfType<IMethodSymbol>()
            .Where(static m => m is { IsStatic: false, MethodKind: not MethodKind.Constructor })
            .Where(static m => m.DeclaredAccessibility != Accessibility.Private || !m.ExplicitInterfaceImplementations.IsEmpty);

    private static string? KeyOf(MessageMember member) => member.Shown is { } field ? Value.KeyOf(field) : null;

    private Trace Follow(IMethodSymbol method, Func<string, Value> fields, params Value[] arguments) =>
        new(types.Bodies, type.Symbol, method, fields, arguments);

    private Value Argument(IParameterSymbol parameter) =>
        type.Members.Find(m => SymbolEqualityComparer.Default.Equals(m.Parameter, parameter)) is { } member
            ? Value.Of(KeyOf(member) ?? member.Name)
            : Value.Independent;

    private IFieldSymbol? FieldOf(string key) => Storage.Fields(type.Symbol).FirstOrDefault(f => Value.KeyOf(f) == key);

    private MessageMember? CarrierOf(string key) =>
        type.Members.Where(m => KeyOf(m) == key).OrderBy(static m => m.HasSetterBody).FirstOrDefault();

    private bool IsMutated(Trace trace, string key) =>
        trace.Mutated.Contains(key)
            && FieldOf(key)?.Type is not (null or { SpecialType: SpecialType.System_String } or { IsUnmanagedType: true });

    private string? OfGetter(MessageMember member)
    {
        var getter = Storage.Getter(member.Symbol as IPropertySymbol);
        if (member.Getter is not { IsField: false } || Storage.IsAutomatic(getter))
        {
            return null;
        }

        if (member.Fields.Count > 0 || member.Shown is not null)
        {
            var isCarried = member.Fields.All(f => CarrierOf(Value.KeyOf(f)) is not null);
            return isCarried ? null : "its getter may return something other than what's stored";
        }

        var trace = Follow(getter!, key => CarrierOf(key) is null && !member.IsComputed ? Value.Unknown : Value.Independent);
        var isView = !trace.IsIncomplete && (member.IsComputed || trace.Result is { Source: null });
        return isView ? null : "its getter may use state that doesn't travel";
    }

    private string? OfConstructor(MessageMember member)
    {
        if (member.Parameter is not { } parameter || member.Setter is not null)
        {
            return null;
        }

        if (Construction is { IsIncomplete: true } or { Result: null })
        {
            return "its constructor has code that RpcNet can't see or follow";
        }

        var dropsNull = member.Type.Symbol.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T
            && parameter.Type.OriginalDefinition.SpecialType != SpecialType.System_Nullable_T && !type.AcceptsDefault
            && (member.Shown is not { IsReadOnly: true } || parameter.ContainingType.InstanceConstructors.Length > 1);
        return dropsNull ? "its constructor doesn't take null"
            : KeyOf(member) is not { } key || Keeps(member, Construction, key) ? null
            : "its constructor may change the value";
    }

    private string? OfSetter(MessageMember member)
    {
        // The receiver writes the field of a private setter itself.
        if (member is { HasSetterBody: false } or { ExceedsShape: true, Correction: not null })
        {
            return null;
        }

        var own = KeyOf(member) ?? member.Name;
        var trace = FollowSetter(member);
        if (trace.IsIncomplete)
        {
            return "its setter has code that RpcNet can't see or follow";
        }

        var refusesInitial = trace.Guards.Contains(Value.Of(own).Compare(Value.Zero)) && !member.IsRequired && !IsNeverNull(member)
            && (type.Constructor is null || Construction.State[own] == Value.Zero);
        if (trace.Result is null || refusesInitial || trace.Guards.Any(
            g => g.Source is not null && g.Source != own && (g.Source == Value.Several || CarrierOf(g.Source) is not null)))
        {
            return "its setter may refuse a value that the sender has";
        }

        if (SideEffects(trace, own).FirstOrDefault(key => !IsHarmless(trace, key, own)) is { } other)
        {
            return $"its setter also changes '{(FieldOf(other) is { } field ? Storage.NameOf(field) : other)}', and the receiver calls every setter";
        }

        var keeps = member.Shown is null ? trace is { ChangesStatics: false, Changes.Count: 0 } : Keeps(member, trace, own);
        return keeps ? null : "its setter may change the value, or not store it";
    }

    private Trace FollowSetter(MessageMember member)
    {
        var own = KeyOf(member) ?? member.Name;
        var setter = Storage.Setter((IPropertySymbol)member.Symbol)!;
        return Follow(setter, key => key == own ? new Value(Relation.Previous, own) : Value.Of(key), Value.Of(own));
    }

    private IEnumerable<string> SideEffects(Trace trace, string own) =>
        trace.State.ChangedFields.Concat(trace.Mutated.Where(key => IsMutated(trace, key))).Where(key => key != own);

    /// <summary>
    /// A member that travels must be set again afterwards. Any other field must be a cache, which is cleared or computed.
    /// </summary>
    private bool IsHarmless(Trace trace, string key, string own) => !IsMutated(trace, key) && CarrierOf(key) switch
    {
        null => trace.State[key] == Value.Zero || trace.State[key].Source == own,
        { Setter: null } or { ExceedsShape: false, Type.Collection: not null } => false,
        { HasSetterBody: false } => true,
        var carrier => (carrier.IsStored || carrier.Correction is not null) && !SideEffects(FollowSetter(carrier), key).Any(),
    };

    private bool Keeps(MessageMember member, Trace trace, string key)
    {
        var stored = trace.State[key];
        return stored.IsCarrier && stored.Source == key && !IsMutated(trace, key)
            && (stored.Relation == Relation.Same || (stored.Detail == Value.IfNull && IsNeverNull(member))
                || IsAlwaysNormal(member, stored));
    }

    private static bool IsNeverNull(MessageMember member) => Symbols.IsNonNullable(Storage.TypeOf(member.Symbol))
        || member is { ReadType.Kind: MessageKind.Nullable, Type.Kind: not MessageKind.Nullable };

    /// <summary>Normalizing changes nothing if all code that writes the field has done the same at the sender.</summary>
    private bool IsAlwaysNormal(MessageMember member, Value normal)
    {
        var steps = normal.Detail.Split(' ');
        var keepsZero =
            (member.IsRequired && member.Parameter is null) || !steps.Any(static s => s is Value.IfNull or "or" or "Max" or "Clamp");
        var writers = Methods().Where(m => m.IsInitOnly || !member.Shown!.IsReadOnly);

        // Constructors for a database or for copying get their values from an object that has passed the others.
        var constructors = ((INamedTypeSymbol)type.Symbol).InstanceConstructors.Where(c => c.DeclaredAccessibility == Accessibility.Public
            ? !(type.AcceptsDefault && c.IsImplicitlyDeclared)
            : c.Parameters.Any(p => !SymbolEqualityComparer.Default.Equals(p.Type, type.Symbol)));
        return member.Shown is { IsReadOnly: true } or { DeclaredAccessibility: Accessibility.Private }
            && constructors.Select(c => After(c, Value.Zero)).All(v => IsNormal(v) || v.Relation == Relation.Independent)
            && writers.All(m => IsNormal(After(m, normal)))
            && !member.Shown.ContainingType.GetMembers().OfType<IMethodSymbol>()
                .Any(m => m.IsStatic && WritesDirectly(types.Bodies.Of(m) ?? []));

        bool WritesDirectly(List<Instruction> factory) => factory.Zip(factory.Skip(1), (step, next) => step.Symbol switch
        {
            IMethodSymbol method => method.Name == "set_" + member.Symbol.Name && Storage.IsAutomatic(method),
            var field => field?.Name == member.Shown!.Name && next.Op == Op.Write,
        }).Contains(true);

        Value After(IMethodSymbol method, Value before) =>
            Follow(
                method, key => key == normal.Source ? before : Value.Unknown, [.. method.Parameters.Select(_ => Value.Of(normal.Source!))])
                .State[normal.Source!];

        bool IsNormal(Value value) => value == Value.Zero ? keepsZero
            : value.Relation == Relation.Normalized && !steps.Except(value.Detail.Split(' ')).Any();
    }
}
