using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace RpcNet.Input;

/// <summary>The certificates, keys and revocation lists in a file: PEM blocks, one item in DER, or PKCS #12.</summary>
/// <remarks>
/// Any text can stand between the blocks, but no encoded data. PemEncoding skips what it can't read, so with that class
/// alone, a file could lose an authority or a revocation list unnoticed.
/// </remarks>
internal sealed partial class CertificateFile
{
    public const string EncryptedKey = "ENCRYPTED PRIVATE KEY";
    private const byte DerSequence = 0x30;

    private readonly byte[]? _der;
    private readonly string _text = "";
    private readonly Match[] _parts = [];

    public CertificateFile(byte[] bytes)
    {
        if (IsOneDerItem(bytes))
        {
            _der = bytes;
            return;
        }

        // PEM is ASCII, and so is UTF-16 without its zero bytes. Joined files can have several encodings.
        _text = Encoding.Latin1.GetString(bytes).Replace("\0", "", StringComparison.Ordinal);
        _parts = [.. Part.Matches(_text).Where(static part => !part.Groups["comment"].Success)];
    }

    /// <summary>Whether a key has OpenSSL's own encryption from before PKCS #8, which .NET can't read.</summary>
    public bool HasLegacyEncryption => _text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal);

    /// <summary>The contents of a PKCS #12 file; null for other files.</summary>
    public byte[]? Bundle => GetDerType() == X509ContentType.Pkcs12 ? _der : null;

    /// <summary>The complete private keys in PEM, with their labels.</summary>
    public IEnumerable<(string Label, string Pem)> Keys =>
        from part in _parts
        let label = part.Groups["label"].Value
        where label.EndsWith("PRIVATE KEY", StringComparison.Ordinal) && PemEncoding.TryFind(part.ValueSpan, out _)
        select (label, part.Value);

    /// <exception cref="CryptographicException">The file has data that can't be read.</exception>
    public IEnumerable<byte[]> RevocationLists => _der is null ? Decode("X509 CRL") : [_der];

    /// <summary>Finds blocks and comments. A match without a group is a piece of a damaged block.</summary>
    [GeneratedRegex(
        """
        -----BEGIN[ ](?<label>[^-\r\n]+)----- (?<body>(?>[^-]+|-(?!-))*) -----END[ ]\k<label>-----
        | -----(?:BEGIN|END)[ ]

        # How a certificate, a revocation list or a key starts in Base64. It's longer than a SHA-256 hash.
        | (?<![A-Za-z0-9+/]) M[HI][A-Za-z0-9+/]{46}

        # How it starts in DER: a long sequence that begins with a sequence.
        | (?<der>\x30[\x81-\x84][\x01-\xFF]{1,4}\x30)

        # A block on a comment's line may be left out on purpose, or may have lost its line breaks.
        | \#[^\r\n]*?-----[ ]*M[HI]
        | (?<comment>\#[^\r\n]*)
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Part { get; }

    /// <summary>Loads the certificates, without keys, in the order of the file. It doesn't open PKCS #12.</summary>
    /// <exception cref="CryptographicException">The file has data that can't be read.</exception>
    public X509Certificate2Collection LoadCertificates()
    {
        var encoded = GetDerType() switch
        {
            X509ContentType.Cert => [_der!],
            X509ContentType.Pkcs7 => throw CreatePkcs7Error(),
            _ => Decode("CERTIFICATE"),
        };
        return [.. encoded.Select(static der => X509CertificateLoader.LoadCertificate(der))];
    }

    private static bool IsOneDerItem(byte[] bytes) =>
        bytes is [DerSequence, ..]
        && AsnDecoder.TryReadEncodedValue(bytes, AsnEncodingRules.BER, out _, out _, out _, out var length)
        && !bytes.AsSpan(length).ContainsAnyExceptInRange((byte)0, (byte)' ');

    /// <summary>A block with any other label might hold certificates or lists in a format that isn't read.</summary>
    private static bool IsKnown(string label) =>
        label is "CERTIFICATE" or "X509 CRL"
        || label.Contains("KEY", StringComparison.OrdinalIgnoreCase)
        || label.EndsWith("PARAMETERS", StringComparison.Ordinal)
        || label.EndsWith("REQUEST", StringComparison.Ordinal);

    private static CryptographicException CreatePkcs7Error() =>
        new("PKCS #7 isn't supported. Convert it to PEM with `openssl pkcs7 -print_certs`.");

    private X509ContentType GetDerType()
    {
        try
        {
            return _der is null ? X509ContentType.Unknown : X509Certificate2.GetCertContentType(_der);
        }
        catch (CryptographicException)
        {
            return X509ContentType.Unknown;
        }
    }

    private IEnumerable<byte[]> Decode(string wanted)
    {
        foreach (var part in _parts)
        {
            var label = part.Groups["label"].Value;
            if (label == wanted)
            {
                yield return DecodeBody(part);
            }
            else if (part.Groups["der"].Success)
            {
                throw new CryptographicException(
                    $"Line {GetLine(part)} has DER data that is incomplete, or joined with other data. "
                    + "Convert each part to PEM before you join them.");
            }
            else if (label.Length == 0)
            {
                throw CreateDamageError(part);
            }
            else if (label == "PKCS7")
            {
                throw CreatePkcs7Error();
            }
            else if (!IsKnown(label))
            {
                throw new CryptographicException(
                    $"\"BEGIN {label}\" in line {GetLine(part)} isn't supported. Remove the block, or convert it to "
                    + $"\"BEGIN {wanted}\".");
            }
        }
    }

    private byte[] DecodeBody(Match block)
    {
        var body = block.Groups["body"].ValueSpan;
        var der = new byte[Base64.IsValid(body, out var length) ? length : 0];
        if (!Convert.TryFromBase64Chars(body, der, out _) || !IsOneDerItem(der))
        {
            throw CreateDamageError(block);
        }

        return der;
    }

    private CryptographicException CreateDamageError(Match part) => new(
        $"The PEM block in line {GetLine(part)} is incomplete or damaged. Repair or remove it. "
        + "BEGIN and END each need a line of their own.");

    private int GetLine(Match part) => _text.AsSpan(0, part.Index).Count('\n') + 1;
}
