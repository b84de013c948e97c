using System.Buffers;
using System.Globalization;
using System.Text;

namespace RpcNet;

/// <summary>Decides which characters an output may have. The others become JSON's escapes, so a line of JSON keeps its value.</summary>
internal static class TextEscapes
{
    public const int MaxLength = 4096;

    private const int BlackFlag = 0x1F3F4;
    private const int CancelTag = 0xE007F;

    /// <summary>Returns at most <paramref name="maxLength"/> characters. A second pass changes nothing, because backslashes stay.</summary>
    public static string Escape(string text, int maxLength = MaxLength)
    {
        if (text.Length <= maxLength && !text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }

        var result = new StringBuilder();
        var (previous, cut) = (0, 0);
        for (var rest = text.AsSpan(); !rest.IsEmpty;)
        {
            var stays = Rune.DecodeFromUtf16(rest, out var rune, out var length) == OperationStatus.Done && Stays(rune, previous);
            if (stays)
            {
                length += rune.Value == BlackFlag ? MeasureRegion(rest[length..]) : 0;
                result.Append(rest[..length]);
            }
            else
            {
                AppendEscapes(result, rest[..length]);
            }

            if (result.Length > maxLength)
            {
                return result.ToString(0, cut) + "…";
            }

            cut = result.Length < maxLength ? result.Length : cut;
            previous = stays ? rune.Value : 0;
            rest = rest[length..];
        }

        return result.ToString();
    }

    private static bool Stays(Rune rune, int previous) => rune.Value switch
    {
        // Persian, Indic scripts and emoji need one of these after a character. Anywhere else, they only hide something.
        var c when IsJoiner(c) => previous > 0x7F && !IsJoiner(previous),
        var c when IsVariationSelector(c) => previous is > 0x7F or '#' or '*' or (>= '0' and <= '9') && !IsJoiner(previous) && !IsVariationSelector(previous),

        // Format characters that are visible, such as the Arabic number sign.
        (>= 0x600 and <= 0x605) or 0x6DD or 0x70F => true,

        // Invisible characters of other categories (Unicode's Default_Ignorable_Code_Point).
        0x34F or 0x115F or 0x1160 or 0x17B4 or 0x17B5 or 0x2065 or 0x3164 or 0xFFA0 or (>= 0xFFF0 and <= 0xFFF8) or (>= 0xE0000 and <= 0xE0FFF) => false,
        _ => Rune.GetUnicodeCategory(rune)
            is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator),
    };

    private static bool IsJoiner(int c) => c is 0x200C or 0x200D;

    private static bool IsVariationSelector(int c) => c is (>= 0x180B and <= 0x180D) or 0x180F or (>= 0xFE00 and <= 0xFE0F) or (>= 0xE0100 and <= 0xE01EF);

    /// <summary>The length of the five tag letters and the end tag that make a black flag that of a region, such as Wales; otherwise 0.</summary>
    private static int MeasureRegion(ReadOnlySpan<char> text)
    {
        var letters = 0;
        foreach (var rune in text.EnumerateRunes())
        {
            if (letters == 5 || rune.Value is < 0xE0061 or > 0xE007A)
            {
                return letters == 5 && rune.Value == CancelTag ? 2 * (letters + 1) : 0;
            }

            letters++;
        }

        return 0;
    }

    private static void AppendEscapes(StringBuilder result, ReadOnlySpan<char> characters)
    {
        foreach (var c in characters)
        {
            result.Append(c switch { '\n' => @"\n", '\r' => @"\r", '\t' => @"\t", _ => $@"\u{(int)c:X4}" });
        }
    }
}
