using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>A property or field through which generated code gets or sets a value.</summary>
/// <param name="Owner">The type that declares it.</param>
/// <param name="Name">Its name in metadata.</param>
/// <param name="DeclaredType">Its type, in terms of the owner's type parameters.</param>
/// <param name="IsField">False for a property.</param>
/// <param name="IsDirect">Whether C# allows the access, so that it needs no UnsafeAccessor.</param>
internal sealed record Slot(INamedTypeSymbol Owner, string Name, ITypeSymbol DeclaredType, bool IsField, bool IsDirect);

/// <summary>A property or field that travels.</summary>
internal sealed class MessageMember(ISymbol symbol, string name, MessageType type)
{
    public ISymbol Symbol => symbol;

    /// <summary>The name on the wire.</summary>
    public string Name => name;

    /// <summary>The number that travels instead of the name.</summary>
    public int? Key { get; set; }

    public MessageType Type { get; } = type;

    /// <summary>Differs from <see cref="Type"/> if the constructor takes another type with the same format.</summary>
    public MessageType ReadType { get; set; } = type;

    /// <summary>Whether a message without the member is refused.</summary>
    public bool IsRequired { get; set; }

    /// <summary>Whether a message with null in this member of a reference type is refused.</summary>
    public bool RefusesNull { get; set; }

    /// <summary>Null if the member is only received.</summary>
    public Slot? Getter { get; set; }

    /// <summary>Where the value goes after the constructor has run.</summary>
    public Slot? Setter { get; set; }

    /// <summary>The field that gets the value if the constructor or setter turns out to change it each time.</summary>
    public Slot? Correction { get; set; }

    /// <summary>The getter may throw while this field is empty, as that of a failed result does. Then the default value is sent.</summary>
    public Slot? Fallback { get; set; }

    /// <summary>Whether the constructor may derive it from other members. Then it stays if it's equal to what was sent.</summary>
    public bool MayBeView { get; set; }

    /// <summary>The [UseComparer] of a collection.</summary>
    public AttributeData? Comparer { get; set; }

    public IParameterSymbol? Parameter { get; set; }

    /// <summary>Whether the items go into the collection that the constructor made.</summary>
    public bool IsFilled { get; set; }

    /// <summary>Whether the getter only returns a field, so that calling it on a new object is safe.</summary>
    public bool IsStored { get; set; }

    /// <summary>Whether the setter has a body, which may change other members.</summary>
    public bool HasSetterBody { get; set; }

    /// <summary>Whether PolyType's shape leaves the member out, so that only a generated codec sends it.</summary>
    public bool ExceedsShape { get; set; }

    /// <summary>Whether it's a mutable collection with only a getter, and without a field that's known to hold it.</summary>
    public bool IsComputed { get; set; }

    /// <summary>The field whose value is proven to be sent.</summary>
    public IFieldSymbol? Shown { get; set; }

    /// <summary>The fields that hold the value.</summary>
    public List<IFieldSymbol> Fields { get; } = [];
}
