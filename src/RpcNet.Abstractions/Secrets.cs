using System.Text.RegularExpressions;

namespace RpcNet;

/// <summary>Recognizes keys, tokens and passwords by their form, so that no output repeats one that was pasted into the wrong place.</summary>
internal static partial class Secrets
{
    public const string Hidden = "[hidden]";

    /// <summary>A line break as it arrives from a file, a shell or a JSON string.</summary>
    private const string Break = @"(?>(?:\s|\\{1,2}[nr])+)";
    private const string Line = "(?>[A-Za-z0-9+/]{32,})";
    private const string ShortLine = "(?>[A-Za-z0-9+/]{1,31})";
    private const string Lines = $"{Line}(?:(?:{Break}{Line})+(?:{Break}{ShortLine})?|{Break}{ShortLine}(?==))?={{0,2}}";

    /// <summary>"-----BEGIN" in Base64 at each of the three alignments, and the start of an OpenSSH key.</summary>
    private static readonly string[] EncodedMarkers = ["LS0tLS1CRUdJT", "0tLS0tQkVHSU", "tLS0tLUJFR0lO", "b3BlbnNzaC1rZXk"];

    [GeneratedRegex($@"-----BEGIN[A-Z0-9 ]{{1,40}}-----(?:(?>(?:[A-Za-z0-9+/=\s\\:,]+|-(?!-))*)-----END[A-Z0-9 ]{{1,40}}-----|{Break}?{Lines})")]
    public static partial Regex Pem { get; }

    [GeneratedRegex(Lines)]
    public static partial Regex Base64 { get; }

    [GeneratedRegex(Break)]
    private static partial Regex LineBreak { get; }

    [GeneratedRegex(@"(?<![A-Za-z0-9_-])eyJ(?>[A-Za-z0-9_-]{12,})\.[A-Za-z0-9_.-]{15,}[A-Za-z0-9_-]")]
    public static partial Regex WebToken { get; }

    /// <summary>Digits after the colon are a port if a path or a query follows. Stopping at the next URL keeps the search linear.</summary>
    [GeneratedRegex(@"(://[^\s/:\[]{0,256}:)(?![0-9]{1,5}[/?,;'""])(?:(?!://)\S){1,512}(?=@)")]
    public static partial Regex UrlPassword { get; }

    /// <summary>Replaces keys, certificates, tokens and the passwords in URLs.</summary>
    public static string Hide(string text)
    {
        text = UrlPassword.Replace(WebToken.Replace(Pem.Replace(text, Hidden), Hidden), $"$1{Hidden}");
        return Base64.Replace(text, static m => IsKey(m.Value) ? Hidden : m.Value);
    }

    public static bool IsKey(string lines)
    {
        var text = LineBreak.Replace(lines, "");
        for (var i = 0; i <= text.Length - 60; i++)
        {
            // A key can follow a folder, or the "n" of an escaped line break.
            if (text[i] == 'M' && (i <= 1 || text[i - 1] == '/') && StartsAsDer(text.AsSpan(i, 12)))
            {
                return true;
            }
        }

        return Array.Exists(EncodedMarkers, marker => text.Contains(marker, StringComparison.Ordinal));
    }

    /// <summary>Keys and PKCS #12 are an ASN.1 sequence that starts with a version. Encrypted keys and certificates start with another sequence.</summary>
    private static bool StartsAsDer(ReadOnlySpan<char> base64)
    {
        Span<byte> bytes = stackalloc byte[9];
        return Convert.TryFromBase64Chars(base64, bytes, out _)
            && bytes is [0x30, <= 0x83 and var length, ..]
            && bytes[(2 + Math.Max(0, length - 0x80))..] is [0x02, 0x01, <= 3, ..] or [0x30, 0x81 or 0x82, ..] or [0x30, _, 0x06, ..];
    }
}
