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
            && FindName(options.Certificates, environment.ContentRootPath, MemberName.Find) is { } member)
        {
            options.Cluster.NodeId ??= member.NodeId.Value;
            options.Cluster.ClusterName ??= member.Cluster;
        }

        if (registration.IsAgent)
        {
            options.Cluster.ClusterName ??= FindName(options.Certificates, environment.ContentRootPath, AgentName.Find)?.Cluster;
        }
    }

    /// <summary>Uses the folder's files for settings that aren't set. In the Development environment, only a configured folder counts.</summary>
    private void UseFolder(RpcNetCertificateOptions options, IHostEnvironment host)
    {
        var isConfigured = options.Directory is { Length: > 0 };
        var hasAuthority = options.TrustedCaPath is { Length: > 0 };
        var serves = registration.HasServer || registration.Servers.Count > 0;
        if (!isConfigured && (options.HasIdentity || (hasAuthority && !serves) || host.IsDevelopment()))
        {
            return;
        }

        var folder = isConfigured ? options.Directory! : CertificateFolder.Default;
        var closed = FileAccessCheck.FindClosedFolder(Resolve(CertificateFolder.Certificate));
        var isNeeded = closed is not null ? serves || (isConfigured && !hasAuthority) : isConfigured && (hasAuthority ? serves : !Exists(CertificateFolder.Authority));
        var authority = Path.Combine(folder, CertificateFolder.Authority);
        if (!options.HasIdentity && (isNeeded || Exists(CertificateFolder.Certificate)))
        {
            options.Path = Path.Combine(folder, CertificateFolder.Certificate);
            options.KeyPath = Path.Combine(folder, CertificateFolder.Key);
            options.TrustedCaPath = hasAuthority ? options.TrustedCaPath
                : !Exists(CertificateFolder.Authority) && IsSelfSigned(host.ContentRootPath, options.Path) ? options.Path
                : authority;
        }
        else if (!hasAuthority && Exists(CertificateFolder.Authority))
        {
            options.TrustedCaPath = authority;
        }
        else
        {
            options.ClosedFolder = closed;
        }

        string Resolve(string file) => CertificateFiles.Resolve(host.ContentRootPath, Path.Combine(folder, file));

        bool Exists(string file) => File.Exists(Resolve(file));
    }

    /// <summary>Whether a file has one certificate, which is its own authority.</summary>
    private static bool IsSelfSigned(string root, string path)
    {
        try
        {
            var all = CertificateFiles.LoadCertificates(CertificateFiles.Open(root, path, setting: ""), setting: "").ToList();
            var isSelfSigned = all is [var only] && only.Subject == only.Issuer;
            all.ForEach(static certificate => certificate.Dispose());
            return isSelfSigned;
        }
        catch (RpcNetStartupException)
        {
            // Loading the certificates reports it.
            return false;
        }
    }

    /// <summary>What can't be read here is reported when the certificates are loaded.</summary>
    private T? FindName<T>(RpcNetCertificateOptions options, string root, Func<X509Certificate2?, T?> read)
        where T : class
    {
        try
        {
            using var certificate = options switch
            {
                { Path.Length: > 0 } => new IdentityFiles(options, key: "", root).LoadCertificate(),
                { IsInStore: true } => CertificateStores.Find(options, CertificateStores.DefaultNames, key: "", time.GetUtcNow()),
                _ => null,
            };
            return read(certificate);
        }
        catch (Exception e) when (e is CryptographicException or RpcNetStartupException)
        {
            return null;
        }
    }
}
