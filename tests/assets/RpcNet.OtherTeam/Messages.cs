using System.ComponentModel.DataAnnotations;
using System.Runtime.Serialization;
using Nerdbank.MessagePack;
using PolyType;

namespace OtherTeam;

/// <summary>Travels by its members here, and as JSON in the tests' own contracts.</summary>
public sealed record Price(int Amount);

/// <summary>Travels by its members here, and as a string in the tests' own contracts.</summary>
public sealed record Weight(int Grams);

/// <summary>Travels with MessagePack-CSharp here, and as JSON in the tests' own contracts.</summary>
[MessagePack.MessagePackObject]
public sealed record Size([property: MessagePack.Key(0)] int Width);

/// <summary>Has the same format everywhere.</summary>
public sealed record Address(string City);

public sealed record Order(Price Price, Address Address);

/// <summary>Nerdbank.MessagePack writes a type with callbacks, and caches its converters by type.</summary>
public sealed record Invoice(Price Total) : IMessagePackSerializationCallbacks
{
    public void OnBeforeSerialize()
    {
    }

    public void OnAfterSerialize()
    {
    }

    public void OnBeforeDeserialize()
    {
    }

    public void OnAfterDeserialize()
    {
    }
}

[DerivedTypeShape(typeof(Discount))]
public abstract record Offer;

public sealed record Discount(Price Price) : Offer;

/// <summary>Only JSON carries <see cref="Stars"/>, so only JSON needs a valid one.</summary>
public sealed class Review
{
    public string? Text { get; set; }

    [IgnoreDataMember, Range(1, 5)]
    public int Stars { get; set; }
}

public sealed class TooCheapException : Exception
{
    public Price? Least { get; init; }
}
