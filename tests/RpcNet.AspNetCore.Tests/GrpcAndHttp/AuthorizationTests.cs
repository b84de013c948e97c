using System.Security.Claims;
using Doors.Protos;
using Grpc.Core;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>Who may call, through every door.</summary>
public sealed class AuthorizationTests
{
    private const int Limit = 90_000;
    private const string OnlyAdmins = "Unauthenticated PermissionDenied Ok";

    internal static readonly Dictionary<string, Action<IRpcNetBuilder>> Guards = new()
    {
        ["class"] = static rpc => rpc.AddService<IContract, AdminContract>().AddGrpcService<OnClass>(),
        ["base class"] = static rpc => rpc.AddService<IContract, DerivedContract>().AddGrpcService<OnBaseClass>(),
        ["registered subclass"] = static rpc =>
            rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services.AddScoped<GrpcProbe, OnClass>().AddScoped<Contract, AdminContract>(),
        ["factory"] = static rpc => rpc.AddService<IContract, AdminContract, Contract>().AddGrpcService<OnClass>().Services
            .AddScoped<OnClass>(static p => new OnBaseClass(p.GetRequiredService<Script>()))
            .AddScoped(static p => new Contract(p.GetRequiredService<Script>())),
        ["fallback policy"] = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services
            .Configure<AuthorizationOptions>(static o => o.FallbackPolicy = new AuthorizationPolicyBuilder().RequireRole("admin").Build()),
        ["setting"] = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services
            .Configure<AuthorizationOptions>(static o => o.AddPolicy("admins", static p => p.RequireRole("admin")))
            .Configure<RpcNetOptions>(static o => o.Authorization.Methods["doors.v1.*"] = "admins"),
    };

    public static TheoryData<string> GuardNames => [.. Guards.Keys];

