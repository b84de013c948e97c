using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AspNetCore;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;

namespace Microsoft.AspNetCore.Builder;

/// <summary>The dashboard of a cluster.</summary>
public static class RpcNetDashboardExtensions
{
    /// <summary>
    /// Serves a page that shows the whole cluster live, as this member sees it: members, calls and events. Its users can drain and evict members.
    /// </summary>
    /// <remarks>
    /// Say who may use it, with <c>RequireAuthorization</c> for example. Otherwise it works only in the environment Development, with the
    /// secret address that the application logs at its start. It costs nothing while nobody has it open.
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="pattern">The page's path.</param>
    /// <returns>A builder for conventions of all its endpoints, such as authorization.</returns>
    /// <exception cref="InvalidOperationException">This process isn't a member of a cluster.</exception>
    public static IEndpointConventionBuilder MapRpcNetDashboard(this IEndpointRouteBuilder endpoints, string pattern = "/rpcnet")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);

        // Nothing is created here: that would read the settings, and report a wrong one before the host starts.
        var services = endpoints.ServiceProvider;
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IAdminService)) == false)
        {
            throw new InvalidOperationException(
                "MapRpcNetDashboard() shows the cluster that this process is a member of, and it isn't one. Add builder.Services.AddRpcNet().AddCluster(), or run 'rpcnet dashboard' instead.");
        }

        // In Development, everyone may call all services anyway. Elsewhere, this member may call more than the page's users.
        var isDevelopment = services.GetRequiredService<IHostEnvironment>().IsDevelopment();
        var connect = services.GetService<MemberConnector>() ?? (isDevelopment ? new MemberConnector(ConnectAsync) : null);
        return Dashboard.Map(endpoints, pattern, services.GetRequiredService<IAdminService>, connect);

        async ValueTask<MemberChannel> ConnectAsync(string address, CancellationToken cancellationToken)
        {
            var channel = services.GetRequiredService<IRpcChannelFactory>().Create(address);
            try
            {
                await channel.ConnectAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                return new MemberChannel(channel, channel);
            }
            catch
            {
                await channel.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
    }
}
