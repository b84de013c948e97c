using Microsoft.Extensions.Logging.Abstractions;

namespace RpcNet.Hosting.Certificates;

/// <summary>Lets an <see cref="Configuration.InspectedHost"/> without certificates call itself. Nobody else trusts them.</summary>
internal static class TemporaryCertificates
{
    public static async Task<CertificateSet> CreateAsync(CertificateReader reader, TimeProvider time, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("rpcnet-");
        try
        {
            var files = new DevelopmentCertificates(folder.FullName, time, NullLogger.Instance);
            await files.EnsureAsync(cancellationToken).ConfigureAwait(false);
            var options = new RpcNetOptions
            {
                Certificates = { Path = files.CertificatePath, KeyPath = files.KeyPath, TrustedCaPath = files.AuthorityPath },
            };
            var sources = CertificateSources.From(options, new Dictionary<string, RpcClientOptions>());
            List<string> problems = [];
            return await reader.ReadAsync(sources, null, problems, cancellationToken).ConfigureAwait(false)
                ?? throw new RpcNetStartupException(problems);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
