using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Reads all certificates and authorities that are configured, and detects whether a source has changed.</summary>
/// <param name="root">What relative paths start from.</param>
/// <param name="stores">The names of the operating system's stores to search.</param>
/// <param name="member">Whether this process is a member of a cluster.</param>
/// <param name="accepted">Receives the chains that are accepted.</param>
/// <param name="time">The clock.</param>
internal sealed class CertificateReader(string root, IReadOnlyList<string> stores, bool member, AcceptedChains accepted, TimeProvider time)
{
    private static string Key => $"{RpcNetOptions.SectionName}:Certificates";

    /// <summary>Reads everything.</summary>
    /// <param name="sources">The options.</param>
    /// <param name="last">What was read the last time; null at the start.</param>
    /// <param name="problems">Receives what can't be used: setting, value, remedy.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <returns>Null when there was a problem.</returns>
    public async Task<CertificateSet?> ReadAsync(
        CertificateSources sources, CertificateSet? last, List<string> problems, CancellationToken cancellationToken)
    {
        var before = problems.Count;
        var options = sources.Process;
        var own = await IdentityAsync(options, Key, problems, cancellationToken).ConfigureAwait(false);
        var names = await ReadNamesAsync(options.Names, problems, cancellationToken).ConfigureAwait(false);
        var roots = SharesClosedFolder(options) ? null : Roots(options.TrustedCaPath, Key, problems);
        var clusterRoots = Roots(options.Cluster.TrustedCaPath, $"{Key}:Cluster", problems) ?? roots;
        var caller = options.Client is { Length: > 0 } client ? names.GetValueOrDefault(client)?.Identity : AsClient(own);
        var identities = names.Values.Select(static n => n.Identity).Append(own).OfType<TlsIdentity>();
        var trusted = names.Values.Select(static n => n.Roots).Append(roots).Append(clusterRoots).SelectMany(static r => r ?? []).ToList();
        var authorities = trusted.Concat(identities.SelectMany(static i => i.Intermediates)).ToList();
        var forMembers = names.GetValueOrDefault(options.Cluster.TargetHost ?? "")?.Identity ?? own;
        var revoked = RevocationFiles.Read(sources, root, authorities, last?.Revoked, time.GetUtcNow());

        // While the process runs, an unusable list doesn't keep new certificates from being used.
        if (last is null)
        {
            problems.AddRange(revoked.Problems);
        }

        var set = new CertificateSet(sources, accepted, time)
        {
            Names = names,
            Own = own,
            Client = caller,
            Roots = roots,
            ClusterRoots = clusterRoots,
            Authorities = trusted.Select(static a => a.Thumbprint).ToHashSet(),
            Members = new MemberRules(
                sources.Cluster.ClusterName ?? ClusterOptions.DefaultClusterName,
                options.Cluster,
                [.. new[] { forMembers, caller }.OfType<TlsIdentity>().Select(static i => i.Certificate).Distinct()],
                last?.Members),
            Issuers = authorities,
            Revoked = revoked,
        };
        var mustProveMembership = problems.Count == before && member && !options.Cluster.AllowAnonymous;
        if (mustProveMembership && set.Client is null && own is { } lacking)
        {
            problems.Add(
                $"{Key}:Path = '{options.Path}': the certificate '{lacking.Certificate.Subject}' lacks the client authentication usage, which members "
                + $"of a cluster need; use one that has it, or set {Key}:Client to the name of one.");
        }
        else if (mustProveMembership)
        {
            CheckMembership(sources, set, problems);
        }

        return problems.Count == before ? set : null;
    }

    /// <summary>Returns the same certificates with the current revocation lists, if those can be used.</summary>
    public CertificateSet UpdateRevocations(CertificateSources sources, CertificateSet set, List<string> problems)
    {
        var revoked = RevocationFiles.Read(sources, root, set.Issuers, set.Revoked, time.GetUtcNow());
        problems.AddRange(revoked.Problems);
        return set.With(revoked);
    }

