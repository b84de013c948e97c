using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports;

/// <summary>Common validators for peer certificates: issuer, validity, usage and name.</summary>
public static class CertificateValidators
{
    /// <summary>Ends the complaint about an unknown authority. A host replaces it where it knows a better remedy.</summary>
    internal const string TrustAdvice = "Trust this authority, or add its certificate to the peer's certificate file";

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>Accepts certificates that the operating system trusts. A server's certificate must have the name of the target.</summary>
    public static PeerCertificateValidator SystemTrust { get; } = context => Validate(context, customRoots: null, checksName: true, refuse: null);

    /// <summary>
    /// Accepts certificates that were issued by one of <paramref name="roots"/>. These can also be intermediate or self-signed certificates. A
    /// server's certificate must have the name of the target.
    /// </summary>
    /// <param name="roots">Returns the authorities to trust.</param>
    /// <param name="refuse">
    /// Called for each certificate of the chain. Returns why it isn't accepted, for example because it's revoked, or null.
    /// </param>
    public static PeerCertificateValidator CustomTrust(Func<X509Certificate2Collection> roots, Func<X509Certificate2, string?>? refuse = null)
    {
        ArgumentNullException.ThrowIfNull(roots);
        return context => Validate(context, roots(), checksName: true, refuse);
    }

    /// <summary>
    /// Does the same as <see cref="CustomTrust"/> but doesn't check names. It's for members of a cluster: their addresses change, and the caller
    /// decides by other rules who is a member.
    /// </summary>
    /// <param name="roots">Returns the authorities to trust.</param>
    /// <param name="refuse">As in <see cref="CustomTrust"/>.</param>
    public static PeerCertificateValidator MemberTrust(Func<X509Certificate2Collection> roots, Func<X509Certificate2, string?>? refuse = null)
    {
        ArgumentNullException.ThrowIfNull(roots);
        return context => Validate(context, roots(), checksName: false, refuse);
    }

    private static string? Validate(
        PeerCertificateContext context, X509Certificate2Collection? customRoots, bool checksName, Func<X509Certificate2, string?>? refuse)
    {
        if (checksName && context.TargetHost is { } host && !IsValidFor(context.Certificate, ServerNames.ToAscii(host)))
        {
            return $"the certificate '{context.Certificate.Subject}' isn't valid for the name '{host}'{NamesOf(context.Certificate)}";
        }

        using var chain = new X509Chain();
        var policy = chain.ChainPolicy;
        policy.RevocationMode = X509RevocationMode.NoCheck;
        policy.DisableCertificateDownloads = true;
        policy.ApplicationPolicy.Add(new Oid(context.TargetHost is null ? ClientAuthentication : ServerAuthentication));
        foreach (var intermediate in context.Intermediates)
        {
            policy.ExtraStore.Add(intermediate);
        }

        if (customRoots is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(customRoots);
        }

        try
        {
            return !chain.Build(context.Certificate) && !EndsAtATrustedIntermediate(chain, customRoots)
                ? $"the certificate '{context.Certificate.Subject}' isn't trusted: {Explain(chain)}"
                : refuse is null ? null
                : chain.ChainElements.Select(e => refuse(e.Certificate)).FirstOrDefault(static reason => reason is not null);
        }
        catch (CryptographicException e)
        {
            return $"the certificate '{context.Certificate.Subject}' can't be checked: {e.Message}";
        }
        finally
        {
            foreach (var element in chain.ChainElements)
            {
                if (!ReferenceEquals(element.Certificate, context.Certificate))
                {
                    element.Certificate.Dispose();
                }
            }
        }
    }

    private static bool IsValidFor(X509Certificate2 certificate, string host) => ServerNames.IsIn(certificate, host, allowWildcards: true, allowCommonName: true);

    /// <summary>
    /// Any certificate can be a trust anchor (RFC 5280 section 6.1.1), but .NET only accepts a self-signed one. All signatures up to the anchor
    /// have been checked.
    /// </summary>
    private static bool EndsAtATrustedIntermediate(X509Chain chain, X509Certificate2Collection? roots) =>
        roots is not null
        && chain.ChainStatus.All(static s => s.Status == X509ChainStatusFlags.PartialChain)
        && chain.ChainElements.Any(e => roots.Any(root => root.RawDataMemory.Span.SequenceEqual(e.Certificate.RawDataMemory.Span)));

    private static string Explain(X509Chain chain)
    {
        if (chain.ChainStatus.Any(static s => s.Status == X509ChainStatusFlags.PartialChain) && chain.ChainElements.Count > 0)
        {
            var last = chain.ChainElements[^1].Certificate;
            return $"'{last.Issuer}', which issued {(chain.ChainElements.Count == 1 ? "it" : $"'{last.Subject}'")}, is neither trusted nor sent by the peer. "
                + TrustAdvice;
        }

        return string.Join("; ", chain.ChainStatus.Select(static s => s.StatusInformation.Trim()));
    }

    private static string NamesOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static e => e.EnumerateDnsNames()).Take(4).ToList();
        return names.Count == 0 ? string.Empty : $", only for {string.Join(", ", names)}. Use one of these names in the address, or set it as the client's TargetHost (RpcNet:Clients:<name>:TargetHost)";
    }
}
