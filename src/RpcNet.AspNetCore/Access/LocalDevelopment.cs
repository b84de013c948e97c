using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace RpcNet.AspNetCore.Access;

/// <summary>Who may use a dashboard for which the application has no authorization: the developer, on the same machine.</summary>
internal static class LocalDevelopment
{
    private const string Advice = """
        Add who may use it where you map it, for example:

            app.MapRpcNetDashboard().RequireAuthorization("Operators");

        "Operators" is a policy of your application (builder.Services.AddAuthorization). Or run 'rpcnet dashboard' on your own machine.
        """;

    /// <summary>Returns why a request is refused, or null if it isn't.</summary>
    public static string? Refuse(HttpContext context, IHostEnvironment environment)
    {
        var endpoint = context.GetEndpoint()?.Metadata;
        if (endpoint?.GetMetadata<IAuthorizeData>() is not null || endpoint?.GetMetadata<AuthorizationPolicy>() is not null || endpoint?.GetMetadata<IAllowAnonymous>() is not null)
        {
            // The application decides, and its authorization has run before.
            return null;
        }

        if (!environment.IsDevelopment())
        {
            return $"This dashboard controls a cluster, and nobody has said who may use it. So it's closed outside the environment Development.\n\n{Advice}";
        }

        if (ProxySigns.Find(context) is { } sign)
        {
            return $"Without authorization, this dashboard answers only browsers on the same machine, and not through a proxy. The request has {sign}.\n\n{Advice}";
        }

        // A name that leads here could belong to a website, which would then read this page (DNS rebinding).
        return IsLocalConnection(context) && IsLocalName(context.Request.Host.Host)
            ? null
            : $"Without authorization, this dashboard answers only browsers on the same machine, at http://localhost.\n\n{Advice}";
    }

    /// <summary>Whether a host name always means this machine.</summary>
    public static bool IsLocalName(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));

    private static bool IsLocalConnection(HttpContext context) => context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address);
}