    /// <summary>Checks that this process accepts its own certificates, since the other members have the same rules.</summary>
    private static void CheckMembership(CertificateSources sources, CertificateSet set, List<string> problems)
    {
        var options = sources.Process;
        var name = options.Cluster.TargetHost is { Length: > 0 } common ? common : null;
        foreach (var (identity, target) in new[] { (set.ForServer(name), name ?? "127.0.0.1"), (set.Client, null) })
        {
            if (identity is null)
            {
                continue;
            }

            var member = MemberName.Find(identity.Certificate);
            if (member is not null && sources.Cluster.ClusterName is { } cluster && !member.IsOf(cluster))
            {
                problems.Add(
                    $"{RpcNetOptions.SectionName}:Cluster:ClusterName = '{cluster}': the certificate '{identity.Certificate.Subject}' is for the cluster "
                    + $"'{member.Cluster}'. Remove the setting, or use a certificate for this cluster.");
                return;
            }

            if (member is not null && member.NodeId.Value != sources.Cluster.NodeId)
            {
                problems.Add(
                    $"{RpcNetOptions.SectionName}:Cluster:NodeId = '{sources.Cluster.NodeId}': the certificate '{identity.Certificate.Subject}' is that of "
                    + $"node '{member.NodeId}'. Set the same id, or use a certificate for this node.");
                return;
            }

            if (target is not null && !CertificateFiles.Allows(identity.Certificate, CertificateIssuer.ServerAuthentication))
            {
                problems.Add(
                    $"{Key}:Path = '{options.Path}': the certificate '{identity.Certificate.Subject}' lacks the server authentication usage, as those of clients "
                    + "and operators do. A member needs both usages. "
                    + "To make it a member, run `rpcnet certs issue NAME --member --force`.");
                return;
            }

            if (set.Identify(new(identity.Certificate, identity.Intermediates, target, null)).Refusal is { } complaint)
            {
                problems.Add(name is not null && !ServerNames.IsIn(identity.Certificate, name, allowWildcards: true, allowCommonName: true)
                    ? $"{Key}:Cluster:TargetHost = '{name}': {complaint}. Set a name that the certificates of all members are valid for."
                    : $"{(options.Cluster.TrustedCaPath is { Length: > 0 } own ? $"{Key}:Cluster:TrustedCaPath = '{own}'" : $"{Key}:TrustedCaPath = '{options.TrustedCaPath}'")}: "
                        + $"with it, the other members would refuse this one: {complaint}.");
                return;
            }

            if (set.Members.RefuseUnstated(identity.Certificate, set.ClusterRoots ?? []) is { } unstated)
            {
                problems.Add(unstated);
                return;
            }
        }
    }

    /// <summary>Returns stamps of all sources: when they are equal to earlier ones, nothing has changed.</summary>
    /// <param name="sources">The options.</param>
    /// <param name="revoked">The revocation lists in use, whose end of validity is also a change.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    public async Task<Dictionary<string, object>> StampAsync(CertificateSources sources, RevocationFiles? revoked, CancellationToken cancellationToken)
    {
        var stamps = new Dictionary<string, object>(StringComparer.Ordinal) { [nameof(revoked)] = revoked?.NextUpdate < time.GetUtcNow() };
        foreach (var path in sources.Paths.Concat(RevocationFiles.ListPlaces(sources, root)))
        {
            stamps[path] = Stamp(CertificateFiles.Resolve(root, path));
        }

        foreach (var (identity, index) in sources.Identities.Select(static (identity, index) => (identity, index)))
        {
            if (identity.HasIdentity && identity.Path is not { Length: > 0 })
            {
                stamps[$"{index}"] = await ThumbprintAsync(identity, cancellationToken).ConfigureAwait(false);
            }
        }

        return stamps;
    }

    private static TlsIdentity? AsClient(TlsIdentity? identity) =>
        identity is not null && CertificateFiles.AllowsClientAuthentication(identity.Certificate) ? identity : null;

