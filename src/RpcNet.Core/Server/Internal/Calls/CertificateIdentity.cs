using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>Turns a client's certificate into claims, with the claim types of ASP.NET Core's certificate authentication.</summary>
internal static class CertificateIdentity
{
    /// <summary>The authentication type.</summary>
    public const string Type = "Certificate";

    /// <summary>The label of such an identity. It tells a process from a user who has signed in to a web server with a certificate.</summary>
    public const string Process = "RpcNet.Process";

    private const string CommonName = "2.5.4.3";

    public static ClaimsIdentity Create(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        var dnsNames = names.SelectMany(static n => n.EnumerateDnsNames()).ToList();
        var uris = CertificateUris.Read(certificate);
        var identity = new ClaimsIdentity(Type) { Label = Process };
        var name = ReadCommonName(certificate.SubjectName) ?? uris.FirstOrDefault() ?? dnsNames.FirstOrDefault() ?? certificate.Subject;
        identity.AddClaim(new Claim(ClaimTypes.Name, name));
        identity.AddClaim(new Claim(ClaimTypes.X500DistinguishedName, certificate.Subject));
        identity.AddClaim(new Claim(ClaimTypes.Thumbprint, certificate.Thumbprint, ClaimValueTypes.Base64Binary));
        identity.AddClaim(new Claim(ClaimTypes.SerialNumber, certificate.SerialNumber));
        identity.AddClaim(new Claim("issuer", certificate.Issuer));
        identity.AddClaims(dnsNames.Select(static n => new Claim(ClaimTypes.Dns, n)));
        identity.AddClaims(uris.Select(static u => new Claim(ClaimTypes.Uri, u)));
        return identity;
    }

    private static string? ReadCommonName(X500DistinguishedName subject) => subject.EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(static n => !n.HasMultipleElements && n.GetSingleElementType().Value == CommonName)?.GetSingleElementValue();
}
