namespace RpcNet.Input;

/// <summary>Removes what editors, shells and environment files put around a value.</summary>
internal static class TypedText
{
    /// <summary>Removes white space and invisible characters from both ends.</summary>
    public static ReadOnlySpan<char> Trim(ReadOnlySpan<char> text)
    {
        while (text is [var first, ..] && IsInvisible(first))
        {
            text = text[1..];
        }

        while (text is [.., var last] && IsInvisible(last))
        {
            text = text[..^1];
        }

        return text;
    }

    /// <summary>Also removes quotes around the whole value. Docker's environment files and cmd.exe pass them on.</summary>
    public static ReadOnlySpan<char> Clean(ReadOnlySpan<char> text)
    {
        text = Trim(text);
        return text is [var open, .. var inner, var close] && GetClosingQuote(open) == close && !inner.Contains(close) ? Trim(inner) : text;
    }

    /// <inheritdoc cref="Clean(ReadOnlySpan{char})"/>
    public static string Clean(string text) => Clean(text.AsSpan()) is var clean && clean.Length == text.Length ? text : clean.ToString();

    /// <summary>Returns the quote that closes an opening one; null for other characters.</summary>
    public static char? GetClosingQuote(char open) => open switch
    {
        '"' or '\'' => open,
        '“' => '”',
        '‘' => '’',
        _ => null,
    };

    /// <summary>White space, a byte order mark, a zero-width space, or a mark of direction, as in paths copied from Windows dialogs.</summary>
    private static bool IsInvisible(char c) => char.IsWhiteSpace(c) || c is '\uFEFF' or '\u200B' or '\u200E' or '\u200F' or '\u202A' or '\u202C';
}
