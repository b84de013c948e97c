using System.Collections.Frozen;

namespace RpcNet.Input;

/// <summary>Compares the names and values of tags. A member publishes them as they were written, so the comparison bridges the spellings.</summary>
internal static class TagText
{
    /// <summary>
    /// Creates a member's tags. Names are found in any case, as settings are, because environment variables are often in upper case. A member
    /// that has two names which differ only in case needs them spelled exactly.
    /// </summary>
    public static FrozenDictionary<string, string> Freeze(IEnumerable<KeyValuePair<string, string>> tags)
    {
        var all = tags.ToList();
        var hasTwins = all.Count > 1 && all.DistinctBy(static t => t.Key, StringComparer.OrdinalIgnoreCase).Count() < all.Count;
        return all.ToFrozenDictionary(hasTwins ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Returns the name under which a tag is stored; null if there's no such tag.</summary>
    public static string? FindName(IEnumerable<string> names, string name) =>
        names.Where(n => n.Equals(name, StringComparison.OrdinalIgnoreCase)).OrderBy(n => n != name).FirstOrDefault();

    /// <summary>Returns the value of a tag; null if there's no such tag.</summary>
    public static string? Find(IEnumerable<KeyValuePair<string, string>> tags, string name) =>
        tags.Where(t => t.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).OrderBy(t => t.Key != name).FirstOrDefault().Value;

    /// <summary>
    /// Whether two values are the same, apart from white space and quotes around them. Case counts, except in true and false, which
    /// the configuration turns into "True" and "False".
    /// </summary>
    public static bool AreEqual(ReadOnlySpan<char> left, ReadOnlySpan<char> right)
    {
        left = TypedText.Clean(left);
        right = TypedText.Clean(right);
        return left.Equals(right, bool.TryParse(left, out _) ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);
    }
}
