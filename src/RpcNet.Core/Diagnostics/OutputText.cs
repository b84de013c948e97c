namespace RpcNet.Diagnostics;

/// <summary>The rules of <see cref="RpcText"/> for outputs that have their own width, such as a table.</summary>
internal static class OutputText
{
    public static string ToPrintable(string text, int maxLength) => RpcText.ToPrintable(text, maxLength);

    /// <summary>Hides no secrets, so that JSON keeps its values.</summary>
    public static string Escape(string text, int maxLength) => TextEscapes.Escape(text, maxLength);
}
