using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Gives the remedy when a peer isn't trusted because either side has development certificates.</summary>
/// <param name="environment">This process's environment.</param>
/// <param name="key">The path of the section Certificates.</param>
internal sealed class DevelopmentAdvice(IHostEnvironment environment, string key)
{
    /// <summary>The application name of the rpcnet tool's hosts, whose user doesn't choose an environment.</summary>
    public const string ToolName = "RpcNet.Cli";

    private bool IsTool => environment.ApplicationName == ToolName;

    /// <param name="complaint">Why the peer was refused.</param>
    /// <param name="peer">The peer's certificate.</param>
    /// <param name="roots">The trusted authorities; null for those of the system.</param>
    public string Explain(string complaint, X509Certificate2 peer, X509Certificate2Collection? roots)
    {
        // For example, a wrong name has nothing to do with the authority.
        if (!complaint.Contains("isn't trusted", StringComparison.Ordinal) || FindRemedy(peer, roots ?? []) is not { } remedy)
        {
            return complaint;
        }

        return $"{complaint.Replace($". {CertificateValidators.TrustAdvice}", "", StringComparison.Ordinal)}. {remedy}";
    }

    private static bool IsOfDevelopment(X509Certificate2 certificate) => certificate.Issuer == DevelopmentCertificates.AuthorityName;

    private string? FindRemedy(X509Certificate2 peer, X509Certificate2Collection roots)
    {
        var hasDevelopmentTrust = environment.IsDevelopment() && roots.Count > 0 && roots.All(IsOfDevelopment);
        if (!IsOfDevelopment(peer))
        {
            if (!hasDevelopmentTrust || IsTool)
            {
                return null;
            }

            return "This process runs in the Development environment and trusts only development certificates, but the peer has "
                + $"another certificate. Run both in the same environment, or set {key}:Directory or {key}:TrustedCaPath";
        }

        if (hasDevelopmentTrust)
        {
            return "It is a development certificate from another folder than this process's: "
                + $"set {key}:DevelopmentDirectory to one folder for both";
        }

        if (roots.Any(IsOfDevelopment))
        {
            // Somebody has chosen to trust a development authority.
            return null;
        }

        if (IsTool)
        {
            return "The server runs in the Development environment. Call it at localhost as the same user, without --certs and --ca";
        }

        if (environment.IsDevelopment())
        {
            return "The peer has a development certificate, but this process has configured certificates. "
                + "Remove them, or give the peer a certificate of the same authority";
        }

        return $"The peer runs in the Development environment, but this process runs in '{environment.EnvironmentName}'. "
            + "To develop, set DOTNET_ENVIRONMENT=Development for this process too. To deploy, give the peer a real certificate";
    }
}
