using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

public enum Way
{
    MinimalApi,
    Local,
    Forwarded,
}

/// <summary>
/// The same handler as a minimal API, as a local contract and as a forwarded one, under each of the platform's conventions.
/// </summary>
public sealed class TwinFixture : IAsyncLifetime
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, Action<RouteGroupBuilder>> Conventions = new()
    {
        ["plain"] = static _ => { },
        ["timeout"] = static g => g.WithRequestTimeout(RequestTimeout),
        ["own-timeout"] = static g => g.WithRequestTimeout(new RequestTimeoutPolicy { Timeout = RequestTimeout, TimeoutStatusCode = 408 }),
        ["size"] = static g => g.WithMetadata(new RequestSizeLimitAttribute(100)),
        ["no-size"] = static g => g.WithMetadata(new DisableRequestSizeLimitAttribute()),
        ["rate"] = static g => g.RequireRateLimiting("once"),
        ["basic"] = static g => g.RequireAuthorization(),
        ["cookie"] = static g => g.RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Cookies" }),
        ["redirect"] = static g =>
            g.RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Cookies" }).AllowCookieRedirect(),
        ["role"] = static g => g.RequireAuthorization(static p => p.RequireRole("admin")),
        ["cors"] = static g => g.RequireCors(static p => p.WithOrigins("https://friend.example").AllowAnyHeader().AllowCredentials()),
        ["antiforgery"] = static g => g.WithMetadata(new RequireAntiforgeryTokenAttribute()),
        ["host"] = static g => g.RequireHost("inside.example"),
        ["cache"] = static g => g.CacheOutput(new CacheEverything()),
        ["filter"] = static g => g.AddEndpointFilter(static (_, _) => ValueTask.FromResult<object?>(Results.StatusCode(418))),
    };

    internal Deployment Deployment { get; } = new()
    {
        Serve = static rpc => rpc.AddService<ITwin, Twin>(),
        ConfigureWorker = static builder => Configure(builder.Services).AddSingleton<IRpcAuthenticator, KeyAuthenticator>(),
        MapWorker = Map,
        ConfigureFront = static builder => Configure(builder.Services).AddTransient<Twin>().AddRpcClient<ITwin>(Deployment.Target),
        MapFront = Map,
    };

    public async ValueTask InitializeAsync() => await Deployment.StartAsync();

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();

    public HttpClient ClientOf(Way way) => (way == Way.Forwarded ? Deployment.Front : Deployment.Worker).Http;

    public static HttpRequestMessage CreateRequest(Way way, string convention, string method, string mode, string padding = "") =>
        new(HttpMethod.Post, $"/{convention}/{(way == Way.MinimalApi ? "minimal" : "doors.v1.Twin")}/{method}?mode={mode}")
        {
            Content = JsonContent.Create(new { mode, padding }),
        };

    /// <summary>Returns the status and the answer of a whole response, or "broken".</summary>
    public async Task<string> SendAsync(Way way, HttpRequestMessage request, string? header = null)
    {
        try
        {
            using var response = await ClientOf(way).SendAsync(request);
            var body = await response.Content.ReadAsStringAsync();
            var answer = header is not null ? string.Join(
                ",", response.Headers.Concat(response.Content.Headers).Where(h => h.Key == header).SelectMany(static h => h.Value))
                : !response.IsSuccessStatusCode ? ""
                : response.Content.Headers.ContentType?.MediaType switch
                {
                    "application/json" => JsonSerializer.Deserialize<string>(body),
                    "text/event-stream" => string.Concat(SseParser.Create(new MemoryStream(await response.Content.ReadAsByteArrayAsync()))
                        .Enumerate().Select(static e => e.Data.Trim('"'))),
                    _ => body,
                };
            return $"{(int)response.StatusCode} {answer}".Trim();
        }
        catch (HttpRequestException)
        {
            return "broken";
        }
    }

    private static IServiceCollection Configure(IServiceCollection services)
    {
        services.AddScoped<Tenant>()
            .AddHttpContextAccessor().AddRequestTimeouts().AddCors().AddAuthorization().AddAntiforgery().AddOutputCache();
        services.AddRequestDecompression().AddResponseCompression(static o => o.MimeTypes = ["*/*"]).AddMetrics();
        services.AddDataProtection().UseEphemeralDataProtectionProvider();
        services.AddAuthentication("Basic").AddScheme<AuthenticationSchemeOptions, BasicHandler>("Basic", null).AddCookie();
        return services.AddRateLimiter(static o => o.AddPolicy(
            "once",
            static http => RateLimitPartition.GetFixedWindowLimiter(
                http.Request.Path.Value, static _ => new() { PermitLimit = 1, Window = TimeSpan.FromHours(1) })));
    }

    private static void Map(WebApplication app)
    {
        app.UseRequestDecompression().UseResponseCompression().UseRequestLocalization("en", "de").UseRequestTimeouts().UseCors();
        app.UseAuthentication().UseAuthorization().UseAntiforgery().UseRateLimiter().UseOutputCache();
        app.Use(static (http, next) =>
        {
            http.RequestServices.GetRequiredService<Tenant>().Name = "acme";
            return next(http);
        });
        app.MapGet("/Account/Login", static () => "login");
        app.MapGet("/sign-in", static http => http.SignInAsync("Cookies", UserOf("ada", "Cookies")));
        foreach (var (name, apply) in Conventions)
        {
            var group = app.MapGroup(name);
            apply(group);
            group.MapRpcService<ITwin>(client: app.Services.GetService<ITwin>() is null ? null : nameof(ITwin));
            var minimal = group.MapGroup("minimal");
            minimal.MapPost("Ask", AskAsync);
            minimal.MapPost("Guarded", AskAsync).RequireAuthorization();
            minimal.MapPost("SignedIn", AskAsync).RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Cookies" });
            minimal.MapPost("Either", AskAsync)
                .RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Cookies,Basic", Roles = "admin" });
            minimal.MapPost("Small", AskAsync).WithMetadata(new RequestSizeLimitAttribute(100));
            minimal.MapPost("Rare", AskAsync).RequireRateLimiting("once");
            minimal.MapPost("Watch", static (Arguments a, [FromServices] Twin twin, CancellationToken t) =>
                TypedResults.ServerSentEvents(twin.WatchAsync(a.Mode, t)));
            minimal.MapPost("Open", static async (Arguments a, [FromServices] Twin twin, CancellationToken t) =>
                TypedResults.Stream(await twin.OpenAsync(a.Mode, t)));
            minimal.MapPost("Save", static async (string mode, Stream body, [FromServices] Twin twin, CancellationToken t) =>
                TypedResults.Ok(await twin.SaveAsync(mode, body, t)));
        }

        static async Task<Microsoft.AspNetCore.Http.HttpResults.Ok<string>> AskAsync(
            Arguments arguments, [FromServices] Twin twin, CancellationToken token) =>
            TypedResults.Ok(await twin.AskAsync(arguments.Mode, token));
    }

    private static ClaimsPrincipal UserOf(string name, string scheme) =>
        new(new ClaimsIdentity([new(ClaimTypes.Name, name), new(ClaimTypes.Role, name)], scheme));

    public sealed record Arguments(string Mode);

    /// <summary>Believes "Api-Key: NAME".</summary>
    private sealed class KeyAuthenticator : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) =>
            context.RequestMetadata["api-key"] is { } name ? new(RpcAuthenticationResult.Success(UserOf(name, "Key"))) : default;
    }

    /// <summary>Believes "Authorization: Basic NAME". The name is also the role.</summary>
    private sealed class BasicHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            Request.Headers.Authorization.ToString().Split(' ') is ["Basic", var name]
                ? AuthenticateResult.Success(new AuthenticationTicket(UserOf(name, "Basic"), "Basic"))
                : AuthenticateResult.NoResult());

        protected override Task HandleChallengeAsync(AuthenticationProperties properties)
        {
            Response.Headers.WWWAuthenticate = "Basic";
            return base.HandleChallengeAsync(properties);
        }
    }
}
