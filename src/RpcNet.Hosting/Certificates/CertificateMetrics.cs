using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Certificates;

/// <summary>Measures the time until the certificates expire that hosts present and trust.</summary>
internal static class CertificateMetrics
{
    private static readonly ConcurrentDictionary<object, (Func<CertificateSet> Read, TimeProvider Time)> s_hosts = new();

    static CertificateMetrics() => RpcTelemetry.Meter.CreateObservableGauge(
        "rpcnet.certificate.time_to_expiry",
        static () => s_hosts.Values.SelectMany(static host => Measure(host.Read(), host.Time.GetUtcNow())),
        "s",
        "Time until a certificate expires; negative afterwards.");

    public static void Add(object host, Func<CertificateSet> read, TimeProvider time) => s_hosts[host] = (read, time);

    public static void Remove(object host) => s_hosts.TryRemove(host, out _);

    private static IEnumerable<Measurement<double>> Measure(CertificateSet set, DateTimeOffset now)
    {
        var presented = set.Identities.SelectMany(static identity => identity.Intermediates.Prepend(identity.Certificate));
        var trusted = set.Names.Values.Select(static named => named.Roots).Append(set.ClientRoots)
            .SelectMany(static roots => roots ?? []);

        // A renewed authority is trusted beside the old one for a while, often under the same subject.
        return presented.GroupBy(static c => c.Subject, (subject, all) => Create("own", subject, all.Min(static c => c.NotAfter)))
            .Concat(trusted.GroupBy(static c => c.Subject, (subject, all) => Create("trusted", subject, all.Max(static c => c.NotAfter))));

        Measurement<double> Create(string use, string subject, DateTimeOffset end) =>
            new((end - now).TotalSeconds, new("rpcnet.certificate.use", use), new("rpcnet.certificate.subject", subject));
    }
}
