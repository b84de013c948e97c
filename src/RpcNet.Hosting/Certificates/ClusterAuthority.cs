using System.Net;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Hosting.Certificates;
using RpcNet.Input;

namespace RpcNet.Hosting;

/// <summary>
/// A cluster's own certificate authority, kept in a folder: for teams without another one. The tool <c>rpcnet certs</c> uses it.
/// </summary>
/// <remarks>
/// The folder contains ca.crt, ca.key, ca.crl (the revoked certificates), and the certificates issued. Anyone who can read ca.key can join the
/// cluster under any name, so keep the folder away from the machines that run members. Not thread-safe.
/// </remarks>
public sealed class ClusterAuthority : IDisposable
{
    internal const string Organization = "RpcNet cluster authority";

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);

    private readonly string _directory;
    private readonly TimeProvider _time;

    private ClusterAuthority(string directory, X509Certificate2 certificate, TimeProvider time)
    {
        (_directory, Certificate, _time) = (directory, certificate, time);
        Cluster = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
        Records = new IssuedRecords(directory);
    }

    /// <summary>How long the certificates of members and clients are valid unless something else is asked for: 825 days.</summary>
    public static TimeSpan DefaultValidity { get; } = TimeSpan.FromDays(825);

    /// <summary>The cluster's name.</summary>
    public string Cluster { get; }

    /// <summary>The authority's certificate with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    internal IssuedRecords Records { get; }

    /// <summary>Creates an authority that is valid for ten years.</summary>
    /// <param name="directory">The folder; it's created if it doesn't exist.</param>
    /// <param name="cluster">The cluster's name: a lower-case letter, then lower-case letters, digits, '.', '-' and '_'.</param>
    /// <param name="overwrite">Whether to replace an authority in the folder. Certificates that it has issued become invalid.</param>
    /// <param name="timeProvider">The clock; null for the system's.</param>
    /// <exception cref="ArgumentException">The cluster's name isn't valid.</exception>
    /// <exception cref="IOException">The folder already has an authority, or can't be written.</exception>
    public static ClusterAuthority Create(
        string directory, string cluster = ClusterOptions.DefaultClusterName, bool overwrite = false, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(directory);
        ThrowIfInvalid(cluster, nameof(cluster), isCluster: true);
        var time = timeProvider ?? TimeProvider.System;
        var now = time.GetUtcNow();
        Prepare(directory, CertificateFolder.AuthorityKey, overwrite, isPrivate: true);
        var (certificate, key) = CertificateIssuer.CreateAuthority($"CN={cluster}, O={Organization}", now - ClockSkew, now + Lifetime);
        CertificateIssuer.Write(Path.Combine(directory, CertificateFolder.AuthorityKey), key, isPrivate: true);
        CertificateIssuer.Write(Path.Combine(directory, CertificateFolder.Authority), certificate.ExportCertificatePem());
        var authority = new ClusterAuthority(directory, certificate, time);
        authority.WriteRevocationList(new CertificateRevocationListBuilder(), BigInteger.One);
        authority.Records.Create();
        return authority;
    }

    /// <summary>Opens the authority in a folder.</summary>
    /// <param name="directory">The folder.</param>
    /// <param name="timeProvider">The clock; null for the system's.</param>
    /// <exception cref="IOException">The folder has no authority, or can't be read.</exception>
    /// <exception cref="CryptographicException">The files are damaged.</exception>
    public static ClusterAuthority Open(string directory, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(directory);
        return new ClusterAuthority(
            directory,
            X509Certificate2.CreateFromPemFile(Path.Combine(directory, CertificateFolder.Authority), Path.Combine(directory, CertificateFolder.AuthorityKey)),
            timeProvider ?? TimeProvider.System);
    }

    /// <summary>
    /// Issues a member's identity and writes it to a folder, which <c>AddRpcNet()</c> finds if it's "certs" below the content root. The process's
    /// node id is then <paramref name="node"/>, and no other process can use it.
    /// </summary>
    /// <param name="directory">The folder for tls.crt, tls.key, ca.crt and ca.crl. It's created if it doesn't exist.</param>
    /// <param name="node">The node id: a letter or digit, then letters, digits, '.', '-' and '_'.</param>
    /// <param name="hosts">
    /// Names and IP addresses at which clients call the process. The node id, localhost and the loopback addresses are added.
    /// </param>
    /// <param name="validity">How long it's valid; null for <see cref="DefaultValidity"/>.</param>
    /// <param name="overwrite">Whether to replace an identity in the folder, for example to renew it.</param>
    /// <returns>The certificate, without its key.</returns>
    /// <exception cref="ArgumentException">The node id or a host isn't valid.</exception>
    /// <exception cref="IOException">The folder already has an identity, or can't be written.</exception>
    public X509Certificate2 IssueMember(
        string directory, string node, IEnumerable<string>? hosts = null, TimeSpan? validity = null, bool overwrite = false)
    {
        ThrowIfInvalid(node, nameof(node));
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(new MemberName(Cluster, new NodeId(node)).ToString()));
        foreach (var host in new[] { node, "localhost", "127.0.0.1", "::1" }.Concat(hosts ?? []).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else if (Uri.CheckHostName(host) == UriHostNameType.Dns)
            {
                names.AddDnsName(host);
            }
            else if (host != node)
            {
                throw new ArgumentException($"'{host}' is neither a DNS name nor an IP address.", nameof(hosts));
            }
        }

        return Issue(directory, node, names, [CertificateIssuer.ServerAuthentication, CertificateIssuer.ClientAuthentication], validity, overwrite);
    }

    /// <summary>
    /// Issues the identity of a process that calls the cluster's members but can't join, and writes it to a folder as <see cref="IssueMember"/> does.
    /// </summary>
    /// <param name="directory">The folder.</param>
    /// <param name="name">The client's name, in the same characters as a node id.</param>
    /// <param name="validity">How long it's valid; null for <see cref="DefaultValidity"/>.</param>
    /// <param name="overwrite">Whether to replace an identity in the folder, for example to renew it.</param>
    /// <returns>The certificate, without its key.</returns>
    /// <exception cref="ArgumentException">The name isn't valid.</exception>
    /// <exception cref="IOException">The folder already has an identity, or can't be written.</exception>
    public X509Certificate2 IssueClient(string directory, string name, TimeSpan? validity = null, bool overwrite = false) =>
        IssueCaller(directory, "client", name, validity, overwrite);

    /// <summary>
    /// Issues the identity of a person or program that watches and controls the cluster, with the tool <c>rpcnet</c> for example, and writes it to a
    /// folder as <see cref="IssueMember"/> does. It can't join.
    /// </summary>
    /// <inheritdoc cref="IssueClient"/>
    public X509Certificate2 IssueOperator(string directory, string name, TimeSpan? validity = null, bool overwrite = false) =>
        IssueCaller(directory, "operator", name, validity, overwrite);

    /// <summary>
    /// Issues the identity of an agent, which serves calls through a member but can't join, and writes it to a folder as
    /// <see cref="IssueMember"/> does.
    /// </summary>
    /// <inheritdoc cref="IssueClient"/>
    public X509Certificate2 IssueAgent(string directory, string name, TimeSpan? validity = null, bool overwrite = false) =>
        IssueCaller(directory, "agent", name, validity, overwrite);

    /// <summary>
    /// Revokes all certificates that were issued to a member or client. Processes refuse them once they have the new ca.crl: copy it to their folders.
    /// </summary>
    /// <param name="name">The node id or the client's name.</param>
    /// <returns>How many certificates are revoked now that weren't before.</returns>
    /// <exception cref="IOException">The authority's folder can't be read or written.</exception>
    public int Revoke(string name)
    {
        ThrowIfInvalid(name, nameof(name));
        var path = Path.Combine(_directory, CertificateFolder.RevocationList);
        var lists = new CertificateFile(File.ReadAllBytes(path)).RevocationLists.ToList();
        if (lists.Count != 1)
        {
            throw new IOException($"{path} has {lists.Count} lists. It must have only the list of this authority.");
        }

        var list = CertificateRevocationListBuilder.Load(lists[0], out var number);
        var files = Records.FindRevocable(name);
        foreach (var file in files)
        {
            using var certificate = X509CertificateLoader.LoadCertificateFromFile(file);
            list.AddEntry(certificate, _time.GetUtcNow());
        }

        if (files.Length > 0)
        {
            WriteRevocationList(list, number + 1);
            Records.MarkRevoked(name);
        }

        return files.Length;
    }

    /// <inheritdoc/>
    public void Dispose() => Certificate.Dispose();

    /// <summary>The names are also those of folders, and the cluster's is the host of a URI, which an IP address must not look like.</summary>
    private static void ThrowIfInvalid(string name, string parameter, bool isCluster = false)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        var isValid = name.Length is > 0 and <= NodeId.MaxLength
            && (isCluster ? char.IsAsciiLetterLower(name[0]) : char.IsAsciiLetterOrDigit(name[0]))
            && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-' or '_' || (char.IsAsciiLetterUpper(c) && !isCluster));
        if (!isValid)
        {
            throw new ArgumentException(
                isCluster
                    ? $"'{name}' can't be the name of a cluster with an authority. It must start with a lower-case letter and have up to {NodeId.MaxLength} "
                        + "lower-case letters, digits, '.', '-' or '_'."
                    : $"'{name}' can't be a name in a certificate. It must start with a letter or digit and have up to {NodeId.MaxLength} letters, digits, '.', '-' or '_'.",
                parameter);
        }
    }

    private static void Prepare(string directory, string key, bool overwrite, bool isPrivate)
    {
        var path = Path.Combine(directory, key);
        if (File.Exists(path) && !overwrite)
        {
            throw new IOException($"{path} already exists. To replace it, use --force (in code, overwrite: true).");
        }

        if (isPrivate)
        {
            PrivateFiles.CreateFolder(directory);
        }
        else
        {
            Directory.CreateDirectory(directory);
        }
    }

    private X509Certificate2 IssueCaller(string directory, string kind, string name, TimeSpan? validity, bool overwrite)
    {
        ThrowIfInvalid(name, nameof(name));
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri($"spiffe://{Cluster}/{kind}/{name}"));
        return Issue(directory, name, names, [CertificateIssuer.ClientAuthentication], validity, overwrite);
    }

    private X509Certificate2 Issue(
        string directory, string name, SubjectAlternativeNameBuilder names, OidCollection usages, TimeSpan? validity, bool overwrite)
    {
        ArgumentNullException.ThrowIfNull(directory);
        Prepare(directory, CertificateFolder.Key, overwrite, isPrivate: false);
        var now = _time.GetUtcNow();
        var until = now + (validity ?? DefaultValidity);
        var end = new DateTimeOffset(Certificate.NotAfter);
        var (certificate, key) = CertificateIssuer.Issue(Certificate, $"CN={name}", names, usages, now - ClockSkew, until < end ? until : end);
        Records.Add(name, certificate);
        CertificateIssuer.Write(Path.Combine(directory, CertificateFolder.Key), key, isPrivate: true);
        CertificateIssuer.Write(Path.Combine(directory, CertificateFolder.Certificate), certificate.ExportCertificatePem());
        CertificateIssuer.Write(Path.Combine(directory, CertificateFolder.Authority), Certificate.ExportCertificatePem());
        CertificateIssuer.Write(
            Path.Combine(directory, CertificateFolder.RevocationList), File.ReadAllText(Path.Combine(_directory, CertificateFolder.RevocationList)));

        // The key must not get into a repository with the rest of the project.
        CertificateIssuer.Write(Path.Combine(directory, ".gitignore"), "*\n");
        return certificate;
    }

    private void WriteRevocationList(CertificateRevocationListBuilder list, BigInteger number)
    {
        var der = list.Build(Certificate, number, Certificate.NotAfter, HashAlgorithmName.SHA256, thisUpdate: _time.GetUtcNow() - ClockSkew);
        CertificateIssuer.Write(Path.Combine(_directory, CertificateFolder.RevocationList), PemEncoding.WriteString("X509 CRL", der));
    }
}
