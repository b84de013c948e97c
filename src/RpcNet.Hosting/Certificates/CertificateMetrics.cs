using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Certificates;

/// <summary>Measures the time until the certificates expire that hosts present and trust.</summary>
internal static class CertificateMetrics
{
    private static readonly ConcurrentDictionary<object, (Func<CertificateSet> Read, TimeProvider Time)> s_hosts = new();

    // Some authorities put a serial number into the subject of each certificate.
    private static readonly LabelLimit s_subjects = new();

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
        var renewed = trusted.GroupBy(static c => c.Subject, static (_, all) => all.MaxBy(static c => c.NotAfter)!);
        return MeasureEarliest("own", presented).Concat(MeasureEarliest("trusted", renewed));

        IEnumerable<Measurement<double>> MeasureEarliest(string use, IEnumerable<X509Certificate2> certificates) => certificates
            .GroupBy(c => s_subjects.Apply(c.Subject, use), (subject, all) => Create(use, subject, all.Min(static c => c.NotAfter)));

        Measurement<double> Create(string use, string subject, DateTimeOffset end) =>
            new((end - now).TotalSeconds, new("rpcnet.certificate.use", use), new("rpcnet.certificate.subject", subject));
    }
}
