using System.Security.Claims;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Lifetime;
using RpcNet.Server.Internal;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Who is a member to a handler, and whose word for a user counts.</summary>
public sealed class ForwardedUserTests
{
    private const string Here = ClusterOptions.DefaultClusterName;
    private const string Refused = "Unauthenticated";

    /// <summary>The example in wire-protocol.md.</summary>
    private const string Ada = """
        { "identities": [ { "type": "Password", "nameType": "name", "roleType": "role",
            "claims": [ { "type": "name", "valueType": "string", "issuer": "shop", "values": [ "Ada" ] } ] } ],
          "schemes": [ "Password", "Cookies" ], "expires": "2126-01-01T00:00:00+00:00" }
        """;

    [Theory]
    [InlineData(RpcTransportEngine.Auto)]
    [InlineData(RpcTransportEngine.Tcp)]
    public async Task User_AssertedByEveryKindOfCaller_IsBelievedOnlyFromAMember(RpcTransportEngine engine)
    {
        await using var cluster = new CertifiedCluster
        {
            Configure = rpc => Serve(rpc).Services.Configure<RpcNetOptions>(o => o.Transport.Engine = engine),
        };
        await cluster.StartAsync("a", Issue(cluster, $"{Here}/member/a"), environment: "Development");
        (string? Certificate, string? Cluster, string? Node, string Own, string Asserting)[] callers =
        [
            ($"{Here}/member/web-with-a-long-name", Here, "web-with-a-long-name", "x|web-with-a-long-name", "Ada|"),
            ($"{Here}/member/b", Here, "c", "x|", Refused),
            ($"{Here}/member/b", "other", "b", "x|", Refused),
            ($"{Here}/member/b", null, null, "x|", Refused),
            ("other/member/b", Here, "b", "x|", Refused),
            ($"{Here}/operator/b", Here, "b", "x|", Refused),
            ($"{Here}/client/b", Here, "b", "x|", Refused),
            ("company/web", Here, "b", "x|", Refused),
            (null, Here, "b", "|", Refused),
        ];
        foreach (var caller in callers)
        {
            var identity = caller.Certificate is null ? null : Issue(cluster, caller.Certificate);
            var channel = cluster.Call(
                identity is null ? null : () => identity, new() { ClusterName = caller.Cluster, MemberId = caller.Node });

            Assert.Equal(caller, caller with { Own = await AskAsync(channel), Asserting = await AskAsync(channel, As(Ada)) });
            Assert.Equal(caller.Asserting, await AskAsync(channel, As(Ada), text: new string('x', 100_000)));
            Assert.Equal(caller.Asserting, await AskAsync(channel, As(Ada) with { Metadata = NameAuthenticator.As("admin")!.Metadata }));
        }
    }

    [Fact]
    public async Task User_ThatIsMissingMalformedOrExpired_GetsNothingOfTheMember()
    {
        await using var cluster = new CertifiedCluster
        {
            Configure = static rpc => Serve(rpc).Services
                .Configure<RpcNetOptions>(o => o.Authorization.CloseOnAuthenticationExpiration = true),
        };
        await cluster.StartAsync("a", Issue(cluster, $"{Here}/member/a"));
        var identity = Issue(cluster, $"{Here}/member/b");
        var channel = cluster.Call(() => identity, new LocalHost { ClusterName = Here, MemberId = "b" });
        string[] users =
        [
            "", "null", "{}", Ada[..40], Ada.Replace("2126", "2020"), Ada.Replace("\"Ada\"", "null"), Ada.Replace("[ {", "[ null, {"),
        ];
        foreach (var user in users)
        {
            Assert.Equal((user, Refused), (user, await AskAsync(channel, As(user))));
        }

        Assert.Equal("Ada|", await AskAsync(channel, As(Ada)));
        var admin = channel.CreateClient<IAdminService>(As(Ada.Replace("Password", "Certificate")));
        Assert.Equal(RpcStatusCode.PermissionDenied, await SecuredHost.StatusAsync(admin.DrainAsync(new() { Member = "a" })));
    }

