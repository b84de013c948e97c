using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting.Authorization;
using RpcNet.Server.Internal;
using Handler = System.Func<int, System.Threading.CancellationToken, System.Threading.Tasks.ValueTask<int>>;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>In a process that knows users, a rule asks for a user. A site's certificate doesn't stand in for its visitor.</summary>
public sealed class ProcessCallerTests
{
    private const string All = "Plain PlainAndSetting Name Setting SettingPolicy Both CertificateOnly Office NoRule";
    private const string WithoutUser = "Both CertificateOnly Office NoRule";

    private static readonly Dictionary<string, Handler> Methods = new()
    {
        ["Plain"] = [Authorize] static (_, _) => new(1),
        ["PlainAndSetting"] = [Authorize] static (_, _) => new(1),
        ["Name"] = [Authorize("Site")] static (_, _) => new(1),
        ["Setting"] = static (_, _) => new(1),
        ["SettingPolicy"] = static (_, _) => new(1),
        ["Both"] = [Authorize(AuthenticationSchemes = "Bearer,Certificate")] static (_, _) => new(1),
        ["CertificateOnly"] = [Authorize("Site", AuthenticationSchemes = "Certificate")] static (_, _) => new(1),
        ["Office"] = [Authorize("Office")] static (_, _) => new(1),
        ["NoRule"] = static (_, _) => new(1),
    };

    private static readonly Dictionary<string, Action<IRpcNetBuilder>> Processes = new()
    {
        ["no users"] = static _ => { },
        ["cookies"] = static rpc => new AuthenticationBuilder(rpc.Services).AddCookie(),
        ["tokens"] = static rpc => rpc.Services.AddSingleton<IRpcAuthenticator, NameAuthenticator>(),
        ["tokens of the web server"] = static rpc => new AuthenticationBuilder(rpc.Services).AddBearerToken(),
        ["forwarding"] = static rpc => rpc.AddCluster().AcceptForwardedUsers(),
    };

    [Theory(Timeout = 60_000)]
    [InlineData("no users", All)]
    [InlineData("cookies", All)]
    [InlineData("tokens", WithoutUser)]
    [InlineData("tokens of the web server", WithoutUser)]
    [InlineData("forwarding", WithoutUser)]
    public async Task Certificate_WhereUsersAreKnown_MeetsOnlyRulesThatNameItsScheme(string process, string admitted)
    {
        await using var host = await StartAsync(Processes[process]);

        Assert.Equal(admitted, await FindAdmittedAsync(host));
        Assert.Equal(admitted == WithoutUser, host.Log.Entries.Any(static e => e.Text.Contains("\"Bearer,Certificate\"")));
    }

    [Fact(Timeout = 60_000)]
    public async Task FallbackPolicy_WhereUsersAreKnown_AsksForAUser()
    {
        await using var host = await StartAsync(static rpc =>
            Processes["tokens"](rpc.Services.Configure<AuthorizationOptions>(static o => o.FallbackPolicy = o.DefaultPolicy).AddRpcNet()));

        Assert.Equal("Both CertificateOnly Office", await FindAdmittedAsync(host));
    }

    [Fact(Timeout = 60_000)]
    public async Task Process_AfterAClaimsTransformation_StaysAProcess()
    {
        ClaimsPrincipal? kept = null;
        await using var host = await StartAsync(rpc => rpc
            .AddFilter((call, next) =>
            {
                kept = call.User;
                return next(call);
            })
            .Services.AddSingleton<IClaimsTransformation, Copying>());

        await FindAdmittedAsync(host);

        Assert.True(new CallerIdentity(kept!).IsProcess);
    }

    /// <summary>A user can sign in to a web server with a certificate too.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Process_ThatIsForwardedAsAUser_StaysAProcess(bool isProcess)
    {
        var identity = new ClaimsIdentity([new(ClaimTypes.Name, "site")], "Certificate") { Label = isProcess ? CertificateIdentity.Process : null };

        var first = ForwardedUser.Read(ForwardedUser.Write(new CallerIdentity(new(identity)), [ClaimTypes.Name]))!;
        var second = ForwardedUser.Read(ForwardedUser.Write(new CallerIdentity(first.User), [ClaimTypes.Name]))!;

        Assert.Equal((isProcess, isProcess), (first.IsProcess, second.IsProcess));
    }

    private static Task<SecuredHost> StartAsync(Action<IRpcNetBuilder> configure) => SecuredHost.StartAsync(
        rpc => configure(Methods.Aggregate(rpc, static (r, method) => r.MapUnary($"t/{method.Key}", method.Value))),
        "Production",
        static s => s.AddAuthorizationCore(static o =>
        {
            o.AddPolicy("Site", static p => p.RequireUserName("site"));
            o.AddPolicy("Callers", static p => p.AddAuthenticationSchemes("Bearer", "Certificate").RequireAuthenticatedUser());
            o.AddPolicy("Office", static p => p.RequireAssertion(static c => ((RpcCallContext)c.Resource!).RemoteEndPoint is not null));
        }),
        ("RpcNet:Authorization:Methods:t/PlainAndSetting", "Callers"),
        ("RpcNet:Authorization:Methods:t/Setting", "Authenticated"),
        ("RpcNet:Authorization:Methods:t/SettingPolicy", "Site"));

    private static async Task<string> FindAdmittedAsync(SecuredHost host)
    {
        var channel = host.Connect("site");
        var admitted = new List<string>();
        foreach (var name in Methods.Keys)
        {
            var method = new RpcUnaryMethod<int, int>("t", name, RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>());
            var status = await SecuredHost.StatusAsync(channel.InvokeUnaryAsync(method, 1, options: null, TestContext.Current.CancellationToken));
            Assert.Contains(status, (RpcStatusCode[])[RpcStatusCode.Ok, RpcStatusCode.Unauthenticated]);
            if (status == RpcStatusCode.Ok)
            {
                admitted.Add(name);
            }
        }

        return string.Join(' ', admitted);
    }

    private sealed class Copying : IClaimsTransformation
    {
        public Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal) =>
            Task.FromResult(new ClaimsPrincipal(new ClaimsIdentity(principal.Claims, principal.Identity!.AuthenticationType)));
    }
}
