using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;
using RpcNet.Transports;
using RpcNet.Validation;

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

        // A host's content root may be relative, or lack its drive on Windows.
        root = Path.GetFullPath(string.IsNullOrEmpty(root) ? "." : root);
        var literal = Path.GetFullPath(path, root);
        var meant = path.Replace('\\', Path.DirectorySeparatorChar);
        meant = Path.GetFullPath(meant is ['~', '/' or '\\', ..] ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + meant[1..] : meant, root);
        return meant == literal || Path.Exists(literal) ? literal : meant;
    }

    /// <exception cref="RpcNetStartupException">The file can't be read.</exception>
    public static CertificateFile Open(string root, string path, string setting) => new(Read(root, path, setting));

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
            throw new RpcNetStartupException($"{setting}: the file's certificates can't be read ({Sentence(e)}).", e);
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

    /// <summary>Creates the error about a path, without the secret that may have been pasted in its place.</summary>
    /// <param name="message">The message.</param>
    /// <param name="configured">The path as the user wrote it.</param>
    /// <param name="cause">The error of the file system.</param>
    public static RpcNetStartupException CreatePathError(string message, string configured, Exception cause)
    {
        var shown = InputSecrets.HideValue(message, configured);
        return new RpcNetStartupException(shown, shown == message ? cause : null);
    }

    public static string Sentence(Exception e) => e.Message.ReplaceLineEndings(" ").TrimEnd('.', ' ');

    private static byte[] Read(string root, string configured, string setting)
    {
        var path = Resolve(root, configured);
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreatePathError($"{setting}: {ExplainUnreadable(path, e)}.", configured, e);
        }
    }

    private static string ExplainUnreadable(string path, Exception e)
    {
        // Windows refuses a name with a character such as ':' or '?', instead of not finding it.
        const int InvalidName = unchecked((int)0x8007007B);
        if (e is FileNotFoundException or DirectoryNotFoundException || e.HResult == InvalidName)
        {
            return $"there is no file {path}; correct the path or put the file there";
        }

        if (Directory.Exists(path))
        {
            return $"{path} is a folder; name a file in it, or set {RpcNetOptions.SectionName}:Certificates:Directory";
        }

        return FileAccessCheck.FindClosedFolder(path) is { } folder
            ? $"the folder {folder} cannot be read by the user {Environment.UserName}; check its permissions"
            : $"{path} cannot be read ({Sentence(e)}); check its permissions";
    }
}
