using RpcNet.Input;

namespace RpcNet.Cluster.Registry;

/// <summary>One condition of a <see cref="TagExpression"/>.</summary>
/// <param name="Key">The tag's name.</param>
/// <param name="IsNegated">Whether the condition holds for members that don't have the tag, or don't have one of the values.</param>
/// <param name="Values">The accepted values; empty for any.</param>
/// <param name="OtherReading">
/// What an unquoted text with a separator of another syntax can also mean. <c>role=worker&amp;gpu</c> is two conditions to the person who wrote
/// it, and <c>team=r&amp;d</c> is one.
/// </param>
internal sealed record TagCondition(string Key, bool IsNegated, string[] Values, TagCondition[]? OtherReading = null)
{
    /// <summary>Characters that end an unquoted word.</summary>
    public const string Reserved = " \t\r\n,()!=\"";

    /// <summary>Characters that join conditions in URLs and connection strings.</summary>
    public const string Joiners = "&;";

    /// <summary>Creates the condition that a tag exists, or doesn't. <c>role:worker</c> also stands for <c>role=worker</c>.</summary>
    public static TagCondition ForName(string key, bool isNegated) =>
        new(key, isNegated, [], key.Split(':', 2) is [{ Length: > 0 } name, { Length: > 0 } value] ? [new(name, IsNegated: false, [value])] : null);

    /// <summary>Creates the condition for an unquoted value.</summary>
    public static TagCondition ForWord(string key, bool isNegated, string word)
    {
        var parts = word.Split(Joiners.ToCharArray());
        var alternatives = parts[0].Split('|', StringSplitOptions.RemoveEmptyEntries);
        TagCondition[]? other = alternatives.Length == 0 || alternatives[0] == word ? null
            : [new(key, IsNegated: false, alternatives), .. parts.Skip(1).Where(static p => p.Length > 0).Select(static p => ForName(p, isNegated: false))];
        return new(key, isNegated, [word], other);
    }

    public bool Holds(IReadOnlyDictionary<string, string> tags)
    {
        var has = (tags.TryGetValue(Key, out var actual) && (Values.Length == 0 || Includes(actual))) || (OtherReading is not null && AllHold(OtherReading, tags));
        return has != IsNegated;
    }

    public static bool AllHold(TagCondition[] conditions, IReadOnlyDictionary<string, string> tags)
    {
        foreach (var condition in conditions)
        {
            if (!condition.Holds(tags))
            {
                return false;
            }
        }

        return true;
    }

    public override string ToString() => Values switch
    {
        [] => IsNegated ? $"!{Key}" : Key,
        [var value] => $"{Key}{(IsNegated ? "!=" : "=")}{(OtherReading is null ? Quote(value) : value)}",
        _ => $"{Key} {(IsNegated ? "notin" : "in")} ({string.Join(',', Values.Select(Quote))})",
    };

    private static string Quote(string value) =>
        value.Length > 0 && !value.AsSpan().ContainsAny(Reserved + Joiners + "|") && TypedText.GetClosingQuote(value[0]) is null
            && TypedText.Trim(value).Length == value.Length
            ? value
            : $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private bool Includes(string actual) =>
        Accepts(actual) || (actual.Contains(',', StringComparison.Ordinal) && Array.Exists(actual.Split(','), Accepts));

    private bool Accepts(string actual)
    {
        foreach (var value in Values)
        {
            if (TagText.AreEqual(value, actual))
            {
                return true;
            }
        }

        return false;
    }
}
