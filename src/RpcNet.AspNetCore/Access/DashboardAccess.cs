using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Access;

/// <summary>
/// Decides who may use a dashboard. Without the application's authorization, a browser needs the logged secret in Development, and
/// is refused elsewhere. The dashboard's page has this object in its metadata.
/// </summary>
internal sealed partial class DashboardAccess
{
    private const string Advice = """
        Add who may use it where you map it, for example:

            app.MapRpcNetDashboard().RequireAuthorization("Operators");

        "Operators" is a policy of your application (builder.Services.AddAuthorization). Or run 'rpcnet dashboard' on your own machine.
        """;

    private const string OpenPrintedAddress = "Open the address that 'rpcnet dashboard' has printed last. Each one works for one browser.";

    private const string OpenLoggedAddress = "Open the dashboard's address that the application has logged last (event 6005). "
        + $"Each one works for one browser.\n\n{Advice}";

    private readonly IServiceProvider _services;

    /// <summary>Null if only the application's authorization can admit a request.</summary>
    private readonly BrowserGate? _gate;

    public DashboardAccess(IServiceProvider services)
    {
        _services = services;
        var printer = services.GetService<DashboardPrinter>();
        if (printer is null && !services.GetRequiredService<IHostEnvironment>().IsDevelopment())
        {
            return;
        }

        var refusal = printer is null ? OpenLoggedAddress : OpenPrintedAddress;
        printer ??= Log;
        _gate = new BrowserGate(refusal, token => Print(printer, token));
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => Print(printer, _gate.Token));
    }

    /// <summary>Continues with a request, or answers it.</summary>
    public Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        if (HasAuthorization(context.GetEndpoint()))
        {
            // The application decides, and its authorization has run before.
            return next(context);
        }

        if (_gate is not null)
        {
            return _gate.HandleAsync(context, next);
        }

        const string Closed = "This dashboard controls a cluster, and nobody has said who may use it. "
            + "So it's closed outside the environment Development.";
        return RefuseAsync(context, $"{Closed}\n\n{Advice}");
    }

    public static Task RefuseAsync(HttpContext context, string reason)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(reason, context.RequestAborted);
    }

    private static bool HasAuthorization(Endpoint? endpoint) =>
        endpoint?.Metadata.Any(static m => m is IAuthorizeData or AuthorizationPolicy or IAllowAnonymous) == true;

    private void Print(DashboardPrinter printer, string token)
    {
        // Only the finished endpoint has the conventions and the prefixes of its groups.
        var endpoints = _services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();
        if (endpoints.FirstOrDefault(e => e.Metadata.Contains(this)) is not { } page || HasAuthorization(page))
        {
            return;
        }

        var listener = _services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses.FirstOrDefault() ?? "";
        var origin = listener.Replace("://[::]", "://localhost", StringComparison.Ordinal).Replace("://0.0.0.0", "://localhost", StringComparison.Ordinal);
        var path = $"/{page.RoutePattern.RawText?.Trim('/')}".TrimEnd('/');
        printer($"{origin}{path}/?token={token}");
    }

    private void Log(string address) =>
        LogAddress(SafeLogger.Create(_services.GetRequiredService<ILoggerFactory>(), "RpcNet.AspNetCore.Dashboard"), address);

    /// <remarks>It's a warning because many applications hide RpcNet's information, and there's no other way in.</remarks>
    [LoggerMessage(6005, LogLevel.Warning, "The dashboard has no authorization, so only this address opens it, in one browser: {Address}")]
    private static partial void LogAddress(ILogger logger, string address);
}
