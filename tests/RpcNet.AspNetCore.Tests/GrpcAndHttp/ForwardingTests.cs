using System.Net;
using System.Security.Claims;
using Doors.Protos;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>A request keeps its user and its metadata through every door, and never gains a member's rights.</summary>
public sealed class ForwardingTests
{
    private const int Limit = 90_000;
    private static readonly Door[] Forwarding = [Door.HttpForwarded, Door.Gateway, Door.GrpcWeb];

    /// <summary>What the front end's own endpoint does.</summary>
    private Func<Task<string>> _endpoint = static () => Task.FromResult("");

    public static TheoryData<string> GuardNames => AuthorizationTests.GuardNames;

    [Theory(Timeout = Limit)]
    [MemberData(nameof(GuardNames))]
    public async Task Rule_JudgesTheCookiesUser_ThroughEveryDoor(string guard)
    {
        await using var d = await StartAsync(AuthorizationTests.Guards[guard]);
        foreach (var (user, expected) in ((string?, string)[])[("admin", "Ok"), (null, "Unauthenticated"), ("user", "PermissionDenied")])
        {
            var headers = await SignInAsync(d, user);
            foreach (var (door, call) in CallsOf([.. Forwarding, Door.Contract, Door.Grpc]))
            {
                Assert.Equal((door, call.Kind, expected), (door, call.Kind, await CallAsync(d, door, call, headers)));
            }
        }
    }