    private static (DateTime WriteTime, long Length, string Hash) Stamp(string path)
    {
        try
        {
            // A pipe, such as /dev/stdin, can be read only once.
            if (!File.Exists(path) || (new FileInfo(path) is var info && (info.ResolveLinkTarget(returnFinalTarget: true) ?? info) is FileInfo { Exists: true, Length: 0 }))
            {
                return default;
            }

            // Opening the file follows links as reading does. ResolveLinkTarget gets a relative link wrong if its folder is a link too.
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);

            // A renewed certificate often has the same length, and some deployments give all files the same time.
            Span<byte> start = stackalloc byte[16 * 1024];
            var hash = SHA256.HashData(start[..RandomAccess.Read(file, start, fileOffset: 0)]);
            return (File.GetLastWriteTimeUtc(file), RandomAccess.GetLength(file), Convert.ToHexString(hash));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            // Reading the file reports what's wrong.
            return default;
        }
    }

    private static async Task<TlsIdentity> AskAsync(
        Func<CancellationToken, ValueTask<TlsIdentity>> callback, string key, CancellationToken cancellationToken)
    {
        try
        {
            return await callback(cancellationToken).ConfigureAwait(false)
                ?? throw new RpcNetStartupException($"{key}: the callback given to UseCallback returned no certificate; it must return one or throw.");
        }
        catch (Exception e) when (e is not RpcNetStartupException)
        {
            // Any other cancellation is a failure of the source, such as a timeout of HttpClient.
            cancellationToken.ThrowIfCancellationRequested();
            throw new RpcNetStartupException($"{key}: the callback given to UseCallback failed ({CertificateFiles.Sentence(e)}); check the source that it reads.", e);
        }
    }

    private async Task<Dictionary<string, NamedCertificate>> ReadNamesAsync(
        IDictionary<string, RpcNetIdentityOptions> sections, List<string> problems, CancellationToken cancellationToken)
    {
        var all = new Dictionary<string, NamedCertificate>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, options) in sections)
        {
            var key = $"{Key}:Names:{name}";
            all[name] = new NamedCertificate(
                await IdentityAsync(options, key, problems, cancellationToken).ConfigureAwait(false), Roots(options.TrustedCaPath, key, problems));
        }

        return all;
    }

    /// <summary>Returns the thumbprint, or why there is no certificate.</summary>
    private async Task<string> ThumbprintAsync(RpcNetIdentityOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return options.GetCallback() is { } callback
                ? (await AskAsync(callback, key: "", cancellationToken).ConfigureAwait(false)).Certificate.Thumbprint
                : CertificateStores.Find(options, stores, key: "", time.GetUtcNow()).Thumbprint;
        }
        catch (RpcNetStartupException e)
        {
            return e.Message;
        }
    }

    private async Task<TlsIdentity?> IdentityAsync(
        RpcNetIdentityOptions options, string key, List<string> problems, CancellationToken cancellationToken)
    {
        try
        {
            if (options.GetCallback() is { } callback)
            {
                var given = await AskAsync(callback, key, cancellationToken).ConfigureAwait(false);
                CertificateFiles.CheckValidity(given.Certificate, $"{key} (UseCallback)", time.GetUtcNow());
                return given;
            }

            return options switch
            {
                { Path.Length: > 0 } => CertificateFiles.LoadIdentity(options, key, root, time.GetUtcNow()),
                { IsInStore: true } => CertificateStores.Load(options, stores, key, time.GetUtcNow()),
                _ => null,
            };
        }
        catch (RpcNetStartupException e)
        {
            problems.AddRange(e.Problems);
            return null;
        }
    }

    /// <summary>Whether the authority is in a folder that has already been reported for the identity.</summary>
    private bool SharesClosedFolder(RpcNetCertificateOptions options) =>
        options is { Path: { Length: > 0 } identity, TrustedCaPath: { Length: > 0 } authority }
        && FileAccessCheck.FindClosedFolder(CertificateFiles.Resolve(root, identity)) is { } closed
        && closed == FileAccessCheck.FindClosedFolder(CertificateFiles.Resolve(root, authority));

    private X509Certificate2Collection? Roots(string? path, string key, List<string> problems)
    {
        try
        {
            return path is { Length: > 0 } ? CertificateFiles.LoadAuthorities(path, key, root, time.GetUtcNow()) : null;
        }
        catch (RpcNetStartupException e)
        {
            problems.AddRange(e.Problems);
            return null;
        }
    }
}
