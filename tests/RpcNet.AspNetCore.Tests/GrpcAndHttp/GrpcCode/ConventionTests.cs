using System.Globalization;
using System.Security.Claims;
using System.Text.Encodings.Web;
using Doors.Protos;
using Grpc.Core;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>
/// One class with the platform's middleware and endpoint conventions, on Kestrel, on RpcNet and through the gateway. The cases state each
/// outcome that differs from Kestrel's. docs/integrations/grpc.md lists the differences that change what a user writes.
/// </summary>
[Tier(Tier.CI)]
public sealed class ConventionTests
{
    private const int Limit = 90_000;

    private static readonly Dictionary<string, Case> Cases = new()
    {
        // Unimplemented would make the client fail over.
        ["another host"] = new("Unimplemented")
        {
            Endpoint = static e => e.RequireHost("internal.example", "*.internal.example:*", "*:1"),
            OnRpcNet = "PermissionDenied",
            Warning = "RequireHost",
            Call = static c => c with { Headers = new() { ["grpc-internal-host"] = "internal.example" } },
        },
        ["the caller's host"] = new("127.0.0.1")
        {
            Endpoint = static e => e.RequireHost("127.0.0.1"),
            Read = static context => context.Host.Split(':')[0],
            Direct = "PermissionDenied",
            Warning = "RequireHost",
        },
        ["any host"] = new("hello") { Endpoint = static e => e.RequireHost("*") },

        // Unavailable would indicate that the server has failed.
        ["rate limit"] = new("Unavailable")
        {
            Services = static s => s.AddRateLimiter(static o => o.AddFixedWindowLimiter("one", static limiter =>
            {
                limiter.PermitLimit = 1;
                limiter.Window = TimeSpan.FromHours(1);
            })),
            Middleware = static app => app.UseRateLimiter(),
            Endpoint = static e => e.RequireRateLimiting("one"),
            OnRpcNet = "ResourceExhausted",
            FirstCallPasses = true,
        },
        ["concurrency limit that isn't reached"] = new("hello")
        {
            Services = static s => s.AddRateLimiter(static o => o.AddConcurrencyLimiter("few", static limiter => limiter.PermitLimit = 3)),
            Middleware = static app => app.UseRateLimiter(),
            Endpoint = static e => e.RequireRateLimiting("few"),
        },
        ["limits without their middleware"] = new("hello")
        {
            Endpoint = static e => e.RequireRateLimiting("none").WithRequestTimeout("none"),
        },
        ["timeout"] = new("Unknown")
        {
            Services = static s => s.AddRequestTimeouts(),
            Middleware = static app => app.UseRequestTimeouts(),
            Endpoint = static e => e.WithRequestTimeout(TimeSpan.FromMilliseconds(200)),
            Handler = static context => Task.Delay(Timeout.Infinite, context.CancellationToken),
            OnRpcNet = "DeadlineExceeded",
        },
        ["timeout that isn't reached"] = new("hello")
        {
            Services = static s => s.AddRequestTimeouts(),
            Middleware = static app => app.UseRequestTimeouts(),
            Endpoint = static e => e.WithRequestTimeout(TimeSpan.FromHours(1)),
        },
        ["MaxReceiveMessageSize"] = new("ResourceExhausted")
        {
            Services = static s => s.AddGrpc(static o => o.MaxReceiveMessageSize = 3),
            OnRpcNet = "hello",
        },
        ["MaxSendMessageSize"] = new("ResourceExhausted")
        {
            Services = static s => s.AddGrpc(static o => o.MaxSendMessageSize = 3),
            OnRpcNet = "hello",
        },
        ["request size limit"] = new("hello")
        {
            Endpoint = static e => e.WithMetadata(new RequestSizeLimitAttribute(1000)),
            Warning = "size limit",
        },
        ["endpoint filter"] = new("PermissionDenied")
        {
            Endpoint = static e => e.AddEndpointFilter(static (_, _) => new(Results.StatusCode(403))),
            OnRpcNet = "hello",
            Warning = "endpoint filter",
        },
        ["no token"] = new("Unauthenticated") { Services = AddNames, Endpoint = static e => e.RequireAuthorization() },
        ["no token for a scheme"] = new("Unauthenticated")
        {
            Services = AddNames,
            Endpoint = static e => e.RequireAuthorization(By("Name")),
        },
        ["token"] = new("ann")
        {
            Services = AddNames,
            Endpoint = static e => e.RequireAuthorization(By("Name")),
            Call = static c => c.As("ann"),
            Read = static context => context.GetHttpContext().User.Identity?.Name,
        },
        ["token without the role"] = new("PermissionDenied")
        {
            Services = AddNames,
            Endpoint = static e => e.RequireAuthorization(static p => p.RequireRole("admin")),
            Call = static c => c.As("ann"),
        },
        ["cookie"] = new("hello")
        {
            Services = AddNames,
            Endpoint = static e => e.RequireAuthorization(By("Name")),
            Call = static c => c with { Headers = new() { ["cookie"] = "user=ann" } },
            OnRpcNet = "Unauthenticated",
        },
        ["CORS"] = new("https://shop.example")
        {
            Services = static s => s.AddCors(),
            Middleware = static app => app.UseCors(),
            Endpoint = static e => e.RequireCors(static p => p.WithOrigins("https://shop.example")),
            Call = static c => c with { Headers = new() { ["origin"] = "https://shop.example" } },
            ResponseHeader = "access-control-allow-origin",
            OnRpcNet = "none",
        },
        ["compressed request"] = new("gzip, 0 in the metadata")
        {
            Call = static c => c with { Headers = new() { ["grpc-internal-encoding-request"] = "gzip" } },
            Read = static c => $"{c.GetHttpContext().Request.Headers.GrpcEncoding}, "
                + $"{c.RequestHeaders.Count(static h => h.Key.StartsWith("grpc-", StringComparison.Ordinal))} in the metadata",
        },
        ["compressed response"] = new("hello") { Services = static s => s.AddGrpc(static o => o.ResponseCompressionAlgorithm = "gzip") },
        ["localization"] = new("True")
        {
            Middleware = static app => app.Use(static (http, next) =>
            {
                CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NegativeSign = "minus" } };
                return next(http);
            }),
            Read = static _ => $"{CultureInfo.CurrentCulture.NumberFormat.NegativeSign == "minus"}",
            OnRpcNet = "False",
            AtGateway = "False",
        },
        ["scoped state of middleware"] = new("acme")
        {
            Services = static s => s.AddScoped<List<string>>(static _ => []),
            Middleware = static app => app.Use(static (http, next) =>
            {
                http.RequestServices.GetRequiredService<List<string>>().Add("acme");
                return next(http);
            }),
            Read = static context => context.GetHttpContext().RequestServices.GetService<List<string>>()?.SingleOrDefault() ?? "none",
            OnRpcNet = "none",
            AtGateway = "none",
        },
        ["metadata"] = new("internal")
        {
            Endpoint = static e => e.WithMetadata(new Tag("internal")),
            Read = static context => context.GetHttpContext().GetEndpoint()!.Metadata.GetMetadata<Tag>()?.Name ?? "none",
            AtGateway = "none",
        },
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Names))]
    public async Task Convention_OfTheClass_HasItsOutcomeOnEveryWay(string name)
    {
        var test = Cases[name];
        await using var deployment = await new Deployment
        {
            ConfigureWorker = builder => test.Services?.Invoke(builder.Services),
            MapWorker = app => test.Apply(app, app.MapGrpcService<GrpcProbe>()),
        }.StartAsync();

        Assert.Equal(test.OnKestrel, await test.RunAsync(deployment, Way.Kestrel));
        Assert.Equal(test.Direct ?? test.OnRpcNet ?? test.OnKestrel, await test.RunAsync(deployment, Way.Direct));
        Assert.Equal(test.OnRpcNet ?? test.OnKestrel, await (test with { FirstCallPasses = false }).RunAsync(deployment, Way.Gateway));
        var warnings = deployment.Worker.Log.Entries.Where(static e => e.Id.Id == 6111).Select(static e => e.Text).ToList();
        Assert.True(test.Warning is null ? warnings is [] : warnings is [var text] && text.Contains(test.Warning), string.Concat(warnings));
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(Names))]
    public async Task Convention_OfTheGateway_HasTheOutcomeOfKestrel(string name)
    {
        var test = Cases[name];
        await using var deployment = await new Deployment
        {
            ConfigureFront = builder => test.Services?.Invoke(builder.Services),
            MapFront = app => test.Apply(app, app.MapRpcGrpcGateway(Deployment.Target)),
        }.StartAsync();
        while (test.Handler is not null && deployment.Script.Started == 0)
        {
            // The timeout mustn't end the gateway's first question to the worker.
            await deployment.ClientOf(Way.Gateway).CallAsync(new Call(RpcMethodKind.Unary));
        }

        Assert.Equal(test.AtGateway ?? test.OnKestrel, await test.RunAsync(deployment, Way.Gateway));
    }

    [Fact(Timeout = Limit)]
    public async Task RequireHost_WithThePortOfRpcNet_AdmitsItsClients()
    {
        await using var deployment = await new Deployment
        {
            MapWorker = static app => app.MapGrpcService<GrpcProbe>().RequireHost("internal.example", "*:61000"),
        }.StartAsync();

        Assert.Equal("hello", await new Case("").RunAsync(deployment, Way.Direct));
        Assert.Equal("PermissionDenied", await new Case("").RunAsync(deployment, Way.Gateway));
        Assert.False(deployment.Worker.Log.Has(6111));
    }

    [Theory(Timeout = Limit)]
    [InlineData("plain", false)]
    [InlineData("attribute", false)]
    [InlineData("fallback", false)]
    [InlineData("scheme", false)]
    [InlineData("both", true)]
    [InlineData("role", false)]
    [InlineData("none", true)]
    public async Task Certificate_MeetsOnlyAPolicyThatNamesItsScheme(string policy, bool isAdmitted)
    {
        await using var deployment = await new Deployment
        {
            Serve = rpc => _ = policy == "attribute" ? rpc.AddGrpcService<ForUsers>() : rpc.AddGrpcService<GrpcProbe>(),
            ConfigureWorker = b => b.Services.AddAuthorization(o => o.FallbackPolicy = policy == "fallback" ? o.DefaultPolicy : null),
            MapWorker = app => _ = policy switch
            {
                "plain" => app.MapGrpcService<GrpcProbe>().RequireAuthorization(),
                "scheme" => app.MapGrpcService<GrpcProbe>().RequireAuthorization(By("Bearer")),
                "both" => app.MapGrpcService<GrpcProbe>().RequireAuthorization(By("Bearer,Certificate")),
                "role" => app.MapGrpcService<GrpcProbe>().RequireAuthorization(static p => p.RequireRole("admin")),
                _ => null,
            },
        }.StartAsync();

        var status = (await deployment.CallAsync(Door.Grpc, new Call(RpcMethodKind.Unary))).Status;
        Assert.Equal(isAdmitted ? RpcStatusCode.Ok : RpcStatusCode.Unauthenticated, status);
    }

    private static AuthorizeAttribute By(string schemes) => new() { AuthenticationSchemes = schemes };

    private static void AddNames(IServiceCollection services) =>
        services.AddAuthorization().AddAuthentication("Name").AddScheme<AuthenticationSchemeOptions, NameHandler>("Name", null);

    [Authorize]
    public sealed class ForUsers(Script script) : GrpcProbe(script);

    private sealed record Tag(string Name);

    /// <param name="OnKestrel">The status of a failure, or else the text that the case looks at.</param>
    private sealed record Case(string OnKestrel)
    {
        public Action<IServiceCollection>? Services { get; init; }

        public Action<WebApplication>? Middleware { get; init; }

        public Action<IEndpointConventionBuilder>? Endpoint { get; init; }

        public Func<Call, Call> Call { get; init; } = static call => call;

        public Func<ServerCallContext, Task>? Handler { get; init; }

        public Func<ServerCallContext, string?>? Read { get; init; }

        public string? ResponseHeader { get; init; }

        public bool FirstCallPasses { get; init; }

        /// <summary>The outcome for callers of RpcNet and of a gateway, if it differs.</summary>
        public string? OnRpcNet { get; init; }

        /// <summary>The outcome for callers of RpcNet alone, if it differs.</summary>
        public string? Direct { get; init; }

        /// <summary>The outcome if the gateway has the convention instead of the class, if it differs.</summary>
        public string? AtGateway { get; init; }

        public string? Warning { get; init; }

        public void Apply(WebApplication app, IEndpointConventionBuilder endpoint)
        {
            Middleware?.Invoke(app);
            Endpoint?.Invoke(endpoint);
        }

        /// <summary>Returns the outcome of all kinds of call; several if they disagree.</summary>
        public async Task<string> RunAsync(Deployment deployment, Way way)
        {
            string? seen = null;
            deployment.Script.OnGrpcCall = Handler ?? (context => Task.FromResult(seen = Read?.Invoke(context)));
            var client = deployment.ClientOf(way);
            if (FirstCallPasses)
            {
                Assert.Equal("hello", (await client.CallAsync(new Call(RpcMethodKind.Unary))).Text);
            }

            var outcomes = new List<string?>();
            foreach (var call in DoorMatrixTests.CallsOf(Door.Grpc).Select(Call))
            {
                seen = null;
                var outcome = await client.CallAsync(call);
                outcomes.Add(outcome.Status != RpcStatusCode.Ok ? $"{outcome.Status}"
                    : ResponseHeader is not null ? outcome.Headers.GetValueOrDefault(ResponseHeader, "none")
                    : seen ?? outcome.Text);
            }

            return string.Join(" / ", outcomes.Distinct());
        }
    }

    /// <summary>Believes the same header as the workers' authenticator, and a cookie.</summary>
    private sealed class NameHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            var name = Request.Cookies["user"] ?? Request.Headers.Authorization.FirstOrDefault()?.Split(' ')[1];
            return Task.FromResult(name is null
                ? AuthenticateResult.NoResult()
                : AuthenticateResult.Success(new(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, name)], "Name")), "Name")));
        }
    }
}
