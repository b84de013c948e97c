using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Authorization;

/// <summary>Warns at the start where a server may admit other callers than the application's code suggests.</summary>
/// <remarks>Each warning has the category of its class, so that an application can turn off the one that it has checked.</remarks>
internal sealed class AuthorizationWarnings(RpcNetRegistration process, ILoggerFactory loggers)
{
    /// <summary>Handlers whose credentials a call can't have, or that RpcNet doesn't need a handler for.</summary>
    private static readonly string[] NotForTokens =
        ["CookieAuthenticationHandler", "CertificateAuthenticationHandler", "PolicySchemeHandler"];

    public void ReportHiddenRules(Dictionary<RpcMethod, ObjectAuthorization> methods)
    {
        var served = process.Servers.Values.Append(process.Server).SelectMany(static s => s.Members.Values).OfType<ServedObject>();
        var hidden =
            from method in methods
            from pair in method.Value.FindHidden(
                t => served.Any(s => s.Declared == t || s.FindDescriptor()?.ImplementationType == t),
                Implementations.Registered(process.Services).Contains)
            group (method.Key.FullName, pair.Outer) by pair.Inner;
        foreach (var found in hidden)
        {
            var names = string.Join(", ", found.Select(static f => f.FullName).Distinct());
            AuthorizationLog.RulesHidden(LoggerOf(found.Key), found.Key.Name, found.First().Outer.Name, names, CategoryOf(found.Key));
        }
    }

    /// <summary>The interfaces are found by name, because a worker may run without ASP.NET Core.</summary>
    public void ReportUnusedHandlers()
    {
        foreach (var handler in process.Services.Select(static d => d.ServiceType).Where(static t => t.IsClass).Distinct())
        {
            var interfaces = Array.ConvertAll(handler.GetInterfaces(), static i => i.Name);
            var isForPages = interfaces.Contains("IAuthenticationRequestHandler") || NotForTokens.Contains(handler.Name);
            if (interfaces.Contains("IAuthenticationHandler") && !isForPages)
            {
                AuthorizationLog.HandlerUnused(LoggerOf(handler), handler.Name, CategoryOf(handler));
            }
        }
    }

    public async Task ReportCertificatesAsync(List<EndpointAuthorization> methods)
    {
        var open = methods.ToAsyncEnumerable().Where(static async (m, _) => await m.IsMetByCertificateAsync().ConfigureAwait(false));
        await foreach (var type in open.Select(static m => m.Class).Distinct().ConfigureAwait(false))
        {
            AuthorizationLog.CertificateSuffices(LoggerOf(type), type.Name);
        }
    }

    private static string CategoryOf(Type type) => $"{AuthorizationLog.Category}.{type.Name}";

    private ILogger LoggerOf(Type type) => SafeLogger.Create(loggers, CategoryOf(type));
}
