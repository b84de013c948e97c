using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Tells state from caches, constants and values that the receiver computes again. A field that doesn't travel is proven to be lost if
/// the sender's code can give it a value, and the receiver's code doesn't.
/// </summary>
/// <param name="types">Has the code.</param>
/// <param name="type">The type of the object.</param>
/// <param name="isReceived">Whether the receiver calls a constructor or method, or has the sender's value for a parameter.</param>
internal sealed class LossProof(TypeTable types, ITypeSymbol type, Func<ISymbol, bool> isReceived)
{
    private static readonly Value Sent = Value.Of("sent");
    private static readonly Value Argument = Value.Of("argument");
    private static readonly Value OtherField = Value.Of("other field");
    private static readonly string[] Adders = ["Add", "TryAdd", "Insert", "Enqueue", "Push", "UnionWith", "set_Item"];
    private static readonly Regex Questions = new("^(Is|Has|Can|Contains|Equals|Matches)(?![a-z])");

    /// <summary>The subscribers of an event are no part of a value.</summary>
    private readonly List<IMethodSymbol> _methods =
    [
        .. Storage.Hierarchy(type).Where(static t => !FrameworkTypes.Contains(t)).SelectMany(static t => t.GetMembers())
            .OfType<IMethodSymbol>()
            .Where(static m => m.MethodKind is not (MethodKind.Constructor or MethodKind.EventAdd or MethodKind.EventRemove)),
        .. ((INamedTypeSymbol)type).InstanceConstructors.Where(c => !c.Parameters.Any(p => IsSame(p.Type, type))),
    ];

    public static LossProof Of(TypeTable types, MessageType type) => new(types, type.Symbol, symbol => IsReceived(type, symbol));

    public bool IsLost(IFieldSymbol field)
    {
        // No code is needed to see that a struct arrives as its default value.
        if (type.IsValueType && !_methods.Exists(m => isReceived(m) && !m.Parameters.IsEmpty) && !HasOtherState(field))
        {
            return true;
        }

        var key = Value.KeyOf(field);
        var tracksDisposal = _methods.Exists(m => !m.IsStatic && m.Name.Contains("Dispose") && Sets(m, field));
        if (tracksDisposal || IsService(field.Type) || _methods.Exists(m => isReceived(m) && MayRestore(m, key)))
        {
            return false;
        }

        // A method may keep notes for itself, such as a buffer or a flag, in a field that it comes back to and that no other one uses.
        var users = _methods.FindAll(m => m.MethodKind != MethodKind.Constructor && CountUses(m, key) > 0);
        var keeper = users.Count == 1 && CountUses(users[0], key) > 1 ? users[0] : null;
        var entries = _methods.FindAll(m => !m.IsStatic && IsEntry(m) && !IsSame(m, keeper));
        return IsOpenToOthers(field)
            || entries.Exists(m => Follow(m, key).State[key] == Argument)
            || ((entries.Exists(m => Sets(m, field)) || _methods.Exists(m => m.IsStatic && Writes(m, key)))
                && !_methods.Exists(m => !m.IsStatic && Refills(m, key)));
    }

    /// <summary>Whether a method of the type may create an instance, as a factory does.</summary>
    public bool HasFactory() => _methods.Exists(m => m.MethodKind != MethodKind.StaticConstructor && (types.Bodies.Of(m) is { } code
        ? code.Exists(step => step.Op == Op.New && step.Symbol?.ContainingType.MetadataName == type.MetadataName)
        : m is { IsStatic: true, MethodKind: MethodKind.Ordinary } && IsSame(m.ReturnType, type)));

    private static bool IsSame(ISymbol? first, ISymbol? second) => SymbolEqualityComparer.Default.Equals(first, second);

