using System.Diagnostics.CodeAnalysis;

namespace RpcNet;

/// <summary>Prepares text from another process, such as a tag or the message of a fault, for a log or a terminal.</summary>
public static class RpcText
{
    /// <summary>Returns the text as one line that can't control a terminal, forge a log entry or reorder the text around it.</summary>
    /// <remarks>
    /// Control characters, line separators, invisible characters and lone surrogates become escapes such as <c>\n</c> and <c>\u202E</c>. Letters
    /// of all scripts and emoji stay. Private keys, JSON Web Tokens and passwords in URLs become <c>[hidden]</c>. A result of more than 4,096
    /// characters is cut and ends with "…". The result is for people: it isn't escaped for HTML, SQL or a shell.
    /// </remarks>
    /// <param name="text">Any text.</param>
    /// <returns>The text to show; null for null.</returns>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? ToPrintable(string? text) => text is null ? null : ToPrintable(text, TextEscapes.MaxLength);

    internal static string ToPrintable(string text, int maxLength)
    {
        // Limits the work that a peer can cause. The margin is for a secret that crosses the end.
        var searched = maxLength + 1024;
        return TextEscapes.Escape(text.Length > searched ? Secrets.Hide(text[..searched]) + "…" : Secrets.Hide(text), maxLength);
    }
}
