using System.Diagnostics.CodeAnalysis;
using RpcNet.Cluster.Registry;

namespace RpcNet.Cluster;

/// <summary>A parsed condition on tags. Immutable. Two expressions are equal if they have the same conditions in the same order.</summary>
/// <remarks>
/// <para>All conditions, separated by commas, must hold. A member's tags are found by their names in any case. In values, case counts, except in
/// true and false:</para>
/// <list type="bullet">
/// <item><c>role=worker</c> (or <c>==</c>): the tag has that value.</item>
/// <item><c>zone!=a</c>: the tag is missing or has another value.</item>
/// <item><c>zone in (a, b)</c>: the tag has one of these values. <c>zone notin (a, b)</c>: it's missing or has another value.</item>
/// <item><c>gpu</c>: the tag exists, with any value. <c>!draining</c>: it doesn't exist.</item>
/// </list>
/// <para>
/// A tag can have several values, separated by commas. <c>model=small</c> holds if one of them is "small".
/// </para>
/// <para>
/// Put a value in quotes if it contains a space, a comma, a parenthesis, a quote, or one of ! = &amp; ; |. In double quotes, escape \ and " with
/// a backslash. An empty expression matches every worker.
/// </para>
/// </remarks>
public sealed partial class TagExpression : IEquatable<TagExpression>, IParsable<TagExpression>
{
    private readonly TagCondition[] _conditions;
    private readonly string _text;

    private TagExpression(TagCondition[] conditions)
    {
        _conditions = conditions;
        _text = string.Join(',', conditions.Select(static c => c.ToString()));
    }

    /// <summary>The expression that matches every worker.</summary>
    public static TagExpression Any { get; } = new([]);

    /// <summary>Whether the expression matches every worker.</summary>
    public bool IsAny => _conditions.Length == 0;

    /// <summary>The number of conditions.</summary>
    internal int Count => _conditions.Length;

    /// <summary>Parses an expression.</summary>
    /// <exception cref="FormatException">The expression is malformed. The message says where, and what was expected.</exception>
    public static TagExpression Parse(string? expression)
    {
        var parser = new Parser(expression ?? "");
        return parser.Parse(out var result) ?? throw parser.Error(result);
    }

    /// <inheritdoc/>
    static TagExpression IParsable<TagExpression>.Parse(string s, IFormatProvider? provider) => Parse(s);

    /// <summary>Parses an expression. Returns false and the error if it's malformed.</summary>
    public static bool TryParse(
        string? expression, [NotNullWhen(true)] out TagExpression? result, [NotNullWhen(false)] out string? complaint)
    {
        var parser = new Parser(expression ?? "");
        result = parser.Parse(out var error);
        complaint = result is null ? parser.Error(error).Message : null;
        return result is not null;
    }

    /// <inheritdoc/>
    static bool IParsable<TagExpression>.TryParse(
        string? s, IFormatProvider? provider, [MaybeNullWhen(false)] out TagExpression result) => TryParse(s, out result, out _);

    /// <summary>Whether both have the same conditions in the same order.</summary>
    public static bool operator ==(TagExpression? left, TagExpression? right) => Equals(left, right);

    /// <summary>Whether they differ.</summary>
    public static bool operator !=(TagExpression? left, TagExpression? right) => !Equals(left, right);

    /// <summary>Whether all conditions hold for these tags.</summary>
    public bool Matches(IReadOnlyDictionary<string, string> tags)
    {
        ArgumentNullException.ThrowIfNull(tags);
        return TagCondition.AllHold(_conditions, tags);
    }

    /// <inheritdoc/>
    public bool Equals(TagExpression? other) => other is not null && string.Equals(_text, other._text, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as TagExpression);

    /// <inheritdoc/>
    public override int GetHashCode() => _text.GetHashCode(StringComparison.Ordinal);

    /// <summary>The expression in its shortest form. Parsing it returns an equal expression.</summary>
    public override string ToString() => _text;
}
