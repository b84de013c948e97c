using System.Text.RegularExpressions;

namespace RpcNet.Validation;

/// <summary>Finds secrets in the user's own settings and arguments.</summary>
internal static partial class InputSecrets
{
    public const string Hidden = Secrets.Hidden;

    /// <summary>Without one of its own two characters, it may be a part of ordinary Base64.</summary>
    [GeneratedRegex("(?<![A-Za-z0-9_-])(?=(?>[A-Za-z0-9]*)[_-])(?>[A-Za-z0-9_-]{43,})")]
    private static partial Regex Base64Url { get; }

    /// <summary>A password in a connection string, in a query, or in an address without a scheme. "': " ends the value that an error quotes.</summary>
    [GeneratedRegex("""(?<name>(?i:password|pwd|secret|token|accountkey|accesskey)=)(?:"[^"]{0,256}"|(?:(?!': )[^;&]){1,256}(?=;|': )|[^\s;&']+)"""
        + @"|(?<name>(?:^|')[\w.-]+:)[^\s/:?=']+(?=@)")]
    private static partial Regex OtherPassword { get; }

    [GeneratedRegex(@"(?<=(?i:\bwss?):/{1,2})[^\s/]+(?=@)|(?<=(?i:\b(?:wss?|https?)):[^?#'""\n]{1,2048}[?#])(?:(?!'(?:[:\s]|$))\S)+")]
    private static partial Regex UrlSecret { get; }

    /// <summary>Replaces the query and the user of a WebSocket's URL, also of a misspelled one.</summary>
    public static string HideInUrls(string text) => UrlSecret.Replace(text, Hidden);

    /// <summary>Says what kind of secret a text contains, such as "a token"; null if it has none.</summary>
    public static string? Describe(string text) =>
        Secrets.Pem.IsMatch(text) ? "a key or certificate in PEM format"
        : Secrets.WebToken.IsMatch(text) ? "a token"
        : Secrets.UrlPassword.IsMatch(text) ? "a URL with a password"
        : Secrets.Base64.Matches(text).Any(static m => Secrets.IsKey(m.Value)) ? "a key or certificate in Base64"
        : null;

    /// <summary>
    /// Replaces secrets and what only may be one, such as random bytes in Base64. For errors about the user's own input, which the user can look
    /// up. In a peer's text, the same form is often a hash or an id.
    /// </summary>
    /// <remarks>The search for 32 or more random bytes is a heuristic, which misses up to 2 % of keys.</remarks>
    public static string HideSuspected(string text)
    {
        text = OtherPassword.Replace(Secrets.Hide(HideInUrls(text)), $"${{name}}{Hidden}");
        return Secrets.Base64.Replace(Base64Url.Replace(text, HideRandom), HideRandom);

        static string HideRandom(Match found) => LooksRandom(found.Value) ? Hidden : found.Value;
    }

    /// <summary>
    /// Replaces what may be secret in a value, in a text that was made from that value. The value is judged as the user
    /// wrote it. A full path has other slashes, and <see cref="HideSuspected"/> may no longer recognize a key in it.
    /// </summary>
    public static string HideValue(string text, string value)
    {
        foreach (var found in Base64Url.Matches(value).Concat(Secrets.Base64.Matches(value)))
        {
            if (LooksRandom(found.Value))
            {
                text = text.Replace(found.Value, Hidden, StringComparison.Ordinal);
                text = text.Replace(SpellAsPath(found.Value), Hidden, StringComparison.Ordinal);
            }
        }

        return text;

        static string SpellAsPath(string key) =>
            string.Join(Path.DirectorySeparatorChar, key.Split('/', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>A path consists of the same characters, but has words and no padding. Only the end counts, since a folder may come first.</summary>
    private static bool LooksRandom(string text)
    {
        const int Shortest = 43;
        return text.Length >= Shortest && (IsMixed(text[Math.Max(0, text.Length - 64)..]) || (text.Length > Shortest && text[^(Shortest + 1)] == '/' && IsMixed(text[^Shortest..])));

        static bool IsMixed(string end)
        {
            var rarerCase = Math.Min(end.Count(char.IsAsciiLetterUpper), end.Count(char.IsAsciiLetterLower));
            var changes = end.Zip(end.Skip(1)).Count(static pair => char.GetUnicodeCategory(pair.First) != char.GetUnicodeCategory(pair.Second));
            return end.EndsWith('=') ? rarerCase >= 5 : rarerCase >= 0.2 * end.Length && changes >= 0.45 * end.Length;
        }
    }
}
