using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>How a value relates to its source.</summary>
internal enum Relation
{
    /// <summary>It's null or zero.</summary>
    Zero,

    /// <summary>It has no source.</summary>
    Independent,

    /// <summary>It's what the field held before a setter got the new value.</summary>
    Previous,

    /// <summary>It's the source, or a collection with the same items.</summary>
    Same,

    /// <summary>It's the source after steps that leave their own result alone, such as Trim.</summary>
    Normalized,

    /// <summary>It's a member or item of the source.</summary>
    Part,

    /// <summary>It says whether the source is null.</summary>
    NullTest,

    /// <summary>It says whether a setter's value equals the previous one.</summary>
    ChangeTest,
    Computed,
    This,

    /// <summary>It's a reference to the field or variable that Detail names.</summary>
    Address,
}

/// <summary>What's known about a value, whatever the inputs are.</summary>
/// <param name="Relation">How it relates to its source.</param>
/// <param name="Source">The input that it depends on, named by the field that holds the input at the sender.</param>
/// <param name="Detail">The steps that have normalized it, or the place that it refers to.</param>
internal sealed record Value(Relation Relation, string? Source = null, string Detail = "")
{
    /// <summary>The source of a value with several sources.</summary>
    public const string Several = "*";

    /// <summary>The step that replaces only null.</summary>
    public const string IfNull = "??";

    public static readonly Value Zero = new(Relation.Zero);
    public static readonly Value Independent = new(Relation.Independent);
    public static readonly Value Unknown = new(Relation.Computed, Several);
    public static readonly Value This = new(Relation.This, Several);

    /// <summary>Whether it stands for its source.</summary>
    public bool IsCarrier => Relation is Relation.Same or Relation.Normalized;

    /// <summary>Names a field. Symbols won't do, because they differ between compilations and between type arguments.</summary>
    public static string KeyOf(ISymbol field) =>
        $"{field.ContainingNamespace.Name}.{field.ContainingType.MetadataName}.{field.Name}";

    public static Value Of(string field) => new(Relation.Same, field);

    public static Value Compute(IEnumerable<Value> inputs)
    {
        var sources = inputs.Select(static v => v.Source).OfType<string>().Distinct().ToList();
        return sources.Count == 0 ? Independent : new(Relation.Computed, sources.Count == 1 ? sources[0] : Several);
    }

    /// <summary>The value after two paths have met. The conditions have chosen between the paths.</summary>
    public static Value Join(Value first, Value second, List<Value> conditions)
    {
        if (first == second)
        {
            return first;
        }

        var result = Compute([first, second, .. conditions]);
        var carrier = first.Relation > second.Relation ? first : second;
        var other = first.Relation > second.Relation ? second : first;
        if (!carrier.IsCarrier || result.Source == Several || conditions.Any(c => c.Source != carrier.Source))
        {
            return result;
        }

        var testsNull = conditions.Count > 0 && conditions.All(static c => c.Relation == Relation.NullTest);
        var skipsEqual = other.Relation == Relation.Previous && conditions.All(static c => c.Relation == Relation.ChangeTest);
        return skipsEqual || (testsNull && other == Zero) ? carrier
            : carrier.After(other.IsCarrier ? other.Detail : testsNull ? IfNull : other == Zero ? "orZero" : "or");
    }

    public Value After(string step)
    {
        var steps = $"{Detail} {step}".Split([' '], StringSplitOptions.RemoveEmptyEntries).Distinct();
        return new(Relation.Normalized, Source, string.Join(" ", steps.OrderBy(static s => s, StringComparer.Ordinal)));
    }

    public Value Compare(Value other) => (Relation, other.Relation) switch
    {
        (Relation.Same, Relation.Zero) => new(Relation.NullTest, Source),
        (Relation.NullTest or Relation.ChangeTest, Relation.Zero) => this,
        (Relation.Same, Relation.Previous) when Source == other.Source => new(Relation.ChangeTest, Source),
        _ => Relation < other.Relation ? other.Compare(this) : Compute([this, other]),
    };

    public Value Member() => IsCarrier || Relation is Relation.Part or Relation.Previous ? new(Relation.Part, Source) : Compute([this]);
}
