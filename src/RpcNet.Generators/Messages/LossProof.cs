using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;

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
    private static readonly string[] Adders = ["Add", "TryAdd", "Insert", "Append", "Enqueue", "Push", "set_Item"];

    private readonly List<IMethodSymbol> _methods =
    [
        .. Storage.Hierarchy(type).Where(static t => !FrameworkTypes.Contains(t)).SelectMany(static t => t.GetMembers())
            .OfType<IMethodSymbol>().Where(static m => m.MethodKind is not (MethodKind.Constructor or MethodKind.PropertyGet)),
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
        return !_methods.Exists(m => isReceived(m) && MayRestore(m, key))
            && (IsOpenToOthers(field) || _methods.Exists(m => m.IsStatic ? Writes(m, key) : Sets(m, key)));
    }

    private static bool IsSame(ISymbol? first, ISymbol? second) => SymbolEqualityComparer.Default.Equals(first, second);

    private static bool IsReceived(MessageType type, ISymbol symbol) => symbol switch
    {
        IParameterSymbol parameter when type.Kind == MessageKind.Attributed => type.Members.Exists(
            m => m.Key == parameter.Ordinal || m.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)),
        IParameterSymbol parameter => type.Collection is not null || type.Members.Exists(m => IsSame(m.Parameter, parameter)),
        IMethodSymbol { MethodKind: MethodKind.Constructor } constructor => type.Kind == MessageKind.Attributed
            ? constructor.Parameters.All(p => IsReceived(type, p))
            : IsSame(constructor, type.Constructor ?? type.Collection?.Entry),
        IMethodSymbol { AssociatedSymbol: IPropertySymbol { IsIndexer: false } property } =>
            type.Members.Exists(m => IsSame(Storage.Setter(m.Symbol as IPropertySymbol)?.AssociatedSymbol, property)),
        _ => symbol.Name.EndsWith("OnAfterDeserialize", StringComparison.Ordinal)
            || (type.Collection is not null && symbol.Name.Split('.').Last() is "Add" or "InsertItem" or "set_Item"),
    };

    /// <summary>Other classes or serializers can write such a field without a method of its own class.</summary>
    private bool IsOpenToOthers(IFieldSymbol field) =>
        (!field.IsReadOnly && field.DeclaredAccessibility != Accessibility.Protected && IsUsable(field))
        || Storage.Declaration(field).GetAttributes()
            .Any(static a => a.AttributeClass?.Name is "JsonIncludeAttribute" or "JsonPropertyAttribute");

    /// <summary>What a package keeps to itself is usually its plumbing, such as the client that has made the object.</summary>
    private bool IsUsable(ISymbol member) => types.IsOfPackage(member.ContainingType)
        ? member.DeclaredAccessibility == Accessibility.Public
        : member.DeclaredAccessibility != Accessibility.Private || member is IMethodSymbol { ExplicitInterfaceImplementations.IsEmpty: false };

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

    private bool Sets(IMethodSymbol method, string key)
    {
        if (method.MethodKind == MethodKind.Constructor)
        {
            return Follow(method, key).State[key].Source is not null;
        }

        if (!IsUsable(method) || method.Name.EndsWith("Dispose", StringComparison.Ordinal))
        {
            return false;
        }

        // A method that answers a question may fill a cache. So may one that only replaces null, or that clears the field.
        var trace = Follow(method, key);
        var value = trace.State[key];
        var isCommand = method.ReturnsVoid || IsSame(method.ReturnType, type);
        var isChanged = value != Value.Zero && !(value.IsCarrier && value.Source == key);
        var getsItems = trace.Changes.Exists(
            c => c.Arguments[0].Source == key && Adders.Any(name => c.Name.StartsWith(name, StringComparison.Ordinal)));
        return value == Argument || (isCommand && (isChanged || getsItems));
    }

    /// <summary>A factory can write the field of the object that it creates.</summary>
    private bool Writes(IMethodSymbol factory, string key) =>
        !factory.Parameters.IsEmpty && types.Bodies.Of(factory) is { } code && code.Zip(code.Skip(1), (step, next) =>
            step.Symbol is IFieldSymbol field && Value.KeyOf(field) == key && next.Op == Op.Write).Contains(true);

    private Trace Follow(IMethodSymbol method, string key)
    {
        var before = method.MethodKind == MethodKind.Constructor ? Value.Zero : Value.Of(key);
        var arguments = method.Parameters.Select(p => isReceived(method) && isReceived(p) ? Sent : Argument);
        return new(types.Bodies, type, method, k => k == key ? before : Value.Independent, [.. arguments]);
    }
}
