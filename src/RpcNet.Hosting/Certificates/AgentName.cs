using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>The name that a certificate gives an agent: <c>spiffe://&lt;cluster&gt;/agent/&lt;name&gt;</c>.</summary>
internal sealed record AgentName(string Cluster, string Name)
{
    /// <summary>
    /// Returns null unless the certificate is an agent's. An agent's certificate is for clients only, so that no process takes it
    /// for a server's or a member's, whatever its version. Other SPIFFE IDs with this path keep their meaning.
    /// </summary>
    public static AgentName? Find(X509Certificate2? certificate) =>
        certificate is null || CertificateFiles.Allows(certificate, CertificateIssuer.ServerAuthentication)
            ? null
            : CertificateUris.Read(certificate).Select(Parse).FirstOrDefault(static name => name is not null);

    /// <summary>Whether a caller is an agent. A company may have had such URIs in its own trust domain before.</summary>
    public static bool IsOfAgent(X509Certificate2? certificate, string? cluster) => Find(certificate) is { } agent
        && (agent.Cluster.Equals(cluster ?? ClusterOptions.DefaultClusterName, StringComparison.OrdinalIgnoreCase)
            || certificate!.Issuer == $"CN={agent.Cluster}, O={ClusterAuthority.Organization}");

    private static AgentName? Parse(string uri) =>
        uri.Split('/') is [var scheme, "", var cluster, "agent", var name] && scheme.Equals("spiffe:", StringComparison.OrdinalIgnoreCase)
            ? new AgentName(cluster, name)
            : null;
}
