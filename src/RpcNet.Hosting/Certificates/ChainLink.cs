using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Hosting.Certificates;

/// <summary>What an open connection remembers about one certificate of its peer's chain.</summary>
internal sealed class ChainLink(X509Certificate2 certificate)
{
    public string Subject { get; } = certificate.Subject;

    public byte[] Issuer { get; } = certificate.IssuerName.RawData;

    public byte[] SerialNumber { get; } = certificate.SerialNumberBytes.ToArray();

    public string Thumbprint { get; } = certificate.Thumbprint;

    public DateTimeOffset NotAfter { get; } = certificate.NotAfter.ToUniversalTime();

    public string Expiry => $"the certificate '{Subject}' expired on {NotAfter:u}";
}
