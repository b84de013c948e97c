using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RpcNet.Input;

/// <summary>The certificates, keys and revocation lists in a file: PEM blocks, one item in DER, or PKCS #12.</summary>
internal sealed class CertificateFile
{
    public const string EncryptedKey = "ENCRYPTED PRIVATE KEY";
    private const string Begin = "-----BEGIN ";
    private const byte DerSequence = 0x30;

    private readonly byte[] _bytes;
    private readonly string _text;
    private readonly List<(string Label, string Pem)> _blocks;

    public CertificateFile(byte[] bytes)
    {
        _bytes = bytes;

        // PEM is ASCII. Joined files can have several byte order marks and encodings, in which a reader of text would miss blocks.
        var text = Encoding.ASCII.GetString([.. bytes.Where(static b => b is > 0 and < 128)]);
        _text = string.Join('\n', text.Split('\r', '\n').Where(static line => !line.TrimStart().StartsWith('#')));
        _blocks = [.. _text.Split(Begin).Skip(1).Select(Isolate)];
    }

    /// <summary>Whether a key has OpenSSL's own encryption from before PKCS #8, which .NET can't read.</summary>
    public bool HasLegacyEncryption => _blocks.Exists(static b => b.Pem.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal));

    /// <summary>The contents of a PKCS #12 file; null for other files.</summary>
    public byte[]? Bundle => GetBinaryType() == X509ContentType.Pkcs12 ? _bytes : null;

    /// <summary>The complete private keys in PEM, with their labels.</summary>
    public IEnumerable<(string Label, string Pem)> Keys =>
        _blocks.Where(static b => b.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal) && PemEncoding.TryFind(b.Pem, out _));

    /// <exception cref="CryptographicException">A list is damaged.</exception>
    public IEnumerable<byte[]> RevocationLists => _blocks.Count == 0 && _bytes is [DerSequence, ..] ? [_bytes] : Decode("X509 CRL");

    /// <summary>Loads the certificates, without keys, in the order of the file. It doesn't open PKCS #12.</summary>
    /// <exception cref="CryptographicException">A certificate is damaged, or in PKCS #7.</exception>
    public X509Certificate2Collection LoadCertificates()
    {
        var type = GetBinaryType();
        if (type == X509ContentType.Pkcs7 || _blocks.Exists(static b => b.Label == "PKCS7"))
        {
            throw new CryptographicException("PKCS #7 isn't supported. Convert it to PEM with `openssl pkcs7 -print_certs`.");
        }

        var encoded = type == X509ContentType.Cert ? [_bytes] : Decode("CERTIFICATE");
        return [.. encoded.Select(static der => X509CertificateLoader.LoadCertificate(der))];
    }

    /// <summary>PemEncoding skips a block that is damaged, or that has no white space around it. So it gets each block alone.</summary>
    private static (string Label, string Pem) Isolate(string afterBegin)
    {
        var label = afterBegin.Split('-', 2)[0];
        var end = $"-----END {label}-----";
        return (label, Begin + afterBegin.Replace(end, end + "\n", StringComparison.Ordinal));
    }

    private X509ContentType GetBinaryType()
    {
        if (_blocks.Count > 0 || _bytes.Length == 0)
        {
            return X509ContentType.Unknown;
        }

        try
        {
            return X509Certificate2.GetCertContentType(_bytes);
        }
        catch (CryptographicException)
        {
            return X509ContentType.Unknown;
        }
    }

    private IEnumerable<byte[]> Decode(string label)
    {
        var blocks = _blocks.FindAll(b => b.Label == label);

        // Editors replace dashes, so they aren't required. A space belongs to a longer label, such as CERTIFICATE REQUEST.
        var ends = _text.Split($"END {label}").Skip(1).Count(static rest => !rest.StartsWith(' '));
        if (ends > blocks.Count)
        {
            throw new CryptographicException($"A block lacks its \"BEGIN {label}\" line, or that line is damaged.");
        }

        foreach (var (index, (_, pem)) in blocks.Index())
        {
            if (!PemEncoding.TryFind(pem, out var fields))
            {
                throw new CryptographicException($"The \"BEGIN {label}\" block number {index + 1} is incomplete or damaged.");
            }

            yield return Convert.FromBase64String(pem[fields.Base64Data]);
        }
    }
}
