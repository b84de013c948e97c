using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Hosting.Certificates;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>Creates certificates from a short text.</summary>
internal static class CertificateShape
{
    /// <param name="shape">
    /// Words: the subject ("-" for none), then DNS names, addresses and URIs. "+client", "+server" or "+any" replace the usual two usages, and "+ca"
    /// makes an authority.
    /// </param>
    /// <param name="issuer">Null for a self-signed certificate.</param>
    /// <param name="from">The start of its validity, in days from now.</param>
    /// <param name="until">The end of its validity, in days from now.</param>
    /// <param name="keyOf">The certificate whose key to keep; null for a new key.</param>
    public static TlsIdentity Issue(string shape, TlsIdentity? issuer, int from = -1, int until = 100, TlsIdentity? keyOf = null)
    {
        var words = shape.Split(' ');
        using var key = keyOf?.Certificate.GetECDsaPrivateKey() ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(words[0] == "-" ? "" : words[0], key, HashAlgorithmName.SHA256);
        var keyId = new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false);
        request.CertificateExtensions.Add(keyId);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
            issuer?.Certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Single() ?? keyId));
        if (words.Contains("+ca"))
        {
            request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        }
        else if (!words.Contains("+any"))
        {
            var (client, server) = (CertificateIssuer.ClientAuthentication, CertificateIssuer.ServerAuthentication);
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(
                words.Contains("+client") ? [client] : words.Contains("+server") ? [server] : [client, server], critical: false));
        }

        if (words.Skip(1).Where(static w => w[0] != '+').ToList() is { Count: > 0 } names)
        {
            request.CertificateExtensions.Add(new X509SubjectAlternativeNameExtension(Encode(names), critical: words[0] == "-"));
        }

        using var issuerKey = issuer?.Certificate.GetECDsaPrivateKey();
        using var certificate = request.Create(
            issuer?.Certificate.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuerKey ?? key),
            Identities.Now.AddDays(from),
            Identities.Now.AddDays(until),
            [1, .. RandomNumberGenerator.GetBytes(8)]);
        var hasIntermediate = issuer is not null && issuer.Certificate.Subject != issuer.Certificate.Issuer;
        return new TlsIdentity(certificate.CopyWithPrivateKey(key), hasIntermediate ? [X509CertificateLoader.LoadCertificate(issuer!.Certificate.RawData)] : []);
    }

    /// <summary>SubjectAlternativeNameBuilder would change the spelling of names.</summary>
    private static byte[] Encode(List<string> names)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (var name in names)
            {
                if (IPAddress.TryParse(name, out var address))
                {
                    writer.WriteOctetString(address.GetAddressBytes(), new Asn1Tag(TagClass.ContextSpecific, 7));
                }
                else
                {
                    writer.WriteCharacterString(UniversalTagNumber.IA5String, name, new Asn1Tag(TagClass.ContextSpecific, name.Contains('/') ? 6 : 2));
                }
            }
        }

        return writer.Encode();
    }
}