    private static bool IsReceived(MessageType type, ISymbol symbol) => symbol switch
    {
        IParameterSymbol parameter when type.Kind == MessageKind.Attributed => type.Members.Exists(
            m => m.Key == parameter.Ordinal || m.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)),
        IParameterSymbol parameter => type.Collection is not null || type.Members.Exists(m => IsSame(m.Parameter, parameter)),
        IMethodSymbol { MethodKind: MethodKind.Constructor } constructor => type.Kind == MessageKind.Attributed
            ? constructor.Parameters.All(p => IsReceived(type, p))
            : IsSame(constructor, type.Constructor ?? type.Collection?.Entry),
        IMethodSymbol { MethodKind: MethodKind.PropertySet, AssociatedSymbol: IPropertySymbol { IsIndexer: false } property } =>
            type.Members.Exists(m => IsSame(Storage.Setter(m.Symbol as IPropertySymbol)?.AssociatedSymbol, property)),
        _ => symbol.Name.EndsWith("OnAfterDeserialize", StringComparison.Ordinal)
            || (type.Collection is not null && symbol.Name.Split('.').Last() is "Add" or "InsertItem" or "set_Item"),
    };

    /// <summary>Whether the type or its items can't be sent, like a logger, a delegate or a Lazy. Such a field may hold no data.</summary>
    private static bool IsService(ITypeSymbol held)
    {
        var element = Symbols.WithoutNullable(CollectionForm.Of(held)?.Element ?? held);
        if (element is not INamedTypeSymbol { TypeKind: not TypeKind.Enum } item || CollectionForm.Of(item) is not null)
        {
            return false;
        }

        if (FrameworkTypes.Contains(item))
        {
            var isScalar = FrameworkTypes.IsScalar(item.ToDisplayString(Symbols.Readable));
            return !(isScalar || FrameworkTypes.IsTransparent(item) || FrameworkTypes.IsTuple(item));
        }

        var hasMembersToSend = DerivedTypes.AreNamed(item) || (!item.IsAbstract && ShowsData(item));
        return item.IsReferenceType && !hasMembersToSend;
    }

    private static bool ShowsData(INamedTypeSymbol item) => Storage.Hierarchy(item).Where(static t => !FrameworkTypes.Contains(t))
        .SelectMany(static t => t.GetMembers())
        .Any(static m => m is IPropertySymbol or IFieldSymbol && m is { IsStatic: false, DeclaredAccessibility: Accessibility.Public });

    /// <summary>Other classes or serializers can write such a field without a method of its own class.</summary>
    private bool IsOpenToOthers(IFieldSymbol field) =>
        (!field.IsReadOnly && field.DeclaredAccessibility != Accessibility.Protected && IsUsable(field))
        || Storage.Declaration(field).GetAttributes()
            .Any(static a => a.AttributeClass?.Name is "JsonIncludeAttribute" or "JsonPropertyAttribute");

    /// <summary>What a package keeps to itself is usually its plumbing, such as the client that has made the object.</summary>
    private bool IsUsable(ISymbol member) => types.IsOfPackage(member.ContainingType)
        ? member.DeclaredAccessibility == Accessibility.Public
        : member.DeclaredAccessibility != Accessibility.Private || member is IMethodSymbol { ExplicitInterfaceImplementations.IsEmpty: false };

    private int CountUses(IMethodSymbol method, string key) =>
        types.Bodies.Of(method)?.Count(step => step.Symbol is IFieldSymbol field && Value.KeyOf(field) == key) ?? 0;

    private bool HasOtherState(IFieldSymbol field) => Storage.Fields(type).Any(f => !IsSame(f, field));

    private bool MayRestore(IMethodSymbol method, string key)
    {
        var trace = Follow(method, key);
        var value = trace.State[key];
        var isRestored = method.MethodKind == MethodKind.Constructor
            ? value.Source is not null && value.Source != Argument.Source
            : value != Value.Of(key) || trace.Mutated.Contains(key);
        return isRestored || trace.IsIncomplete;
    }

    /// <summary>Whether the application can call the method. EF Core passes its services to a private constructor.</summary>
    private bool IsEntry(IMethodSymbol method) => method.MethodKind == MethodKind.Constructor
        ? method.DeclaredAccessibility is not (Accessibility.Private or Accessibility.Protected)
            || _methods.Concat(type.GetTypeMembers().SelectMany(static t => t.GetMembers()).OfType<IMethodSymbol>())
                .Any(m => types.Bodies.Of(m)?.Exists(step => IsSame(step.Symbol?.OriginalDefinition, method.OriginalDefinition)) == true)
        : IsUsable(method) && method.MethodKind != MethodKind.PropertyGet;

    private bool Sets(IMethodSymbol method, IFieldSymbol field)
    {
        var key = Value.KeyOf(field);
        var trace = Follow(method, key);
        var value = trace.State[key];
        if (method.MethodKind == MethodKind.Constructor)
        {
            return value.Source is not null;
        }

        // A method that answers a question may remember the answer. One that reports its success keeps what it's given.
        var stored = Stored(trace, key);
        if (!IsCommand(method, trace))
        {
            var isQuestion = Questions.IsMatch(method.Name) || method.Parameters.Any(static p => p.RefKind == RefKind.Out);
            var reportsSuccess = ResultOf(method)?.SpecialType == SpecialType.System_Boolean && !isQuestion;
            return reportsSuccess && stored.Exists(v => IsOfArgument(v, trace) && (v.IsCarrier || v.Source == Value.Several));
        }

        // Without an argument, a command may build a cache from other fields, note their change, replace null, or clear the field.
        var takesArgument = stored.Exists(v => IsOfArgument(v, trace));
        var byFields = FollowFields(method, key);
        if (!takesArgument && (byFields.Mutated.Any(k => k != key) || Stored(byFields, key).Exists(v => v.Source == OtherField.Source)))
        {
            return false;
        }

        var isChanged = value == Value.Zero ? StartsNonZero(field) : !(value.IsCarrier && value.Source == key);
        return Added(trace, key).Any() || (takesArgument ? value == Value.Of(key) || isChanged : isChanged && CollectionForm.Of(field.Type) is null);
    }

    /// <summary>Whether a question changes the field while it stores something that it computes from other fields.</summary>
    private bool Refills(IMethodSymbol method, string key)
    {
        var (byArguments, byFields) = (Follow(method, key), FollowFields(method, key));
        var isQuestion = method.MethodKind != MethodKind.Constructor && !IsCommand(method, byArguments);
        return isQuestion && Stored(byArguments, key) is { Count: > 0 } stored && !stored.Exists(v => IsOfArgument(v, byArguments))
            && byFields.Stores.Select(static s => s.Value).Concat(Stored(byFields, key)).Any(static v => v.Source == OtherField.Source);
    }

    private static bool IsCommand(IMethodSymbol method, Trace trace) => ResultOf(method) is null || trace.Result == Value.This;

    private bool StartsNonZero(IFieldSymbol field) =>
        field.Type.IsValueType && IsSame(Symbols.WithoutNullable(field.Type), field.Type) && Value.KeyOf(field) is var key
        && _methods.Exists(m => m.MethodKind == MethodKind.Constructor && Follow(m, key).State[key].Relation == Relation.Independent);

    /// <summary>What the caller gets, at once or from a task; null if it's nothing.</summary>
    private static ITypeSymbol? ResultOf(IMethodSymbol method) => method.ReturnsVoid ? null
        : method.ReturnType is INamedTypeSymbol { Name: "Task" or "ValueTask" } task ? task.TypeArguments.FirstOrDefault()
        : method.ReturnType;

    /// <summary>A value from the argument and the field has several sources. So has one from code that can't be followed.</summary>
    private static bool IsOfArgument(Value value, Trace trace) =>
        value.Source == Argument.Source || (value.Source == Value.Several && !trace.IsIncomplete);

    private static List<Value> Stored(Trace trace, string key) =>
        [.. trace.Stores.Where(s => s.Field == key).Select(static s => s.Value), .. Added(trace, key)];

    /// <summary>The items that go into the field's collection. An item whose value is a constant stands for its key.</summary>
    private static IEnumerable<Value> Added(Trace trace, string key) => trace.Changes
        .Where(c => (c.Arguments[0].Source == key || c.Arguments[0].Detail == key)
            && Adders.Any(name => c.Name.StartsWith(name, StringComparison.Ordinal)))
        .Select(static c => c.Arguments.Last().Source is null ? Value.Compute(c.Arguments.Skip(1)) : c.Arguments.Last());

    /// <summary>A factory can write the field of the object that it creates.</summary>
    private bool Writes(IMethodSymbol factory, string key) =>
        !factory.Parameters.IsEmpty && types.Bodies.Of(factory) is { } code && code.Zip(code.Skip(1), (step, next) =>
            step.Symbol is IFieldSymbol field && Value.KeyOf(field) == key && next.Op == Op.Write).Contains(true);

    private Trace FollowFields(IMethodSymbol method, string key) =>
        new(types.Bodies, type, method, k => k == key ? Value.Of(key) : OtherField, [.. method.Parameters.Select(static _ => Value.Independent)]);

    private Trace Follow(IMethodSymbol method, string key)
    {
        var before = method.MethodKind == MethodKind.Constructor ? Value.Zero : Value.Of(key);
        var arguments = method.Parameters.Select(p => isReceived(method) && isReceived(p) ? Sent : Argument);
        return new(types.Bodies, type, method, k => k == key ? before : Value.Independent, [.. arguments]);
    }
}