    [Fact]
    public async Task SecondHop_GetsTheCaller_UnlessThatIsAMember()
    {
        await using var cluster = new CertifiedCluster { Configure = static rpc => Relay(Serve(rpc)) };
        var client = Issue(cluster, $"{Here}/client/c");
        var member = Issue(cluster, $"{Here}/member/b");
        await cluster.StartAsync("a", Issue(cluster, $"{Here}/member/a"));

        Assert.Equal("x|", await AskAsync(cluster.Call(() => client), method: "Relay"));
        Assert.Equal("bob|", await AskAsync(cluster.Call(() => member), NameAuthenticator.As("bob"), "Relay"));
        Assert.Equal(Refused, await AskAsync(cluster.Call(() => member), method: "Relay"));
    }

    [Fact]
    public async Task SecondHop_GetsTheCallerOfANamedServerWithItsOwnAuthority()
    {
        await using var cluster = new CertifiedCluster
        {
            Configure = static rpc => Relay(Serve(rpc).Services
                .Configure<RpcNetOptions>(o => o.Servers["partners"] = new() { Address = "127.0.0.1:0", Certificate = "p" })
                .AddRpcNet("partners")),
        };
        var authority = CertificateShape.Issue("CN=partners +ca", issuer: null);
        var partner = CertificateShape.Issue("CN=acme", authority);
        cluster.Write("partners", authority);
        cluster.Write("p", CertificateShape.Issue("CN=p localhost", authority));
        await cluster.StartAsync(
            "a", Issue(cluster, $"{Here}/member/a"), "Names:p:Path=p.crt Names:p:KeyPath=p.key Names:p:TrustedCaPath=partners.crt");

        Assert.Equal("acme|", await AskAsync(cluster.Call(() => partner, server: "partners"), method: "Relay"));
    }

