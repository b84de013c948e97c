using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;

namespace RpcNet.Hosting.Certificates;

/// <summary>The certificates that authorities have revoked (RFC 5280 section 5).</summary>
internal sealed class RevocationLists
{
    private const string DeltaIndicator = "2.5.29.27";

    /// <summary>Serial numbers by the distinguished name of their issuer, both as hexadecimal digits.</summary>
    private readonly Dictionary<string, HashSet<string>> _revoked = [];

    /// <summary>When the authority promised newer lists.</summary>
    public DateTimeOffset NextUpdate { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>Reads one or several lists, in PEM or DER.</summary>
    /// <param name="file">The file.</param>
    /// <param name="setting">The setting and its value, for messages.</param>
    /// <param name="authorities">Those that may have signed the lists.</param>
    /// <param name="now">To judge the validity.</param>
    /// <exception cref="RpcNetStartupException">The file can't be used.</exception>
    public static RevocationLists Load(
        CertificateFile file, string setting, IReadOnlyCollection<X509Certificate2> authorities, DateTimeOffset now)
    {
        var lists = new RevocationLists();
        try
        {
            foreach (var list in file.RevocationLists)
            {
                lists.Add(list, setting, authorities, now);
            }
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException)
        {
            throw new RpcNetStartupException($"{setting}: the file holds no readable revocation list ({CertificateFiles.Sentence(e)}).", e);
        }

        return lists._revoked.Count > 0
            ? lists
            : throw new RpcNetStartupException($"{setting}: the file holds no revocation list; it must have one in DER, or \"BEGIN X509 CRL\" blocks.");
    }

    /// <summary>Counts the certificates in the list of a <see cref="ClusterAuthority"/>, without checking its signature.</summary>
    public static int CountEntries(byte[] file)
    {
        var count = 0;
        foreach (var der in new CertificateFile(file).RevocationLists)
        {
            // The version, algorithm, issuer and two times come before the entries.
            const int fieldsBefore = 5;
            var content = new AsnReader(der, AsnEncodingRules.DER).ReadSequence().ReadSequence();
            for (var i = 0; i < fieldsBefore; i++)
            {
                content.ReadEncodedValue();
            }

            count += ReadSerials(content).Count;
        }

        return count;
    }

    /// <returns>Why the certificate isn't accepted; null if it isn't on a list.</returns>
    public string? Judge(ChainLink certificate) =>
        _revoked.TryGetValue(Convert.ToHexString(certificate.Issuer), out var serials) && serials.Contains(Serial(certificate.SerialNumber))
            ? $"the certificate '{certificate.Subject}' with the serial number {Convert.ToHexString(certificate.SerialNumber)} has been revoked"
            : null;

    private void Add(byte[] der, string setting, IReadOnlyCollection<X509Certificate2> authorities, DateTimeOffset now)
    {
        var list = new AsnReader(der, AsnEncodingRules.DER).ReadSequence();
        var signed = list.PeekEncodedValue();
        var content = list.ReadSequence();
        var algorithm = list.ReadSequence().ReadObjectIdentifier();
        var signature = list.ReadBitString(out _);
        if (content.PeekTag() == Asn1Tag.Integer)
        {
            content.ReadInteger();
        }

        content.ReadSequence();
        var issuer = new X500DistinguishedName(content.ReadEncodedValue().Span);
        if (!authorities.Any(a => a.SubjectName.RawData.AsSpan().SequenceEqual(issuer.RawData) && IsSignedBy(a, algorithm, signed.Span, signature)))
        {
            throw new RpcNetStartupException(
                $"{setting}: no authority that this process trusts has signed the list of '{issuer.Name}'. "
                + "If that's an intermediate of your authority, add its certificate to the file of trusted authorities. Otherwise remove the list.");
        }

        var from = ReadTime(content);
        var until = IsTime(content) ? ReadTime(content) : DateTimeOffset.MaxValue;
        if (until < now || from > now)
        {
            throw new RpcNetStartupException(
                $"{setting}: the list of '{issuer.Name}' is valid from {from:u} to {until:u}; get the authority's current one, and check this machine's clock.");
        }

        var serials = ReadSerials(content);
        if (HasExtension(content, DeltaIndicator))
        {
            throw new RpcNetStartupException($"{setting}: the list of '{issuer.Name}' has only the latest changes (a delta CRL); use the complete list.");
        }

        NextUpdate = until < NextUpdate ? until : NextUpdate;
        var name = Convert.ToHexString(issuer.RawData);
        if (!_revoked.TryAdd(name, serials))
        {
            _revoked[name].UnionWith(serials);
        }
    }

    /// <summary>Without the leading zero that keeps an integer positive, which not every platform reports.</summary>
    private static string Serial(ReadOnlyMemory<byte> number) => Convert.ToHexString(number.Span.TrimStart((byte)0));

    private static HashSet<string> ReadSerials(AsnReader content)
    {
        var serials = new HashSet<string>(StringComparer.Ordinal);
        if (content.HasData && content.PeekTag() == Asn1Tag.Sequence)
        {
            var entries = content.ReadSequence();
            while (entries.HasData)
            {
                serials.Add(Serial(entries.ReadSequence().ReadIntegerBytes()));
            }
        }

        return serials;
    }

    private static bool HasExtension(AsnReader content, string id)
    {
        var tag = new Asn1Tag(TagClass.ContextSpecific, 0, isConstructed: true);
        if (!content.HasData || content.PeekTag() != tag)
        {
            return false;
        }

        var extensions = content.ReadSequence(tag).ReadSequence();
        while (extensions.HasData)
        {
            if (extensions.ReadSequence().ReadObjectIdentifier() == id)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsTime(AsnReader content) =>
        content.HasData && content.PeekTag() is { TagClass: TagClass.Universal, TagValue: (int)UniversalTagNumber.UtcTime or (int)UniversalTagNumber.GeneralizedTime };

    private static DateTimeOffset ReadTime(AsnReader content) =>
        content.PeekTag().TagValue == (int)UniversalTagNumber.UtcTime ? content.ReadUtcTime() : content.ReadGeneralizedTime();

    private static bool IsSignedBy(X509Certificate2 authority, string algorithm, ReadOnlySpan<byte> content, byte[] signature)
    {
        // RFC 5758 section 3.2 and RFC 8017 appendix A.2.4.
        var hash = algorithm switch
        {
            "1.2.840.10045.4.3.2" or "1.2.840.113549.1.1.11" => HashAlgorithmName.SHA256,
            "1.2.840.10045.4.3.3" or "1.2.840.113549.1.1.12" => HashAlgorithmName.SHA384,
            "1.2.840.10045.4.3.4" or "1.2.840.113549.1.1.13" => HashAlgorithmName.SHA512,
            _ => throw new CryptographicException($"its signature algorithm, {algorithm}, isn't supported; use ECDSA or RSA with SHA-2"),
        };
        using var ecdsa = authority.GetECDsaPublicKey();
        using var rsa = authority.GetRSAPublicKey();
        return ecdsa?.VerifyData(content, signature, hash, DSASignatureFormat.Rfc3279DerSequence)
            ?? rsa?.VerifyData(content, signature, hash, RSASignaturePadding.Pkcs1)
            ?? false;
    }
}
