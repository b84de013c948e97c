using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace RpcNet.Input;

/// <summary>The certificates, keys and revocation lists in a file: PEM in any text encoding, DER, PKCS #7 or PKCS #12.</summary>
internal sealed partial class CertificateFile
{
    public const string Certificate = "CERTIFICATE";
    public const string EncryptedKey = "ENCRYPTED PRIVATE KEY";
    private const string Pkcs7 = "PKCS7";
    private const string Pkcs12 = "PKCS12";

    private readonly List<(string Label, byte[] Der)> _blocks = [];

    public CertificateFile(byte[] bytes)
    {
        if (FindLabel(bytes) is { } label)
        {
            _blocks.Add((label, bytes));
            IsBinary = true;
            return;
        }

        // PEM is ASCII. Without its zero bytes, so is UTF-16, even where a shell has appended it to UTF-8.
        var text = Encoding.Latin1.GetString(bytes).Replace("\0", "", StringComparison.Ordinal);
        HasLegacyEncryption = text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal);
        foreach (var groups in Block.Matches(text).Select(static m => m.Groups))
        {
            var body = groups["body"].Value.Replace("\\n", "", StringComparison.Ordinal).Replace("\\r", "", StringComparison.Ordinal);
            var der = new byte[body.Length];
            if (Convert.TryFromBase64String(body, der, out var length))
            {
                _blocks.Add((groups["label"].Value, der[..length]));
            }
        }
    }

    public bool IsBinary { get; }

    /// <summary>Whether a key has OpenSSL's own encryption from before PKCS #8, which .NET can't read.</summary>
    public bool HasLegacyEncryption { get; }

    /// <summary>The contents of a PKCS #12 file; null for other files.</summary>
    public byte[]? Bundle => Find(Pkcs12).FirstOrDefault();

    /// <summary>The private keys in PEM, with their labels.</summary>
    public IEnumerable<(string Label, string Pem)> Keys => _blocks
        .Where(static b => b.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal))
        .Select(static b => (b.Label, PemEncoding.WriteString(b.Label, b.Der)));

    public IEnumerable<byte[]> RevocationLists => IsBinary ? _blocks.Select(static b => b.Der) : Find("X509 CRL");

    /// <summary>Unlike PemEncoding, this finds blocks that follow each other without a line break.</summary>
    [GeneratedRegex("-----BEGIN (?<label>[A-Z0-9]{1,20}(?: [A-Z0-9]{1,20}){0,4})-----(?<body>[^-]*)-----END \\k<label>-----")]
    private static partial Regex Block { get; }

    /// <summary>Loads the certificates, without keys, in the order of the file. It doesn't open PKCS #12.</summary>
    /// <exception cref="CryptographicException">A certificate is damaged.</exception>
    public X509Certificate2Collection LoadCertificates() =>
        [.. Find(Certificate).Concat(Find(Pkcs7).SelectMany(ListSigned)).Select(static der => X509CertificateLoader.LoadCertificate(der))];

    /// <summary>Tells what a binary file holds by its first two fields; null for other files.</summary>
    private static string? FindLabel(byte[] bytes)
    {
        try
        {
            var fields = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();
            var first = (UniversalTagNumber)fields.PeekTag().TagValue;
            var isVersion3 = fields.ReadEncodedValue().Span is [0x02, 1, 3];
            return (first, (UniversalTagNumber)fields.PeekTag().TagValue) switch
            {
                _ when isVersion3 => Pkcs12,
                (UniversalTagNumber.ObjectIdentifier, _) => Pkcs7,
                (UniversalTagNumber.Integer, UniversalTagNumber.Sequence) => "PRIVATE KEY",
                (UniversalTagNumber.Integer, UniversalTagNumber.Integer) => "RSA PRIVATE KEY",
                (UniversalTagNumber.Integer, UniversalTagNumber.OctetString) => "EC PRIVATE KEY",
                (UniversalTagNumber.Sequence, UniversalTagNumber.OctetString) => EncryptedKey,
                (UniversalTagNumber.Sequence, UniversalTagNumber.Sequence) => Certificate,
                _ => null,
            };
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    /// <summary>Returns the certificates of a SignedData (RFC 5652 section 5.1), which is how Windows exports a chain.</summary>
    private static List<byte[]> ListSigned(byte[] der)
    {
        try
        {
            var first = new Asn1Tag(TagClass.ContextSpecific, 0);
            var content = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
            content.ReadObjectIdentifier();
            var signed = content.ReadSequence(first).ReadSequence();
            while (!signed.PeekTag().HasSameClassAndValue(first))
            {
                signed.ReadEncodedValue();
            }

            List<byte[]> all = [];
            for (var certificates = signed.ReadSetOf(first); certificates.HasData;)
            {
                all.Add(certificates.ReadEncodedValue().ToArray());
            }

            return all;
        }
        catch (AsnContentException e)
        {
            throw new CryptographicException("The PKCS #7 data has no certificates.", e);
        }
    }

    private IEnumerable<byte[]> Find(string label) => _blocks.Where(b => b.Label == label).Select(static b => b.Der);
}
