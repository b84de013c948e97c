using RpcNet.Cluster;

namespace RpcNet.Hosting.Certificates;

/// <summary>Which certificates are configured, and which of them servers and clients refer to.</summary>
/// <param name="Process">The section RpcNet:Certificates.</param>
/// <param name="Servers">The certificates' names by those of servers; without the servers that use the process's.</param>
/// <param name="Clients">The certificates' names by those of clients; without the clients that use the process's.</param>
/// <param name="Cluster">The section RpcNet:Cluster, for the node that the certificate may name.</param>
internal sealed record CertificateSources(
    RpcNetCertificateOptions Process, IReadOnlyDictionary<string, string> Servers, IReadOnlyDictionary<string, string> Clients, ClusterOptions Cluster)
{
    public IEnumerable<RpcNetIdentityOptions> Identities => Process.Names.Values.Prepend(Process);

    /// <summary>All files, as they are written in the configuration.</summary>
    public IEnumerable<string> Paths => Identities.SelectMany(static i => new[] { i.Path, i.KeyPath, i.TrustedCaPath })
        .Append(Process.Cluster.TrustedCaPath)
        .Append(Process.RevocationListPath)
        .OfType<string>()
        .Where(static p => p.Length > 0)
        .Distinct(StringComparer.Ordinal);

    public static CertificateSources From(RpcNetOptions options, IReadOnlyDictionary<string, RpcClientOptions> clients) => new(
        options.Certificates,
        References(options.Servers.Select(static s => (s.Key, s.Value.Certificate))),
        References(clients.Select(static c => (c.Key, c.Value.Certificate))),
        options.Cluster);

    private static Dictionary<string, string> References(IEnumerable<(string Name, string? Certificate)> all) =>
        all.Where(static r => r.Certificate is { Length: > 0 }).ToDictionary(static r => r.Name, static r => r.Certificate!, StringComparer.OrdinalIgnoreCase);
}
