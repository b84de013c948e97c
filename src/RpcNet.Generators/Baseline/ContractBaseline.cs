namespace RpcNet.Generators.Baseline;

/// <summary>The services, methods and messages that deployed peers rely on.</summary>
internal sealed class ContractBaseline
{
    /// <summary>Whether it comes from a file of version 1, which has only the C# names of the methods' types.</summary>
    public bool HasOnlyNames { get; init; }

    /// <summary>Whether it comes from a file without "revision", whose writer ignored [JsonDerivedType] on a class that isn't abstract.</summary>
    public bool LacksInlineTags { get; init; }

    /// <summary>Services and their methods, by their wire names.</summary>
    public SortedDictionary<string, SortedDictionary<string, BaselineMethod>> Services { get; } =
        new(StringComparer.Ordinal);

    /// <summary>All types but the scalars. A name only links a value to its type, and isn't compared.</summary>
    public SortedDictionary<string, BaselineType> Types { get; } = new(StringComparer.Ordinal);

    public BaselineType TypeOf(BaselineValue value) =>
        Types.TryGetValue(value.Type, out var type) ? type : new(WireKind.Scalar) { Format = BaselineType.ScalarFormat(value.Type) };
}

/// <summary>A method in the baseline.</summary>
internal sealed record BaselineMethod(
    string Kind, IReadOnlyList<BaselineValue> Arguments, BaselineValue? Input, BaselineValue? Result, IReadOnlyList<BaselineValue> Errors);
