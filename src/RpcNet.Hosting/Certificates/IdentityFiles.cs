using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Input;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Loads a certificate with its private key and its intermediates. A failure names the setting, the cause and the remedy.</summary>
/// <param name="options">Which files.</param>
/// <param name="key">The configuration section of <paramref name="options"/>, for messages.</param>
/// <param name="root">What relative paths start from.</param>
internal sealed class IdentityFiles(RpcNetIdentityOptions options, string key, string root)
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";

    public string Setting => $"{key}:Path = '{options.Path}'";

    private string KeySetting => options.KeyPath is { Length: > 0 } ? $"{key}:KeyPath = '{options.KeyPath}'" : Setting;

    private bool HasPassword => options.Password is { Length: > 0 };

    /// <summary>A password from a file or a shell often ends with a line break.</summary>
    private IEnumerable<string?> Passwords => new[] { options.Password, options.Password is { } typed ? TypedText.Clean(typed) : null }.Distinct();

    /// <exception cref="RpcNetStartupException">The files can't be used.</exception>
    public TlsIdentity Load()
    {
        var file = CertificateFiles.Open(root, options.Path!, Setting);
        return file.Bundle is { } bundle ? LoadPkcs12(bundle) : LoadWithKey(file);
    }

    /// <summary>Returns the process's own certificate, without its key.</summary>
    /// <exception cref="RpcNetStartupException">The file can't be used.</exception>
    public X509Certificate2 LoadCertificate()
    {
        var file = CertificateFiles.Open(root, options.Path!, Setting);
        return file.Bundle is { } bundle ? LoadPkcs12(bundle).Certificate : ListLeaves(CertificateFiles.LoadCertificates(file, Setting))[0];
    }

    /// <summary>Returns the certificates that issued none of the others, and then the first one.</summary>
    private static List<X509Certificate2> ListLeaves(X509Certificate2Collection all) =>
        [.. all.Where(c => !all.Any(other => IssuedBy(other, c) && !IssuedBy(other, other))).Append(all[0]).Distinct()];

    private static bool IssuedBy(X509Certificate2 certificate, X509Certificate2 issuer) =>
        certificate.IssuerName.RawData.AsSpan().SequenceEqual(issuer.SubjectName.RawData);

    /// <summary>The intermediates as TLS sends them, each after what it issued (RFC 8446 section 4.4.2), whatever order the file has; no root.</summary>
    private static X509Certificate2[] ListIntermediates(X509Certificate2 leaf, X509Certificate2Collection all)
    {
        var left = all.Where(c => !IssuedBy(c, c) && c.Thumbprint != leaf.Thumbprint).DistinctBy(static c => c.Thumbprint).ToList();
        var chain = new List<X509Certificate2>();
        for (var last = leaf; left.Find(c => IssuedBy(last, c)) is { } issuer; last = issuer)
        {
            chain.Add(issuer);
            left.RemoveAll(c => ReferenceEquals(c, issuer));
        }

        return [.. chain, .. left];
    }

    /// <summary>Throws if Windows had no place for the key. Another key or password wouldn't help then.</summary>
    internal void ThrowIfStoreFailed(Exception e)
    {
        if (KeyImport.IsStoreFailure(e))
        {
            throw new RpcNetStartupException(
                $"{Setting}: Windows has no key store that the user {Environment.UserName} can write "
                + $"({CertificateFiles.Sentence(e)}); load the user's profile. On App Service, set "
                + "WEBSITE_LOAD_USER_PROFILE to 1. In IIS, set the application pool's Load User Profile to True.",
                e);
        }
    }

    private X509Certificate2Collection? OpenPkcs12(byte[] bundle, string? password, bool withKeys, ref Exception? failure)
    {
        try
        {
            var limits = new Pkcs12LoaderLimits(Pkcs12LoaderLimits.Defaults) { IgnorePrivateKeys = !withKeys };
            return KeyImport.Run(flags => X509CertificateLoader.LoadPkcs12Collection(bundle, password, flags, limits));
        }
        catch (CryptographicException e)
        {
            ThrowIfStoreFailed(e);
            failure ??= e;
            return null;
        }
    }

    private TlsIdentity LoadWithKey(CertificateFile file)
    {
        var all = CertificateFiles.LoadCertificates(file, Setting);
        var leaves = ListLeaves(all);
        var keyFile = options.KeyPath is { Length: > 0 } keyPath ? CertificateFiles.Open(root, keyPath, KeySetting) : file;
        var keys = keyFile.Keys.Where(k => (k.Label == CertificateFile.EncryptedKey) == HasPassword).ToList();
        Exception? failure = null;
        foreach (var (leaf, pem, password) in from leaf in leaves from found in keys from password in Passwords select (leaf, found.Pem, password))
        {
            try
            {
                using var attached = HasPassword
                    ? X509Certificate2.CreateFromEncryptedPem(leaf.ExportCertificatePem(), pem, password)
                    : X509Certificate2.CreateFromPem(leaf.ExportCertificatePem(), pem);

                // OpenSSL can export the key as it is, which saves deriving keys for PKCS #12 at every start.
                var certificate = OperatingSystem.IsLinux() ? new X509Certificate2(attached) : KeyImport.Copy(attached);
                return new TlsIdentity(certificate, ListIntermediates(leaf, all));
            }
            catch (Exception e) when (e is CryptographicException or ArgumentException)
            {
                ThrowIfStoreFailed(e);
                failure ??= e;
            }
        }

        CheckAlgorithm(leaves[0]);
        throw new RpcNetStartupException($"{KeySetting}: {Explain(keyFile, failure)}.", failure);
    }

    private string Explain(CertificateFile keyFile, Exception? failure) => (keyFile.Keys.Select(static k => k.Label).FirstOrDefault(), failure) switch
    {
        (null, _) when keyFile.HasLegacyEncryption =>
            "the key is encrypted in OpenSSL's traditional format (PKCS #1), which .NET can't read; convert it to PKCS #8 with `openssl pkcs8 -topk8 -in old.key -out new.key`",
        (null, _) when keyFile.Bundle is not null => $"this is a PKCS #12 file, which contains the certificate too; set it as {key}:Path and remove KeyPath",
        (null, _) => $"the file holds no private key in PEM; set {key}:KeyPath to the PEM file with the certificate's \"PRIVATE KEY\" block",
        ("OPENSSH PRIVATE KEY", _) => "the key is in OpenSSH's format; convert it with `ssh-keygen -p -m PKCS8 -f FILE`",
        (_, null) when HasPassword => $"the private key isn't encrypted, but {key}:Password is set; remove the password",
        (_, null) => $"the private key is encrypted; set {key}:Password",
        _ => $"{(HasPassword ? $"{key}:Password is wrong, or " : "")}the private key does not belong to the certificate {Setting} ({CertificateFiles.Sentence(failure)})",
    };

    private TlsIdentity LoadPkcs12(byte[] bundle)
    {
        if (options.KeyPath is { Length: > 0 })
        {
            throw new RpcNetStartupException($"{KeySetting}: {Setting} is a PKCS #12 file, which contains the private key; remove KeyPath.");
        }

        Exception? failure = null;
        var all = Open(withKeys: true);
        if (all?.FirstOrDefault(static c => c.HasPrivateKey) is { } leaf)
        {
            CheckAlgorithm(leaf);
            return new TlsIdentity(leaf, ListIntermediates(leaf, all));
        }

        if ((all ?? Open(withKeys: false)) is [_, ..] certificates)
        {
            CheckAlgorithm(ListLeaves(certificates)[0]);
        }

        throw new RpcNetStartupException(
            all is not null ? $"{Setting}: the file holds no certificate with a private key."
            : HasPassword && OpenPkcs12(bundle, password: null, withKeys: true, ref failure) is not null
                ? $"{Setting}: the PKCS #12 file isn't encrypted, but {key}:Password is set; remove the password."
            : $"{Setting}: the PKCS #12 file can't be read; check {key}:Password ({CertificateFiles.Sentence(failure!)}).",
            failure);

        X509Certificate2Collection? Open(bool withKeys) =>
            Passwords.Select(password => OpenPkcs12(bundle, password, withKeys, ref failure)).FirstOrDefault(static opened => opened is not null);
    }

    private void CheckAlgorithm(X509Certificate2 certificate)
    {
        if (certificate.PublicKey.Oid is { Value: not (Rsa or EllipticCurve) } algorithm)
        {
            var name = algorithm.Value switch { "1.3.101.112" => "Ed25519", "1.3.101.113" => "Ed448", _ => algorithm.FriendlyName ?? algorithm.Value };
            throw new RpcNetStartupException($"{Setting}: the certificate's key is of the type {name}, which .NET's TLS can't use; issue one with an ECDSA or RSA key.");
        }
    }
}
