using System.Globalization;

namespace RpcNet.Generators.Baseline;

/// <summary>What a peer does with null in one place.</summary>
internal enum NullUse
{
    Refused,

    /// <summary>The place is declared without "?", but the receiver doesn't check.</summary>
    Accepted,

    Sent,
}

/// <summary>A parameter, result, member, element, derived type, error or constant of an enum.</summary>
/// <param name="Type">A scalar, or a key of <see cref="ContractBaseline.Types"/>. Empty for a constant.</param>
internal sealed record BaselineValue(string Type)
{
    /// <summary>The name in C#. If it doesn't travel, it still shows that the value has moved.</summary>
    public string Name { get; init; } = "";

    /// <summary>The name that travels, if it's another one.</summary>
    public string? WireName { get; init; }

    /// <summary>The key, tag or constant that travels instead of a name.</summary>
    public decimal? Number { get; init; }

    public NullUse Null { get; init; }

    public bool IsOptional { get; init; }

    /// <summary>Whether the receiver takes the nil of an unused key for a missing member.</summary>
    public bool SkipsNil { get; init; }

    /// <summary>Whether the parameter has [RpcResume].</summary>
    public bool Resumes { get; init; }

    /// <summary>How the receiver tells it from its siblings: a number, or a name in quotes.</summary>
    public string Identity => Number?.ToString(CultureInfo.InvariantCulture) ?? $"'{WireName ?? Name}'";

    public string AnnotatedType => Null == NullUse.Sent ? Type + "?" : Type;
}
