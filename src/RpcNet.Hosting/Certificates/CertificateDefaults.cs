using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Certificates;

/// <summary>
/// Fills in what follows from other settings: the files in the folder for certificates, and the node id and cluster that the certificate names.
/// </summary>
/// <param name="registration">What the application has.</param>
/// <param name="environment">The host's; null where options are read without a host.</param>
/// <param name="time">The clock.</param>
internal sealed class CertificateDefaults(RpcNetRegistration registration, IHostEnvironment? environment, TimeProvider time) : IPostConfigureOptions<RpcNetOptions>
{
    public void PostConfigure(string? name, RpcNetOptions options)
    {
        if (environment is null)
        {
            return;
        }

        UseFolder(options.Certificates, environment);
        if (registration.HasCluster
            && options.Certificates is { Path: { Length: > 0 } path, TrustedCaPath: null or "", Cluster: { TrustedCaPath: null or "", AllowAnonymous: false } }
            && IsSelfSigned(environment.ContentRootPath, path))
        {
            options.Certificates.TrustedCaPath = path;
        }

        if (registration.HasCluster
            && (options.Cluster.NodeId is null || options.Cluster.ClusterName is null)
            && FindName(options.Certificates, environment.ContentRootPath) is { } member)
        {
            options.Cluster.NodeId ??= member.NodeId.Value;
            options.Cluster.ClusterName ??= member.Cluster;
        }
    }

    /// <summary>Uses the folder's files for settings that aren't set. In the Development environment, only a configured folder counts.</summary>
    private static void UseFolder(RpcNetCertificateOptions options, IHostEnvironment environment)
    {
        var isConfigured = options.Directory is { Length: > 0 };
        if (options.HasIdentity || options.TrustedCaPath is { Length: > 0 } || (!isConfigured && environment.IsDevelopment()))
        {
            return;
        }

        var folder = isConfigured ? options.Directory! : CertificateFolder.Default;
        var authority = Path.Combine(folder, CertificateFolder.Authority);
        if (Exists(CertificateFolder.Certificate) || (isConfigured && !Exists(CertificateFolder.Authority)))
        {
            options.Path = Path.Combine(folder, CertificateFolder.Certificate);
            options.KeyPath = Path.Combine(folder, CertificateFolder.Key);
            options.TrustedCaPath = !Exists(CertificateFolder.Authority) && IsSelfSigned(environment.ContentRootPath, options.Path) ? options.Path : authority;
        }
        else if (Exists(CertificateFolder.Authority))
        {
            options.TrustedCaPath = authority;
        }

        if (options.RevocationListPath is null && Exists(CertificateFolder.RevocationList))
        {
            options.RevocationListPath = Path.Combine(folder, CertificateFolder.RevocationList);
        }

        bool Exists(string file) => File.Exists(CertificateFiles.Resolve(environment.ContentRootPath, Path.Combine(folder, file)));
    }

    /// <summary>Whether a PEM file has one certificate, which is its own authority.</summary>
    private static bool IsSelfSigned(string root, string path)
    {
        var all = new X509Certificate2Collection();
        try
        {
            all.ImportFromPemFile(CertificateFiles.Resolve(root, path));
            return all is [var only] && only.Subject == only.Issuer;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            // Loading the certificates reports it.
            return false;
        }
        finally
        {
            foreach (var certificate in all)
            {
                certificate.Dispose();
            }
        }
    }

    /// <summary>What can't be read here is reported when the certificates are loaded.</summary>
    private MemberName? FindName(RpcNetCertificateOptions options, string root)
    {
        try
        {
            using var certificate = options switch
            {
                { Path: { Length: > 0 } path } => Read(CertificateFiles.Resolve(root, path), options.Password),
                { IsInStore: true } => CertificateStores.Find(options, CertificateStores.DefaultNames, key: "", time.GetUtcNow()),
                _ => null,
            };
            return MemberName.Find(certificate);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or RpcNetStartupException)
        {
            return null;
        }
    }

    private static X509Certificate2 Read(string path, string? password) => X509Certificate2.GetCertContentType(path) == X509ContentType.Pkcs12
        ? X509CertificateLoader.LoadPkcs12FromFile(path, password)
        : X509CertificateLoader.LoadCertificateFromFile(path);
}
