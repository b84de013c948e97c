using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Authorization;

/// <summary>Makes room for tokens and forwarded users. It runs before the configuration is bound, so a setting overrides it.</summary>
internal sealed class TokenDefaults(IServiceProvider services) : IConfigureOptions<RpcNetOptions>
{
    /// <summary>Kestrel's default limit for the headers of a request.</summary>
    private const int TokenBytes = 32 * 1024;

    public void Configure(RpcNetOptions options)
    {
        var process = services.GetRequiredService<RpcNetRegistration>();
        var needsRoom = process.Servers.Values.Append(process.Server).Any(static s => s.AcceptsUsers)
            || services.GetService<IServiceProviderIsService>()?.IsService(typeof(IRpcAuthenticator)) == true;
        if (needsRoom && options.Server.MaxMetadataBytes == new RpcNetServerOptions().MaxMetadataBytes)
        {
            options.Server.MaxMetadataBytes += TokenBytes;
        }
    }
}
