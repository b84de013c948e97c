using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Authorization;

/// <summary>Makes room for tokens in a process that accepts them. It runs before the configuration is bound, so a setting overrides it.</summary>
internal sealed class TokenDefaults(IServiceProvider services) : IConfigureOptions<RpcNetOptions>
{
    /// <summary>Kestrel's default limit for the headers of a request.</summary>
    private const int TokenBytes = 32 * 1024;

    public void Configure(RpcNetOptions options)
    {
        if (options.Server.MaxMetadataBytes == new RpcNetServerOptions().MaxMetadataBytes
            && services.GetService<IServiceProviderIsService>()?.IsService(typeof(IRpcAuthenticator)) == true)
        {
            options.Server.MaxMetadataBytes += TokenBytes;
        }
    }
}
