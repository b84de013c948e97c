using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Who may call a server without any rules of its own, and what the server knows of its callers.</summary>
public sealed class CallersTests
{
    private static readonly RpcUnaryMethod<string, string> Health = new("rpcnet.Health", "Check", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());

    private static readonly RpcUnaryMethod<string, List<string>> Describe =
        new("rpcnet.Describe", "Methods", RpcMarshaller.Value<string>(), RpcMarshaller.Value<List<string>>());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 60_000)]
    [InlineData("Production", null, RpcStatusCode.Unauthenticated)]
    [InlineData("Staging", null, RpcStatusCode.Unauthenticated)]
    [InlineData("Development", null, RpcStatusCode.Ok)]
    [InlineData("Production", "true", RpcStatusCode.Ok)]
    [InlineData("Development", "false", RpcStatusCode.Unauthenticated)]
    public async Task Stranger_IsOnlyServedWhereAnonymousCallersAreAllowed(string environment, string? allowed, RpcStatusCode expected)
    {
        (string, string)[] settings = allowed is null ? [] : [("RpcNet:Authorization:AllowAnonymous", allowed)];
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>(), environment, settings: settings);
        Assert.Equal(expected, await SecuredHost.StatusAsync(host.Connect(name: null).CreateClient<IGreeter>().GreetAsync("you", Token)));
        Assert.Equal("Hello you", await host.Connect("orders").CreateClient<IGreeter>().GreetAsync("you", Token));
    }

    [Fact(Timeout = 60_000)]
    public async Task Refusal_TellsTheCallerNothingAndTheLogEverything()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>());
        var greeter = host.Connect(name: null).CreateClient<IGreeter>();
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => greeter.GreetAsync("you", Token).AsTask());
        Assert.StartsWith("The caller isn't authenticated. See the server's log for the reason. (RpcNet server: ", e.Message);
        var logged = host.Logged(2103);
        Assert.Contains("test.v1.Greeter/Greet", logged);
        Assert.Contains("The client has no certificate. Rule: RpcNet:Authorization:AllowAnonymous = false", logged);
    }

    [Fact(Timeout = 60_000)]
    public async Task Stranger_CallsOnStreamsAndInLanes_AllAreRefused()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>());
        var greeter = host.Connect(name: null).CreateClient<IGreeter>();
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(greeter.MeasureAsync(new string('x', 200_000), Token)));
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(greeter.CountAsync(3, Token).ToListAsync(Token)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Strangers_WithManyCalls_DontFillTheLog()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>());
        var greeter = host.Connect(name: null).CreateClient<IGreeter>();
        var time = host.Host.Network.Time;
        var started = time.GetTimestamp();
        for (var i = 0; i < 200; i++)
        {
            Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(greeter.GreetAsync("you", Token)));
        }

        var seconds = (int)time.GetElapsedTime(started).TotalSeconds;
        Assert.InRange(host.Log.Entries.Count(static e => e.Id.Id == 2103), 1, seconds + 1);
    }

    [Fact(Timeout = 60_000)]
    public async Task BuiltInServices_InProduction_OnlyHealthIsOpenToStrangers()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>().AddHealthService());
        var (stranger, known) = (host.Connect(name: null), host.Connect("orders"));
        Assert.Equal("SERVING", await stranger.InvokeUnaryAsync(Health, "", null, Token));
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(stranger.InvokeUnaryAsync(Describe, "", null, Token)));
        Assert.Contains("test.v1.Greeter/Greet Unary", await known.InvokeUnaryAsync(Describe, "", null, Token));
    }

    [Fact(Timeout = 60_000)]
    public async Task BuiltInServices_OpenedByTheConfiguration_AreOpenAlone()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.AddService<IGreeter, Greeter>().AddHealthService(), settings: ("RpcNet:Authorization:Methods:rpcnet.Describe/*", "Anonymous"));
        var stranger = host.Connect(name: null);
        Assert.Contains("test.v1.Greeter/Greet Unary", await stranger.InvokeUnaryAsync(Describe, "", null, Token));
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(stranger.CreateClient<IGreeter>().GreetAsync("you", Token)));
    }

    [Fact(Timeout = 60_000)]
    public async Task User_OfACertificate_HasItsNamesAndBelongsToOneCall()
    {
        var seen = new List<string>();
        await using var host = await SecuredHost.StartAsync(rpc => rpc.MapUnary<string, string>("test/Who", (_, call, _) =>
        {
            seen.Add(string.Join(',', call.User.FindAll(ClaimTypes.Role).Select(static c => c.Value)));
            ((ClaimsIdentity)call.User.Identity!).AddClaim(new Claim(ClaimTypes.Role, "admin"));
            Assert.True(call.User.IsInRole("admin"));
            Assert.Equal(call.PeerCertificate!.Thumbprint, call.User.FindFirst(ClaimTypes.Thumbprint)!.Value);
            return new($"{call.User.Identity.AuthenticationType} {call.User.Identity.Name}");
        }));
        var who = new RpcUnaryMethod<string, string>("test", "Who", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
        var channel = host.Connect("orders");
        Assert.Equal("Certificate orders", await channel.InvokeUnaryAsync(who, "", null, Token));
        Assert.Equal("Certificate orders", await channel.InvokeUnaryAsync(who, "", null, Token));
        Assert.Equal(["", ""], seen);
        Assert.Contains("'CN=orders' connected from", host.Logged(2100));
    }

    [Fact(Timeout = 60_000)]
    public async Task User_OfAStranger_IsNotAuthenticated()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.MapUnary<string, bool>("test/Known", static (_, call, _) => new(call.User.Identity!.IsAuthenticated)), "Development");
        var known = new RpcUnaryMethod<string, bool>("test", "Known", RpcMarshaller.Value<string>(), RpcMarshaller.Value<bool>());
        Assert.False(await host.Connect(name: null).InvokeUnaryAsync(known, "", null, Token));
        Assert.True(await host.Connect("orders").InvokeUnaryAsync(known, "", null, Token));
    }

    [Fact]
    public async Task Server_ThatNobodyCouldCall_DoesNotStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => RpcTestHost.StartAsync(
            static builder => builder.Services.AddRpcNet().Map("test/echo", static (bytes, _) => new(bytes)),
            new RpcTestHostOptions { Environment = "Production", ConfigureServices = static s => s.AddSingleton<IRpcCertificates, WithoutClients>() },
            Token));
        Assert.StartsWith("RpcNet:Certificates:TrustedCaPath = '': nobody could call test/echo", e.Message);
        Assert.Contains("RpcNet:Authorization:AllowAnonymous = true", e.Message);
    }

    /// <summary>Accepts no certificates of clients, as a server without TrustedCaPath does.</summary>
    private sealed class WithoutClients : IRpcCertificates
    {
        public TlsIdentity? ClientIdentity => null;

        public TlsIdentity? ClusterIdentity => null;

        public bool AllowAnonymousCluster => false;

        public string? ClusterTargetHost => null;

        public PeerCertificateValidator ValidateServer => TestCertificates.Shared.Trust;

        public PeerCertificateValidator? ValidateClient => null;

        public PeerCertificateValidator ValidateMember => TestCertificates.Shared.Trust;

        public TlsIdentity? GetServerIdentity(string? serverName) => TestCertificates.Shared.Server;

        public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => default;
    }
}
