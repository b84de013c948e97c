using System.Text;

namespace RpcNet.Input;

/// <summary>Decodes text files as editors and shells save them: UTF-8 or UTF-16, with or without a byte order mark, and UTF-32 with one.</summary>
internal static class TextFile
{
    /// <summary>Refuses other bytes, and gives their line. A code page can't be told from the bytes.</summary>
    public static Reading<string> Decode(ReadOnlySpan<byte> bytes)
    {
        (Encoding Encoding, int MarkLength) form = bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (Encoding.UTF8, 3),
            [0xFF, 0xFE, 0, 0, ..] => (Encoding.UTF32, 4),
            [0xFF, 0xFE, ..] => (Encoding.Unicode, 2),
            [0xFE, 0xFF, ..] => (Encoding.BigEndianUnicode, 2),
            [not 0, 0, ..] => (Encoding.Unicode, 0),
            [0, not 0, ..] => (Encoding.BigEndianUnicode, 0),
            _ => (Encoding.UTF8, 0),
        };
        var content = bytes[form.MarkLength..];
        var text = form.Encoding.GetString(content);
        if (!text.Contains('\uFFFD', StringComparison.Ordinal) || content.SequenceEqual(form.Encoding.GetBytes(text)))
        {
            return new(text);
        }

        var valid = form.Encoding.GetString(content[..content.CommonPrefixLength(form.Encoding.GetBytes(text))]);
        return Reading.Refuse<string>($"line {valid.AsSpan().Count('\n') + 1} isn't valid {form.Encoding.WebName.ToUpperInvariant()}. Save the text as UTF-8");
    }
}
