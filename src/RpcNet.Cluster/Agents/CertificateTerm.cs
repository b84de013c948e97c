using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Cluster.Agents;

/// <summary>The time in which an agent's certificate is valid.</summary>
internal sealed record CertificateTerm(DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    private static readonly TimeSpan s_longestNotice = TimeSpan.FromDays(14);

    /// <summary>When the renewal is overdue. Issuers renew a short-lived certificate before the last quarter of its life.</summary>
    public DateTimeOffset RenewBy => NotAfter - TimeSpan.FromTicks(Math.Min(s_longestNotice.Ticks, (NotAfter - NotBefore).Ticks / 4));

    public static CertificateTerm Of(X509Certificate2 certificate) =>
        new(certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());

    public static CertificateTerm Read(BinaryReader fields) =>
        new(DateTimeOffset.FromUnixTimeSeconds(fields.ReadInt64()), DateTimeOffset.FromUnixTimeSeconds(fields.ReadInt64()));

    public void Write(BinaryWriter writer)
    {
        writer.Write(NotBefore.ToUnixTimeSeconds());
        writer.Write(NotAfter.ToUnixTimeSeconds());
    }
}
