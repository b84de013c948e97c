using System.Text;

namespace RpcNet.Input;

/// <summary>Decodes text files as editors and shells save them: UTF-8 or UTF-16, with or without a byte order mark, and UTF-32 with one.</summary>
internal static class TextFile
{
    /// <summary>Refuses other bytes, and gives their line. A code page can't be told from the bytes.</summary>
    public static Reading<string> Decode(ReadOnlySpan<byte> bytes)
    {
        var (encoding, markLength) = DetectEncoding(bytes);
        return Decode(bytes[markLength..], encoding, firstLine: 1);
    }

    /// <summary>Tells the encoding, and the length of its byte order mark, from the first four bytes.</summary>
    public static (Encoding Encoding, int MarkLength) DetectEncoding(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xEF, 0xBB, 0xBF, ..] => (Encoding.UTF8, 3),
        [0xFF, 0xFE, 0, 0, ..] => (Encoding.UTF32, 4),
        [0xFF, 0xFE, ..] => (Encoding.Unicode, 2),
        [0xFE, 0xFF, ..] => (Encoding.BigEndianUnicode, 2),
        [not 0, 0, ..] => (Encoding.Unicode, 0),
        [0, not 0, ..] => (Encoding.BigEndianUnicode, 0),
        _ => (Encoding.UTF8, 0),
    };

    /// <summary>Decodes whole lines of a file whose encoding is known.</summary>
    public static Reading<string> Decode(ReadOnlySpan<byte> content, Encoding encoding, int firstLine)
    {
        var text = encoding.GetString(content);
        if (!text.Contains('\uFFFD', StringComparison.Ordinal) || content.SequenceEqual(encoding.GetBytes(text)))
        {
            return new(text);
        }

        var valid = encoding.GetString(content[..content.CommonPrefixLength(encoding.GetBytes(text))]);
        return Reading.Refuse<string>($"line {valid.AsSpan().Count('\n') + firstLine} isn't valid {encoding.WebName.ToUpperInvariant()}. Save the text as UTF-8");
    }
}
