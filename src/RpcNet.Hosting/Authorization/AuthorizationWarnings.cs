using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Authorization;

/// <summary>Warns at the start where a server may admit other callers than the application's code suggests.</summary>
/// <remarks>Each warning has the category of its class, so that an application can turn off the one that it has checked.</remarks>
internal sealed class AuthorizationWarnings(RpcNetRegistration process, RpcNetSettings settings, ILoggerFactory loggers)
{
    /// <summary>Handlers whose credentials a call can't have, or that RpcNet doesn't need a handler for.</summary>
    private static readonly string[] NotForTokens =
        ["CookieAuthenticationHandler", "CertificateAuthenticationHandler", "PolicySchemeHandler"];

    private readonly ConcurrentDictionary<(RpcMethod, Type), bool> _reported = new();
    private readonly ConcurrentDictionary<(RpcMethod, Type), bool> _adopted = new();

    /// <summary>Whether a server of the process serves a class itself, which explains why the class exists.</summary>
    public bool IsServed(Type type) => process.Servers.Values.Append(process.Server).SelectMany(static s => s.Members.Values)
        .OfType<ServedObject>().Any(s => s.Declared == type || s.FindDescriptor()?.ImplementationType == type);

    public bool IsRegistered(Type type) => Implementations.Registered(process.Services).Contains(type);

    /// <summary>Reports each method of an inner class once. Can be called concurrently.</summary>
    public void ReportHiddenRules(List<(RpcMethod Method, Type Inner, Type Outer)> hidden)
    {
        hidden.RemoveAll(h => RegisteredClasses.IsUnreachable(h.Inner, settings.Options.Authorization));
        hidden.RemoveAll(h => !_reported.TryAdd((h.Method, h.Inner), true));
        foreach (var found in hidden.GroupBy(static h => h.Inner))
        {
            var names = string.Join(", ", found.Select(static f => f.Method.FullName));
            AuthorizationLog.RulesHidden(LoggerOf(found.Key), found.Key.Name, found.First().Outer.Name, names, CategoryOf(found.Key));
        }
    }

    /// <summary>Reports each method of an inner class once. Can be called concurrently.</summary>
    public void ReportAdoptedRules(RpcMethod method, Type inner, Type outer)
    {
        if (!_adopted.ContainsKey((method, inner)))
        {
            ReportAdoptedRules([(method, inner, outer)]);
        }
    }

    /// <inheritdoc cref="ReportAdoptedRules(RpcMethod, Type, Type)"/>
    public void ReportAdoptedRules(List<(RpcMethod Method, Type Inner, Type Outer)> adopted)
    {
        adopted.RemoveAll(a => !_adopted.TryAdd((a.Method, a.Inner), true));
        foreach (var found in adopted.GroupBy(static a => a.Inner))
        {
            var names = string.Join(", ", found.Select(static f => f.Method.FullName));
            var setting = $"{settings.Section}:Authorization:{nameof(RpcNetAuthorizationOptions.UnreachableClasses)}";

            // An application that has turned off the warnings about the class must still learn why calls are refused.
            var logger = SafeLogger.Create(loggers, AuthorizationLog.Category);
            AuthorizationLog.RulesAdopted(logger, found.Key.Name, names, found.First().Outer.Name, setting);
        }
    }

    /// <summary>The interfaces are found by name, because a worker may run without ASP.NET Core.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "ASP.NET Core uses these interfaces, so they are kept.")]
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
