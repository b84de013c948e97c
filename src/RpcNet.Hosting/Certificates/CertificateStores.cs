using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Finds certificates in the operating system's stores, those of the current user and those of the machine.</summary>
internal static class CertificateStores
{
    /// <summary>Where people and tools install certificates with private keys; the second one is for web servers on Windows.</summary>
    public static IReadOnlyList<string> DefaultNames { get; } = ["My", "WebHosting"];

    /// <param name="options">Which certificate.</param>
    /// <param name="stores">The names of the stores to search.</param>
    /// <param name="key">The configuration section of <paramref name="options"/>, for messages.</param>
    /// <param name="now">To judge the validity.</param>
    /// <exception cref="RpcNetStartupException">There is none, or it can't be used.</exception>
    public static TlsIdentity Load(RpcNetIdentityOptions options, IReadOnlyList<string> stores, string key, DateTimeOffset now)
    {
        var found = Find(options, stores, key, now);
        return new TlsIdentity(Usable(found, SettingOf(options, key)), [.. Intermediates(found)]);
    }

    /// <summary>Finds the certificate without preparing it for use: the valid one that expires last, so that a renewed one is found.</summary>
    /// <exception cref="RpcNetStartupException">There is none, or it isn't valid.</exception>
    public static X509Certificate2 Find(RpcNetIdentityOptions options, IReadOnlyList<string> stores, string key, DateTimeOffset now)
    {
        var setting = SettingOf(options, key);
        StoreLocation[] locations = [StoreLocation.CurrentUser, StoreLocation.LocalMachine];
        var fitting = stores.SelectMany(name => locations.SelectMany(location => Read(location, name)))
            .Where(c => Fits(c, options))
            .ToList();
        var best = fitting.Where(static c => c.HasPrivateKey)
            .OrderByDescending(c => c.NotBefore.ToUniversalTime() <= now.UtcDateTime)
            .ThenByDescending(static c => c.NotAfter)
            .FirstOrDefault();
        if (best is null)
        {
            var places = $"the stores of the current user and the machine ({string.Join(", ", stores)})";
            throw new RpcNetStartupException(fitting.Count == 0
                ? $"{setting}: {places} have no such certificate; import it, or correct the setting."
                : $"{setting}: the certificate in {places} has no private key, or this user can't read it; import it with its key.");
        }

        CertificateFiles.CheckValidity(best, setting, now);
        return best;
    }

    private static X509Certificate2Collection Read(StoreLocation location, string name)
    {
        using var store = new X509Store(name, location);
        try
        {
            store.Open(OpenFlags.ReadOnly | OpenFlags.OpenExistingOnly);
            return store.Certificates;
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException)
        {
            // This machine has no such store.
            return [];
        }
    }

    private static string SettingOf(RpcNetIdentityOptions options, string key) => options.Thumbprint is { Length: > 0 } thumbprint
        ? $"{key}:Thumbprint = '{thumbprint}'"
        : $"{key}:Subject = '{options.Subject}'";

    private static bool Fits(X509Certificate2 certificate, RpcNetIdentityOptions options) =>
        (options.Thumbprint is not { Length: > 0 } thumbprint || certificate.Thumbprint.Equals(string.Concat(thumbprint.Where(char.IsLetterOrDigit)), StringComparison.OrdinalIgnoreCase))
        && (options.Subject is not { Length: > 0 } subject
            || certificate.Subject.Equals(subject, StringComparison.OrdinalIgnoreCase)
            || certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false).Equals(subject, StringComparison.OrdinalIgnoreCase));

    private static X509Certificate2 Usable(X509Certificate2 certificate, string setting)
    {
        if (OperatingSystem.IsWindows())
        {
            // The platform's TLS uses keys that stay in the store.
            return certificate;
        }

        try
        {
            return KeyImport.Copy(certificate);
        }
        catch (CryptographicException e)
        {
            throw new RpcNetStartupException(
                $"{setting}: the certificate's private key cannot be exported from the store ({CertificateFiles.Sentence(e)}); import it as exportable, or use files.", e);
        }
    }

    /// <summary>The authorities between the certificate and its root that this machine's stores know.</summary>
    private static IEnumerable<X509Certificate2> Intermediates(X509Certificate2 leaf)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.AllFlags;
        chain.Build(leaf);
        return [.. chain.ChainElements.Skip(1).Select(static e => e.Certificate).Where(static c => c.Subject != c.Issuer)];
    }
}
