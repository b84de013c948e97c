using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Client;

namespace RpcNet.Hosting;

/// <summary>Calls services from a program without a host, such as a console tool.</summary>
/// <remarks>
/// Reads the same settings as a host, from <c>appsettings.json</c> and environment variables such as
/// <c>RpcNet__Certificates__TrustedCaPath</c>. They're read only once. Nothing is logged: the caller gets errors as exceptions.
/// </remarks>
public static class RpcClient
{
    private static readonly Lazy<Task<IRpcChannelFactory>> s_factory = new(CreateFactoryAsync);

    /// <summary>Connects to a target, with the QUIC engine available on this machine.</summary>
    /// <param name="target">
    /// The target, in the form of <see cref="RpcClientOptions.Target"/>, such as "10.0.0.5:16000" or "director:10.0.0.5:16000?role=worker".
    /// </param>
    /// <param name="configure">Sets other options.</param>
    /// <param name="cancellationToken">Cancels connecting.</param>
    /// <returns>The channel; the caller disposes it.</returns>
    /// <exception cref="ArgumentException">
    /// The target is malformed, or an option is out of its range. The message says what's allowed.
    /// </exception>
    /// <exception cref="RpcNetStartupException">
    /// A setting is invalid, or the configured engine isn't available. The message says what to do.
    /// </exception>
    /// <exception cref="RpcFaultException">Unavailable; the target can't be reached. The message says why.</exception>
    public static async Task<RpcChannel> ConnectAsync(
        string target, Action<RpcClientOptions>? configure = null, CancellationToken cancellationToken = default)
    {
        var factory = await s_factory.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
        var channel = factory.Create(target, configure);
        try
        {
            await channel.ConnectAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            return channel;
        }
        catch
        {
            await channel.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Builds a host that is never started. It holds the settings, the certificates and the QUIC engine for the rest of the process's life.
    /// </summary>
    private static async Task<IRpcChannelFactory> CreateFactoryAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddRpcClients();
        var services = EmptyFlow.Run(builder.Build).Services;
        await services.GetRequiredService<IRpcCertificates>().LoadAsync(serves: false, member: false, CancellationToken.None).ConfigureAwait(false);
        return services.GetRequiredService<IRpcChannelFactory>();
    }
}
