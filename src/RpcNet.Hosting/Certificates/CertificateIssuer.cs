using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Hosting.Certificates;

/// <summary>Issues certificates with ECDSA P-256 keys, and writes them into files.</summary>
internal static class CertificateIssuer
{
    public static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    public static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <summary>Creates an authority that issues certificates to processes.</summary>
    public static IssuedCertificate CreateAuthority(string subject, DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: true, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return new IssuedCertificate(request.CreateSelfSigned(from, until), key.ExportPkcs8PrivateKeyPem());
    }

    /// <param name="authority">The authority, with its key.</param>
    /// <param name="subject">The distinguished name.</param>
    /// <param name="names">The names that the certificate is valid for.</param>
    /// <param name="usages">Server or client authentication, or both.</param>
    /// <param name="from">The start of its validity.</param>
    /// <param name="until">The end of its validity.</param>
    public static IssuedCertificate Issue(
        X509Certificate2 authority, string subject, SubjectAlternativeNameBuilder names, OidCollection usages, DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: false, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        request.CertificateExtensions.Add(names.Build());
        return new IssuedCertificate(request.Create(authority, from, until, SerialNumber()), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Writes a file that appears by a rename, so that no reader sees half of it.</summary>
    /// <param name="path">The file. It's replaced if it exists.</param>
    /// <param name="text">The content.</param>
    /// <param name="isPrivate">Whether only the user may read it.</param>
    public static void Write(string path, string text, bool isPrivate = false)
    {
        var temporary = $"{path}.{Guid.NewGuid():N}.tmp";
        var file = isPrivate ? PrivateFiles.Create(temporary, replaced: path) : CreateReadable(temporary);
        try
        {
            using (var writer = new StreamWriter(file))
            {
                writer.Write(text);
            }

            File.Move(temporary, path, overwrite: true);
        }
        catch
        {
            // Windows doesn't replace a file that another program has open.
            File.Delete(temporary);
            throw;
        }
    }

    private static FileStream CreateReadable(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite
                | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        }

        return new FileStream(path, options);
    }

    // RFC 5280 section 4.1.2.2: positive, at most 20 octets.
    private static byte[] SerialNumber()
    {
        var serial = RandomNumberGenerator.GetBytes(16);
        serial[0] = (byte)((serial[0] & 0x7F) | 0x40);
        return serial;
    }
}

/// <summary>A new certificate and its private key.</summary>
/// <param name="Certificate">The certificate. Only an authority's has its key attached.</param>
/// <param name="Key">The private key in PEM.</param>
internal sealed record IssuedCertificate(X509Certificate2 Certificate, string Key) : IDisposable
{
    /// <summary>Leaves out the key.</summary>
    public override string ToString() => Certificate.Subject;

    public void Dispose() => Certificate.Dispose();
}