    [Theory(Timeout = Limit)]
    [MemberData(nameof(GuardNames))]
    public async Task Rule_AppliesThroughEveryDoor(string guard)
    {
        await using var deployment = await new Deployment { Serve = Guards[guard] }.StartAsync();
        foreach (var door in Enum.GetValues<Door>())
        {
            foreach (var call in DoorMatrixTests.CallsOf(door))
            {
                Assert.Equal((door, call.Kind, OnlyAdmins), (door, call.Kind, await CallAsAllAsync(deployment, door, call)));
            }
        }
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(GuardNames))]
    public async Task Rule_AppliesDespiteTheOutputCache(string guard)
    {
        await using var deployment = await new Deployment
        {
            Serve = Guards[guard],
            ConfigureWorker = static builder => builder.Services.AddOutputCache(),
            ConfigureFront = static builder => builder.Services.AddOutputCache(),
            MapWorker = Map,
            MapFront = Map,
        }.StartAsync();
        foreach (var door in Enum.GetValues<Door>().Where(static d => d.IsHttp()))
        {
            foreach (var call in DoorMatrixTests.CallsOf(door))
            {
                Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(door, call.As("admin"))).Status);
                Assert.Equal((door, call.Kind, OnlyAdmins), (door, call.Kind, await CallAsAllAsync(deployment, door, call)));
            }
        }

        static void Map(WebApplication app)
        {
            app.UseOutputCache();
            app.MapRpcService<IContract>().CacheOutput(new CacheEverything());
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(typeof(OnMethod), OnlyAdmins)]
    [InlineData(typeof(OnOverriddenMethod), OnlyAdmins)]
    [InlineData(typeof(OpenedByAHidingMethod), OnlyAdmins)]
    [InlineData(typeof(OpenedMethod), "Ok Ok Ok")]
    [InlineData(typeof(GrpcProbe), "Unauthenticated Ok Ok")]
    public async Task Attribute_OfAGrpcMethod_Applies(Type service, string expected)
    {
        var add = new Func<IRpcNetBuilder, IRpcNetBuilder>(RpcNetGrpcServiceExtensions.AddGrpcService<GrpcProbe>).Method.GetGenericMethodDefinition().MakeGenericMethod(service);
        await using var deployment = await new Deployment { Environment = Environments.Production, Serve = rpc => add.Invoke(null, [rpc]), MapWorker = static _ => { } }.StartAsync();

        Assert.Equal(expected, await CallAsAllAsync(deployment, Door.Gateway, new Call(RpcMethodKind.Unary)));
    }

    [Theory(Timeout = Limit)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RequireAuthorization_OfTheSameClassInKestrel_AppliesToo(bool isNamed)
    {
        await using var deployment = await new Deployment
        {
            ConfigureWorker = static builder => builder.Services.AddAuthorization(static o => o.AddPolicy("admins", static p => p.RequireRole("admin"))),
            MapWorker = app => _ = isNamed
                ? app.MapGrpcService<GrpcProbe>().RequireAuthorization("admins")
                : app.MapGrpcService<GrpcProbe>().RequireAuthorization(static p => p.RequireRole("admin")),
        }.StartAsync();

        Assert.Equal(OnlyAdmins, await CallAsAllAsync(deployment, Door.Gateway, new Call(RpcMethodKind.Unary)));
        Assert.Equal(OnlyAdmins, await CallAsAllAsync(deployment, Door.Grpc, new Call(RpcMethodKind.Bidirectional)));
    }

    /// <summary>The front end has a member's certificate, a token, and a filter that adds a key.</summary>
    [Theory(Timeout = Limit)]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task Outsider_GetsNothingOfTheGateway(string environment)
    {
        await using var deployment = await new Deployment
        {
            Environment = environment,
            ConfigureFront = static builder => builder.Services.AddRpcClient<IContract>().Configure(AddCredentials),
            MapFront = static app =>
            {
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Deployment.Target, AddCredentials);
            },
        }.StartAsync();
        var seen = "";
        deployment.Script.OnCall = (call, _) => Task.FromResult(
            seen = $"{call.User.Identity?.Name}|{call.PeerCertificate?.Subject}|{call.RequestMetadata["api-key"]}|{call.RequestMetadata["cookie"]}|{call.RequestMetadata["x-forwarded-for"]}");

        await deployment.CallAsync(Door.Contract, new Call(RpcMethodKind.Unary));
        Assert.Matches(@"^admin\|CN=.+\|secret\|\|$", seen);
        foreach (var door in Enum.GetValues<Door>().Where(static d => d.IsOutside()))
        {
            foreach (var call in DoorMatrixTests.CallsOf(door).Select(static c => c with { Headers = new() { ["cookie"] = "a=b", ["x-forwarded-for"] = "192.0.2.1" } }))
            {
                seen = "refused";
                var status = (await deployment.CallAsync(door, call)).Status;
                Assert.Equal(environment == "Production" ? (RpcStatusCode.Unauthenticated, "refused") : (RpcStatusCode.Ok, "||||127.0.0.1"), (status, seen));

                await deployment.CallAsync(door, call.As("ann"));
                Assert.Equal("ann||||127.0.0.1", seen);
            }
        }

        static void AddCredentials(RpcClientOptions options) => options.AddBearerToken(static (_, _) => new("admin")).AddFilter(new RpcInlineFilter(static (call, next) =>
        {
            call.RequestMetadata.Add("api-key", "secret");
            return next(call);
        }));
    }

    /// <summary>The worker's authenticator believes any "site-key".</summary>
    [Theory(Timeout = Limit)]
    [InlineData(null)]
    [InlineData("globex")]
    [InlineData("acme")]
    public async Task Metadata_OfTheSitesFilter_ReplacesTheOutsidersButIdentifiesNobody(string? sent)
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services
                .AddSingleton<IRpcAuthenticator, SiteKeyAuthenticator>(),
            ConfigureFront = static builder => builder.Services.AddRpcClient<IContract>().Configure(AddTenant),
            MapFront = static app =>
            {
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Deployment.Target, AddTenant);
            },
        }.StartAsync();
        var seen = "";
        deployment.Script.OnCall = (call, _) => Task.FromResult(seen = $"{call.User.Identity?.Name}|{Describe(call.RequestMetadata)}");

        var headers = sent is null ? [] : new Dictionary<string, string> { ["tenant"] = sent, ["site-key"] = "guess" };
        foreach (var door in Enum.GetValues<Door>().Where(static d => d.IsOutside() && d != Door.HttpLocal))
        {
            foreach (var call in DoorMatrixTests.CallsOf(door))
            {
                seen = "refused";
                await deployment.CallAsync(door, call with { Headers = headers });
                Assert.Equal((door, "|tenant=acme"), (door, seen));
            }
        }
    }

    /// <summary>The worker calls itself again, and forwards both keys.</summary>
    [Fact(Timeout = Limit)]
    public async Task Metadata_OfTheSitesFilter_IdentifiesNobodyAtTheNextServerEither()
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services
                .AddSingleton<IRpcAuthenticator, SiteKeyAuthenticator>()
                .AddRpcClient<IContract>(Deployment.Target).ForwardMetadata("tenant", "site-key"),
            ConfigureFront = static builder => builder.Services.AddRpcClient<IContract>().Configure(AddTenant),
        }.StartAsync();
        var hops = 0;
        var seen = "";
        deployment.Script.OnCall = async (call, _) =>
        {
            seen = $"{call.User.Identity?.AuthenticationType}|{Describe(call.RequestMetadata)}";
            if (++hops == 1)
            {
                await call.Services!.GetRequiredService<IContract>().AskAsync("");
            }
        };

        await deployment.CallAsync(Door.HttpForwarded, new Call(RpcMethodKind.Unary) { Headers = new() { ["tenant"] = "globex" } });

        Assert.Equal("Certificate|tenant=acme", seen);
    }

    [Fact(Timeout = Limit)]
    public async Task Metadata_OfAClientsFilter_ReplacesWhatForwardMetadataHasCopied()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddRpcClient<IContract>().ForwardMetadata("tenant").Configure(AddTenant),
            MapFront = static app => app.MapGet("/page", static (IContract contract) => contract.AskAsync("")),
        }.StartAsync();
        var seen = "";
        deployment.Script.OnCall = (call, _) => Task.FromResult(seen = Describe(call.RequestMetadata));
        using var request = new HttpRequestMessage(HttpMethod.Get, "/page") { Headers = { { "tenant", "globex" } } };

        using var response = await deployment.Front.Http.SendAsync(request);

        Assert.Equal("tenant=acme", seen);
    }

    [Fact(Timeout = Limit)]
    public async Task Metadata_OfAServersFilter_ReplacesTheCallersThroughEveryDoor()
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().AddFilter(static (call, next) =>
            {
                call.RequestMetadata.Add("tenant", "acme");
                return next(call);
            }),
        }.StartAsync();
        var seen = "";
        deployment.Script.OnCall = (call, _) => Task.FromResult(seen = Describe(call.RequestMetadata));

        foreach (var door in Enum.GetValues<Door>())
        {
            seen = "refused";
            await deployment.CallAsync(door, new Call(RpcMethodKind.Unary) { Headers = new() { ["tenant"] = "globex" } });
            Assert.Equal((door, "tenant=acme"), (door, seen));
        }
    }

    [Fact(Timeout = Limit)]
    public async Task UserOfAspNetCore_IsTheCallerOfALocalService_ButNotOfAWorker()
    {
        await using var deployment = await new Deployment
        {
            Environment = Environments.Production,
            Serve = Guards["class"],
            MapWorker = SignInAndMap,
            MapFront = SignInAndMap,
        }.StartAsync();

        Assert.Equal(RpcStatusCode.Ok, (await deployment.CallAsync(Door.HttpLocal, new Call(RpcMethodKind.Unary))).Status);
        Assert.Equal(RpcStatusCode.Unauthenticated, (await deployment.CallAsync(Door.HttpForwarded, new Call(RpcMethodKind.Unary))).Status);

        static void SignInAndMap(WebApplication app)
        {
            app.Use(static (http, next) =>
            {
                http.User = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, "admin")], "Cookies"));
                return next(http);
            });
            app.MapRpcService<IContract>();
        }
    }

    private static void AddTenant(RpcClientOptions options) => options.AddFilter(new RpcInlineFilter(static (call, next) =>
    {
        call.RequestMetadata.Add("tenant", "acme");
        call.RequestMetadata.Add("site-key", "secret");
        return next(call.WithCancellation(call.CancellationToken));
    }));

    private static string Describe(RpcMetadata metadata) =>
        string.Join(',', metadata.Where(static e => e.Key.EndsWith("tenant", StringComparison.Ordinal)).Select(static e => $"{e.Key}={e.Value}"));

    private static async Task<string> CallAsAllAsync(Deployment deployment, Door door, Call call)
    {
        var statuses = new List<RpcStatusCode>();
        foreach (var user in new[] { null, "user", "admin" })
        {
            var before = deployment.Script.Started;
            statuses.Add((await deployment.CallAsync(door, call.As(user))).Status);
            Assert.Equal(statuses[^1] == RpcStatusCode.Ok ? 1 : 0, deployment.Script.Started - before);
        }

        return string.Join(' ', statuses);
    }

    [Authorize(Roles = "admin")]
    public class AdminContract(Script script) : Contract(script);

    public sealed class DerivedContract(Script script) : AdminContract(script);

    [Authorize(Roles = "admin")]
    public class OnClass(Script script) : GrpcProbe(script);

    public sealed class OnBaseClass(Script script) : OnClass(script);

    public class OnMethod(Script script) : GrpcProbe(script)
    {
        [Authorize(Roles = "admin")]
        public override Task<Note> Ask(Note request, ServerCallContext context) => base.Ask(request, context);
    }

    public sealed class OnOverriddenMethod(Script script) : OnMethod(script)
    {
        public override Task<Note> Ask(Note request, ServerCallContext context) => base.Ask(request, context);
    }

    public class OpenedByAHidingMethod(Script script) : OnMethod(script)
    {
        [AllowAnonymous]
        public new virtual Task<Note> Ask(Note request, ServerCallContext context) => throw new InvalidOperationException("gRPC never calls this one.");
    }

    public sealed class OpenedMethod(Script script) : OnClass(script)
    {
        [AllowAnonymous]
        public override Task<Note> Ask(Note request, ServerCallContext context) => base.Ask(request, context);
    }

    private sealed class SiteKeyAuthenticator : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) => context.RequestMetadata["site-key"] is null
            ? default
            : new(RpcAuthenticationResult.Success(new(new ClaimsIdentity([new(ClaimTypes.Name, "site")], "Key"))));
    }
}
