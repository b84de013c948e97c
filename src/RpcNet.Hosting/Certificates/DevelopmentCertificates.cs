using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Validation;

namespace RpcNet.Hosting.Certificates;

/// <summary>
/// An authority and one certificate for this machine, created on the first run and shared by all processes that use the directory.
/// </summary>
/// <remarks>
/// A process that finds nothing usable takes the lock file, looks again, and writes; slower processes then find its files. Every file appears
/// by a rename, so no reader sees half of one. A reader that sees old and new files together finds that they don't match and waits for the lock.
/// </remarks>
internal sealed class DevelopmentCertificates(string directory, TimeProvider time, ILogger logger)
{
    /// <summary>The authority's name, by which such certificates are kept out of production.</summary>
    public const string AuthorityName = "CN=RpcNet development authority";

    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan CertificateLifetime = TimeSpan.FromDays(365);
    private static readonly TimeSpan RenewBefore = TimeSpan.FromDays(7);
    private static readonly TimeSpan LockPatience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LockRetry = TimeSpan.FromMilliseconds(50);

    /// <summary>The directory configured, or the one that all processes of the user share, so that they trust each other.</summary>
    /// <param name="configured">RpcNet:Certificates:DevelopmentDirectory.</param>
    /// <param name="root">What relative paths start from.</param>
    /// <param name="userFolder">Where the user's applications keep their data; empty when there is no such place.</param>
    public static string DirectoryFor(string? configured, string root, string userFolder) =>
        configured is { Length: > 0 } ? CertificateFiles.Resolve(root, configured)
        : userFolder.Length > 0 ? Path.Combine(userFolder, "rpcnet", "certs")
        : CertificateFiles.Resolve(root, "certs");

    /// <summary>Where the user's applications keep their data. Not verified, since on Unix the folder need not exist yet.</summary>
    public static string GetUserFolder() =>
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);

    /// <summary>The file with the certificate's private key.</summary>
    public static string KeyPathIn(string directory) => Path.Combine(directory, "dev-key.pem");

    /// <summary>RpcNet:Certificates:DevelopmentDirectory; empty if it isn't set.</summary>
    public string Configured { get; init; } = "";

    public string AuthorityPath { get; } = Path.Combine(directory, "dev-ca.pem");

    public string CertificatePath { get; } = Path.Combine(directory, "dev-cert.pem");

    public string KeyPath { get; } = KeyPathIn(directory);

    private string AuthorityKeyPath { get; } = Path.Combine(directory, "dev-ca-key.pem");

    /// <summary>On Windows, users share a configured folder through the permissions that its files inherit.</summary>
    private bool IsShared => OperatingSystem.IsWindows() && Configured.Length > 0;

    /// <summary>Creates what is missing or about to expire. Returns when all files exist and match.</summary>
    /// <exception cref="IOException">The directory can't be written, or another process keeps the lock.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory may not be written.</exception>
    public async Task EnsureAsync(CancellationToken cancellationToken)
    {
        if (IsUsable())
        {
            return;
        }

        Directory.CreateDirectory(directory);
        ThrowIfReadOnly();
        var held = await LockAsync(cancellationToken).ConfigureAwait(false);
        await using (held.ConfigureAwait(false))
        {
            if (!IsUsable())
            {
                Make();
                HostingLog.DevelopmentCertificatesMade(logger, InputSecrets.HideValue(directory, Configured));
            }
        }
    }

    private static X509Certificate2? TryLoad(string certificatePath, string keyPath)
    {
        try
        {
            return X509Certificate2.CreateFromPemFile(certificatePath, keyPath);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            // Missing, damaged or mismatched: created again.
            return null;
        }
    }

    private static bool Chains(X509Certificate2 leaf, X509Certificate2 authority, DateTimeOffset at)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        chain.ChainPolicy.VerificationTime = at.UtcDateTime;
        return chain.Build(leaf);
    }

    private bool IsUsable()
    {
        using var leaf = TryLoad(CertificatePath, KeyPath);
        using var authority = TryLoadAuthority(needKey: false);
        var now = time.GetUtcNow();
        return leaf is not null && authority is not null && leaf.NotBefore <= now && Chains(leaf, authority, now + RenewBefore);
    }

    private X509Certificate2? TryLoadAuthority(bool needKey)
    {
        if (needKey)
        {
            return TryLoad(AuthorityPath, AuthorityKeyPath);
        }

        try
        {
            return X509CertificateLoader.LoadCertificateFromFile(AuthorityPath);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // Missing or damaged: created again.
            return null;
        }
    }

    /// <summary>Without this check, a lock file that can't be written looks like one that another process holds.</summary>
    private void ThrowIfReadOnly()
    {
        var path = Path.Combine(directory, $".{Guid.NewGuid():N}.tmp");
        using var probe = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 1, FileOptions.DeleteOnClose);
    }

    private async Task<FileStream> LockAsync(CancellationToken cancellationToken)
    {
        var path = Path.Combine(directory, ".lock");
        var started = time.GetTimestamp();
        while (true)
        {
            try
            {
                // The system releases the lock when its holder ends.
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (time.GetElapsedTime(started) < LockPatience)
            {
                await Task.Delay(LockRetry, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private void Make()
    {
        var now = time.GetUtcNow();
        var from = now.AddMinutes(-5);
        var authority = TryLoadAuthority(needKey: true);
        try
        {
            if (authority is null || authority.NotBefore > from || authority.NotAfter < now + CertificateLifetime)
            {
                authority?.Dispose();
                authority = MakeAuthority(from, now + AuthorityLifetime);
            }

            MakeCertificate(authority, from, now + CertificateLifetime);
        }
        finally
        {
            authority?.Dispose();
        }
    }

    private X509Certificate2 MakeAuthority(DateTimeOffset from, DateTimeOffset until)
    {
        var (authority, key) = CertificateIssuer.CreateAuthority(AuthorityName, from, until);
        CertificateIssuer.Write(AuthorityKeyPath, key, isPrivate: !IsShared);
        CertificateIssuer.Write(AuthorityPath, authority.ExportCertificatePem());
        return authority;
    }

    private void MakeCertificate(X509Certificate2 authority, DateTimeOffset from, DateTimeOffset until)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        using var issued = CertificateIssuer.Issue(
            authority, "CN=RpcNet development", names, [CertificateIssuer.ServerAuthentication, CertificateIssuer.ClientAuthentication], from, until);
        CertificateIssuer.Write(KeyPath, issued.Key, isPrivate: !IsShared);
        CertificateIssuer.Write(CertificatePath, issued.Certificate.ExportCertificatePem());
    }
}
