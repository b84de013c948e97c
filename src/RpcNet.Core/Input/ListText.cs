using System.Net;

namespace RpcNet.Input;

/// <summary>Reads a list of words or addresses from one text.</summary>
internal static class ListText
{
    /// <summary>
    /// Splits at commas, semicolons and white space. Brackets around the list are dropped, as in JSON's <c>["a","b"]</c> and Helm's <c>[a b]</c>.
    /// </summary>
    public static string[] Split(string text)
    {
        text = TypedText.Clean(text);
        if (text is ['[', .. var inner, ']'] && (inner is ['[', ..] || !IPAddress.TryParse(inner, out _)))
        {
            text = inner;
        }

        return [.. text.Split([',', ';', ' ', '\t', '\r', '\n', '\u00A0']).Select(TypedText.Clean).Where(static item => item.Length > 0)];
    }
}