    [Fact(Timeout = Limit)]
    public async Task UserAndTenant_ReachTheSecondHop_WithOnlyTheChosenValues()
    {
        await using var d = await StartAsync();
        var headers = await SignInAsync(d, "ann");
        headers["Tenant"] = "acme";
        headers["other"] = "x";
        var seen = "";
        d.Script.OnCall = async (call, token) =>
        {
            seen = Describe(call);
            if (call.Method.Name != "Read")
            {
                await call.Services!.GetRequiredService<IContract>().ReadAsync("", token);
            }
        };
        foreach (var (door, call) in CallsOf([.. Forwarding, Door.Contract, Door.Grpc]))
        {
            Assert.Equal("Ok", await CallAsync(d, door, call, headers));
            Assert.Equal((door, call.Kind, "ann,ann,gold|acme|||"), (door, call.Kind, seen));
        }

        // A worker has authenticated these users itself.
        foreach (var door in (Door[])[.. Forwarding, Door.HttpLocal])
        {
            await d.CallAsync(door, new Call(RpcMethodKind.Unary) { Headers = new() { ["tenant"] = "b" } }.As("bob"));
            Assert.Equal((door, "bob,bob|b|||"), (door, seen));
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Work_ThatOutlivesItsRequestOrCall_IsAnonymous(bool startsAtWorker)
    {
        await using var d = await StartAsync(environment: Environments.Development);
        var headers = await SignInAsync(d, "ann");
        headers["tenant"] = "acme";
        IContract client = null!;
        ExecutionContext? context = null;
        _endpoint = () =>
        {
            var scope = new RpcContextAccessor().Context?.Services ?? new HttpContextAccessor().HttpContext!.RequestServices;
            client = scope.GetRequiredService<IContract>();
            return Task.FromResult($"{context = ExecutionContext.Capture()}");
        };
        d.Script.OnCall = (_, _) => _endpoint();
        await (startsAtWorker ? CallAsync(d, Door.HttpForwarded, new Call(RpcMethodKind.Unary), headers) : GetAsync(d, headers));
        var seen = "";
        d.Script.OnCall = (call, _) => Task.FromResult(seen = Describe(call));

        // Another user's request has the same connection by now.
        _endpoint = () =>
        {
            Task<string> late = null!;
            ExecutionContext.Run(context!, _ => late = client.AskAsync(""), null);
            return late;
        };
        await GetAsync(d, await SignInAsync(d, "bob"));

        Assert.Equal("||||", seen);
    }

    [Fact(Timeout = Limit)]
    public async Task NamedUser_OfAClientWithoutAScope_KeepsTheRequestsTenant()
    {
        await using var d = await StartAsync(environment: Environments.Development);
        var headers = await SignInAsync(d, "ann");
        headers["tenant"] = "acme";
        var seen = "";
        d.Script.OnCall = (call, _) => Task.FromResult(seen = Describe(call));
        var job = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "job")], "Job"));
        _endpoint = () => d.Front.Services.GetRequiredService<IContract>().WithUser(job).AskAsync("");

        await GetAsync(d, headers);

        Assert.Equal("job|acme|||", seen);
    }

    [Fact(Timeout = Limit)]
    public async Task Header_OfAnyName_AssertsNoUser_AndACallsOwnMetadataComesFirst()
    {
        await using var d = await StartAsync(environment: Environments.Development);
        var headers = ((string[])["user", "rpcnet-user", "x-forwarded-user", "16"]).ToDictionary(static name => name, static _ => "admin");
        headers["tenant"] = "outer";
        var seen = "";
        d.Script.OnCall = (call, _) => Task.FromResult(seen = Describe(call));
        foreach (var (door, call) in CallsOf(Enum.GetValues<Door>()))
        {
            await CallAsync(d, door, call with { Headers = new() { ["tenant"] = "own" } }, headers);
            Assert.Equal((door, door.IsOutside() ? "|outer|||" : "|own|||"), (door, seen));
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData("Site", false, "Ok")]
    [InlineData("Site", true, "Ok")]
    [InlineData("Name", false, "Unauthenticated")]
    [InlineData("Name", true, "Ok")]
    [InlineData("Certificate", false, "Unauthenticated")]
    public async Task Scheme_ThatARuleNames_MustBeThatOfTheUser(string scheme, bool hasToken, string expected)
    {
        await using var d = await StartAsync(rpc => rpc.AddService<IContract, Contract>().Services.Configure<AuthorizationOptions>(
            o => o.FallbackPolicy = new AuthorizationPolicyBuilder(scheme).RequireAuthenticatedUser().Build()));
        var call = new Call(RpcMethodKind.Unary) { Headers = await SignInAsync(d, "ann") }.As(hasToken ? "bob" : null);

        Assert.Equal(expected, $"{(await d.CallAsync(Door.HttpForwarded, call)).Status}");
    }

    [Theory(Timeout = Limit)]
    [InlineData("Partner,Site", "Ok")]
    [InlineData("Site,Partner,Certificate", "Ok")]
    [InlineData("Partner", "Unauthenticated")]
    [InlineData("Partner,Certificate", "Unauthenticated")]
    public async Task User_OfAnEndpointWithSeveralSchemes_MeetsARuleThatAllowsThemAll(string schemes, string expected)
    {
        await using var d = await StartAsync(rpc => rpc.AddService<IContract, Contract>().Services.Configure<AuthorizationOptions>(
            o => o.FallbackPolicy = new AuthorizationPolicyBuilder(schemes.Split(',')).RequireAuthenticatedUser().Build()));
        _endpoint = async () => $"{(await d.CallAsync(Door.Contract, new Call(RpcMethodKind.Unary))).Status}";

        Assert.Equal(expected, await GetAsync(d, await SignInAsync(d, "ann"), "/either"));
    }

    [Fact(Timeout = Limit)]
    public async Task Forwarding_WithoutAccessToRequests_FailsAtTheStart()
    {
        await using var d =
            new Deployment { MapFront = static app => app.MapRpcGrpcGateway(Deployment.Target, static o => o.ForwardUser()) };

        Assert.Contains("AddHttpContextAccessor()", (await Assert.ThrowsAsync<ArgumentException>(() => d.StartAsync())).Message);
    }

    private static string Describe(RpcCallContext call) => string.Join(
        '|',
        string.Join(',', call.User.Claims.Select(static c => c.Value)),
        string.Join(',', call.RequestMetadata.Where(static e => e.Key == "tenant").Select(static e => e.Value)),
        call.RequestMetadata["other"],
        call.PeerCertificate?.Subject,
        call.CallingMember);

    private static IEnumerable<(Door, Call)> CallsOf(Door[] doors) =>
        doors.SelectMany(static door => DoorMatrixTests.CallsOf(door), static (door, call) => (door, call));

    private static async Task<Dictionary<string, string>> SignInAsync(Deployment d, string? user) =>
        user is null ? [] : new() { ["cookie"] = await d.Front.Http.GetStringAsync($"/sign-in?name={user}") };

    private static async Task<string> GetAsync(Deployment d, Dictionary<string, string> headers, string path = "/own")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        headers.ToList().ForEach(h => request.Headers.Add(h.Key, h.Value));
        using var response = await d.Front.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Returns the cookie in the body, so that the HttpClient doesn't keep it.</summary>
    private static async Task<string> IssueCookieAsync(HttpContext http, string name)
    {
        await http.SignInAsync(
            new(new ClaimsIdentity([new("n", name), new("r", name), new("plan", "gold"), new("secret", "s")], "Password", "n", "r")));
        http.Response.Headers.Remove("Set-Cookie", out var cookie);
        return cookie.ToString().Split(';')[0];
    }

    /// <summary>The process has an admin's token of its own, which must never count.</summary>
    private static void Forward(RpcClientOptions o) =>
        o.ForwardUser().ForwardMetadata("TENANT").AddBearerToken(static (_, _) => new("admin"));

    private static void ForwardPlan(RpcClientOptions o) => Forward(o.ForwardUser("plan"));

    private async Task<string> CallAsync(Deployment d, Door door, Call call, Dictionary<string, string> headers)
    {
        if (door.IsOutside())
        {
            return $"{(await d.CallAsync(door, call with { Headers = headers })).Status}";
        }

        _endpoint = async () => $"{(await d.CallAsync(door, call)).Status}";
        return await GetAsync(d, headers);
    }

    private Task<Deployment> StartAsync(Action<IRpcNetBuilder>? serve = null, string environment = "Production") => new Deployment
    {
        Environment = environment,
        Serve = rpc => (serve ?? new Deployment().Serve)(rpc.AcceptForwardedUsers()),
        ConfigureWorker = static builder => builder.Services.AddRpcClient<IContract>(Deployment.Target).ForwardUser().Configure(Forward),
        ConfigureFront = builder =>
        {
            builder.Services.AddOutputCache().AddDataProtection().UseEphemeralDataProtectionProvider();
            builder.Services.AddAuthorization().AddAuthentication(static o => o.DefaultScheme = "Site")
                .AddCookie("Site").AddCookie("Partner");
            builder.Services.AddRpcClient<IContract>().ForwardUser();
            builder.Services.AddRpcGrpcClient<Probe.ProbeClient>().ForwardUser();
            builder.Services.ConfigureAll<RpcClientOptions>(ForwardPlan);
        },
        MapFront = app =>
        {
            app.UseOutputCache();
            var methods = app.MapRpcService<IContract>();
            _ = serve is null ? methods : methods.CacheOutput(new CacheEverything());
            app.MapRpcGrpcGateway(Deployment.Target, ForwardPlan);
            app.MapGet("/sign-in", IssueCookieAsync);
            app.MapGet("/own", () => _endpoint());
            app.MapGet("/either", [Authorize(AuthenticationSchemes = "Site,Partner")] () => _endpoint());
        },
    }.StartAsync();
}
