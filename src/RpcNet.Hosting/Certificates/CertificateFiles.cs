using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Reads certificates from files; every failure names the setting, its value and what to do.</summary>
internal static class CertificateFiles
{
    /// <param name="options">Which files.</param>
    /// <param name="key">The configuration section of <paramref name="options"/>, for messages.</param>
    /// <param name="root">What relative paths start from.</param>
    /// <param name="now">To judge the validity.</param>
    /// <exception cref="RpcNetStartupException">The files cannot be used.</exception>
    public static TlsIdentity LoadIdentity(RpcNetIdentityOptions options, string key, string root, DateTimeOffset now)
    {
        var files = new IdentityFiles(options, key, root);
        var identity = files.Load();
        CheckValidity(identity.Certificate, files.Setting, now);
        return identity;
    }

    /// <exception cref="RpcNetStartupException">The file cannot be used.</exception>
    public static X509Certificate2Collection LoadAuthorities(string path, string key, string root, DateTimeOffset now)
    {
        var setting = $"{key}:TrustedCaPath = '{path}'";
        var authorities = LoadCertificates(Open(root, path, setting), setting);
        if (authorities.All(a => a.NotAfter.ToUniversalTime() < now.UtcDateTime))
        {
            CheckValidity(authorities[0], setting, now);
        }

        return authorities;
    }

    /// <summary>Whether servers accept the certificate from a client: it has that usage, or none is named.</summary>
    public static bool AllowsClientAuthentication(X509Certificate2 certificate) => Allows(certificate, CertificateIssuer.ClientAuthentication);

    /// <summary>Whether the certificate has this usage, or names none.</summary>
    public static bool Allows(X509Certificate2 certificate, Oid usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is not { } usages
        || usages.EnhancedKeyUsages.Cast<Oid>().Any(o => o.Value == usage.Value);

    /// <summary>Returns the full path. Where nothing has the literal name, "~" is the user's folder, and a backslash separates folders.</summary>
    public static string Resolve(string root, string path)
    {
        // GetFullPath would throw; this way, reading reports a missing file.
        path = path.Replace('\0', '\uFFFD');
        var literal = Path.GetFullPath(path, root);
        var meant = path.Replace('\\', Path.DirectorySeparatorChar);
        meant = Path.GetFullPath(meant is ['~', '/' or '\\', ..] ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + meant[1..] : meant, root);
        return meant == literal || Path.Exists(literal) ? literal : meant;
    }

    /// <summary>
    /// The certificate with a key that every TLS library can use: through PKCS #12, since a key that was attached to a
    /// certificate cannot be exported everywhere.
    /// </summary>
    public static X509Certificate2 WithExportableKey(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null, X509KeyStorageFlags.Exportable);

    /// <exception cref="RpcNetStartupException">The file can't be read.</exception>
    public static CertificateFile Open(string root, string path, string setting) => new(Read(Resolve(root, path), setting, File.ReadAllBytes));

    /// <exception cref="RpcNetStartupException">The file has no certificate, or a damaged one.</exception>
    public static X509Certificate2Collection LoadCertificates(CertificateFile file, string setting)
    {
        try
        {
            return file.LoadCertificates() is { Count: > 0 } all ? all : throw new RpcNetStartupException(
                file.Bundle is not null ? $"{setting}: this is a PKCS #12 file; export the certificate as PEM or DER."
                : file.Keys.Any() ? $"{setting}: the file holds no PEM certificate, only a private key; check which file is which."
                : $"{setting}: the file holds no PEM certificate; it must have a complete \"BEGIN CERTIFICATE\" block, or be DER.");
        }
        catch (CryptographicException e)
        {
            throw new RpcNetStartupException($"{setting}: the file holds no readable PEM certificate ({Sentence(e)}).", e);
        }
    }

    public static void CheckValidity(X509Certificate2 certificate, string setting, DateTimeOffset now)
    {
        if (certificate.NotAfter.ToUniversalTime() < now.UtcDateTime)
        {
            throw new RpcNetStartupException(
                $"{setting}: the certificate '{certificate.Subject}' expired on {certificate.NotAfter.ToUniversalTime():u}; put a valid one in its place.");
        }

        if (certificate.NotBefore.ToUniversalTime() > now.UtcDateTime)
        {
            throw new RpcNetStartupException(
                $"{setting}: the certificate '{certificate.Subject}' is valid only from {certificate.NotBefore.ToUniversalTime():u}; check it and this machine's clock.");
        }
    }

    public static T Read<T>(string path, string setting, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new RpcNetStartupException($"{setting}: there is no file {path}; correct the path or put the file there.", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RpcNetStartupException(
                Directory.Exists(path) ? $"{setting}: {path} is a folder; name a file in it, or set {RpcNetOptions.SectionName}:Certificates:Directory."
                : FileAccessCheck.FindClosedFolder(path) is { } folder ? $"{setting}: the folder {folder} cannot be read by the user {Environment.UserName}; check its permissions."
                : $"{setting}: {path} cannot be read ({Sentence(e)}); check its permissions.",
                e);
        }
    }

    public static string Sentence(Exception e) => e.Message.ReplaceLineEndings(" ").TrimEnd('.', ' ');
}
