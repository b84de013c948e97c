using System.Net;
using System.Text.RegularExpressions;

namespace RpcNet.Hosting.Certificates;

/// <summary>Tells the name of a service from the names that certificates of unrelated services have in common.</summary>
internal static partial class ServiceNames
{
    private static readonly string[] s_localLabels = ["localhost", "localhost#", "ip#-localhost", "ip#-loopback"];
    private static readonly string[] s_localDomains = [".localhost", ".docker.internal", ".containers.internal", ".minikube.internal"];

    /// <summary>Finds a DNS name that both certificates have, and that can be a service's.</summary>
    /// <param name="own">This node's certificate.</param>
    /// <param name="peer">The peer's.</param>
    /// <param name="machine">This machine's name. Names that differ from it only in numbers are those of other machines.</param>
    public static string? FindCommon(CertificateNames own, CertificateNames peer, string machine) => own.Dns.FirstOrDefault(name =>
        peer.Dns.Contains(name) && !IsOfMachine(name, machine) && !IsOfDomain(name, own) && !IsOfDomain(name, peer));

    /// <summary>Whether a name stands for a machine, so that the certificate of any service on it may have the name.</summary>
    public static bool IsOfMachine(string name, string machine) =>
        IPAddress.TryParse(name, out _)
        || s_localLabels.Append(PatternOf(machine)).Contains(PatternOf(name), StringComparer.OrdinalIgnoreCase)
        || s_localDomains.Any(domain => name.EndsWith(domain, StringComparison.OrdinalIgnoreCase));

    // Authorities add the domain itself to a wildcard certificate.
    private static bool IsOfDomain(string name, CertificateNames certificate) =>
        name.Contains('*', StringComparison.Ordinal) || certificate.Dns.Contains($"*.{name}");

    private static string PatternOf(string name) => Numbers().Replace(name.Split('.')[0], "#");

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Numbers();
}