    [Fact]
    public async Task CallingMember_UnderRpcTestHost_IsAsOnRealHosts()
    {
        await using var real = new CertifiedCluster { Configure = static rpc => Serve(rpc) };
        var shared = CertificateShape.Issue("CN=x localhost 127.0.0.1", real.Root);
        await real.StartAsync("a", shared, "Cluster:TrustedCaPath=ca.crt");
        await real.StartAsync("b", shared, "Cluster:TrustedCaPath=ca.crt");
        await using var a = await RpcTestHost.StartAsync(static b => Serve(b.Services.AddRpcNet().AddCluster(o => o.Tags["id"] = "a")));
        await using var b = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddCluster(o => o.NodeId = "b"), new() { Join = a });
        await using var outsider = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet(), new() { Join = a });

        Assert.EndsWith("|b", await AskAsync(real.Last, "cluster:id=a"));
        Assert.EndsWith("|b", await AskAsync(b.Services, "cluster:id=a"));
        Assert.EndsWith("|b", await AskAsync(b.Services, $"{a.EndPoint}"));
        Assert.EndsWith("|", await AskAsync(real.Call(() => shared)));
        Assert.EndsWith("|", await AskAsync(a.Channel));
        Assert.EndsWith("|", await AskAsync(outsider.Services, $"{a.EndPoint}"));
    }

    [Fact]
    public async Task Worker_ThatAcceptsNoUsers_GetsNoSuchCall_AndIsNotEjected()
    {
        await using var old = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddCluster(o => o.Tags["role"] = "worker")
            .MapUnary<string, string>("test.Who/Ask", static (_, _, _) => new("old")));
        await using var channel = old.Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=worker", o => o.ForwardUser());
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => channel.CallAsync<string, string>("test.Who/Ask", "").AsTask());
        Assert.Contains("AcceptForwardedUsers()", fault.Message);

        await using var next = await RpcTestHost.StartAsync(
            static b => Serve(b.Services.AddRpcNet().AddCluster(o => o.Tags["role"] = "worker")), new() { Join = old });
        await Eventually.True(() => channel.Endpoints.Count(static e => e.State == Balancing.RpcEndpointState.Ready) == 2);
        for (var i = 0; i < 200; i++)
        {
            Assert.Equal("|", await AskAsync(channel));
        }

        Assert.All(channel.Endpoints, static e => Assert.Equal(Balancing.RpcEndpointState.Ready, e.State));
    }

    [Fact]
    public async Task Forwarding_WithoutKnownMembers_FailsAtTheStart()
    {
        await using var anonymous = new CertifiedCluster { Configure = static rpc => Serve(rpc) };

        await FailsAsync("AddCluster", RpcTestHost.StartAsync(static b => Serve(b.Services.AddRpcNet())));
        await FailsAsync("AddCluster", RpcTestHost.StartAsync(static b => b.Services.AddRpcClient<IGreeter>("a:1").ForwardUser()));
        await FailsAsync("AllowAnonymous", anonymous.StartAsync("a", Issue(anonymous, $"{Here}/member/a"), "Cluster:AllowAnonymous=true"));

        static async Task FailsAsync(string remedy, Task start) =>
            Assert.Contains(remedy, (await Assert.ThrowsAsync<RpcNetStartupException>(() => start)).Message);
    }

    [Fact]
    public void Claims_ThatAreChosen_MeanTheSameAtTheWorker()
    {
        Claim[] claims =
            [new("n", "Åsa"), new("r", "a"), new("r", "b"), new("R", "admin"), new("tenant", "7", "int", "idp"), new("x", "y")];
        var user = new ClaimsPrincipal([new CaseSensitiveClaimsIdentity(claims, "Jwt", "n", "r"), new([new(ClaimTypes.Role, "added")])]);

        var read = ForwardedUser.Read(
            ForwardedUser.Write(new CallerIdentity(user, ["Bearer"]), [ClaimTypes.Name, ClaimTypes.Role, "tenant"]))!;

        Assert.Equal("Åsa", read.User.Identity!.Name);
        Assert.Equal(["a", "b", "added"], ((string[])["a", "b", "admin", "added"]).Where(read.User.IsInRole));
        Assert.Equal([true, false], read.User.Identities.Select(static i => i.IsAuthenticated));
        Assert.True(read.User.FindFirst("tenant") is { Value: "7", ValueType: "int", Issuer: "idp" });
        Assert.Null(read.User.FindFirst("x"));
        Assert.Contains("Bearer", read.Schemes);
    }

    private static TlsIdentity Issue(CertifiedCluster cluster, string name) =>
        CertificateShape.Issue($"CN=x spiffe://{name}", cluster.Root);

    private static RpcCallOptions As(string user) => new RpcCallOptions().WithUser(Encoding.UTF8.GetBytes(user));

    private static IRpcNetBuilder Serve(IRpcNetBuilder rpc)
    {
        rpc.Services.AddSingleton<IRpcAuthenticator, NameAuthenticator>();
        return rpc.AcceptForwardedUsers()
            .MapUnary<string, string>("test.Who/Ask", static (_, call, _) => new($"{call.User.Identity!.Name}|{call.CallingMember}"));
    }

    private static void Relay(IRpcNetBuilder rpc) => rpc
        .MapUnary<string, string>("test.Who/Relay", static async (_, call, _) =>
        {
            try
            {
                return await call.Services!.GetRequiredService<IWho>().AskAsync("");
            }
            catch (RpcFaultException fault)
            {
                return $"{fault.Status}";
            }
        })
        .Services.AddRpcClient<IWho>("cluster:id=a").ForwardUser();

    private static async Task<string> AskAsync(IServiceProvider caller, string target)
    {
        await using var channel = caller.GetRequiredService<IRpcChannelFactory>().Create(target);
        return await AskAsync(channel, new() { WaitForReady = true, Timeout = TimeSpan.FromSeconds(30) });
    }

    private static async Task<string> AskAsync(RpcChannel channel, RpcCallOptions? options = null, string method = "Ask", string text = "")
    {
        try
        {
            return await channel.CallAsync<string, string>($"test.Who/{method}", text, options: options);
        }
        catch (RpcFaultException fault)
        {
            return $"{fault.Status}";
        }
    }

    [RpcService("test.Who")]
    public interface IWho
    {
        Task<string> AskAsync(string text);
    }
}
