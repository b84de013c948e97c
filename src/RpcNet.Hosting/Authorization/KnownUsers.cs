using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Configuration;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Authorization;

/// <summary>Tells whether a process knows users. Its rules then ask for a user, and a process's certificate isn't one.</summary>
internal static class KnownUsers
{
    /// <summary>Handlers of ASP.NET Core whose credentials aren't tokens.</summary>
    private static readonly string[] NotForTokens =
        ["CookieAuthenticationHandler", "CertificateAuthenticationHandler", "PolicySchemeHandler"];

    /// <summary>Whether a server accepts tokens or forwarded users, or the web server accepts tokens.</summary>
    public static bool Exist(IServiceProvider services)
    {
        if (services.GetService<TestHostMarker>() is { IsStandIn: true })
        {
            // It accepts forwarded users, whether or not the real service does.
            return false;
        }

        var process = services.GetRequiredService<RpcNetRegistration>();
        return services.GetServices<IRpcAuthenticator>().Any()
            || process.Servers.Values.Append(process.Server).Any(static server => server.AcceptsUsers)
            || process.Services.Any(static descriptor => descriptor.ServiceType.IsClass && IsTokenHandler(descriptor.ServiceType));
    }

    /// <summary>The interfaces are found by name, because a worker may run without ASP.NET Core.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "ASP.NET Core uses these interfaces, so they are kept.")]
    private static bool IsTokenHandler(Type type)
    {
        var interfaces = Array.ConvertAll(type.GetInterfaces(), static i => i.Name);
        var isForPages = interfaces.Contains("IAuthenticationRequestHandler") || NotForTokens.Contains(type.Name);
        return interfaces.Contains("IAuthenticationHandler") && !isForPages;
    }
}
