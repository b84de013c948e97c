namespace RpcNet.Cli.Commands;

/// <summary>Finds bytes that weren't UTF-8 in what .NET has decoded: arguments, and what's typed at a terminal. It replaces them with U+FFFD.</summary>
internal static class GarbledText
{
    private const int Context = 12;

    /// <summary>Returns the line for the user; null if the text is intact.</summary>
    public static string? Explain(string text, string name) => text.IndexOf('\uFFFD', StringComparison.Ordinal) is >= 0 and var at
        ? $"{name} isn't valid UTF-8 at '{text[Math.Max(0, at - Context)..Math.Min(text.Length, at + Context)]}'. "
            + @"Use UTF-8 in the terminal or script. In JSON, you can also write \u00FC for ü."
        : null;
}
