using System.Net;
using System.Reflection;
using System.Runtime.Loader;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Callers with bearer tokens.</summary>
public sealed class JwtBearerTests
{
    private const string Section = "Authentication:Schemes:Bearer:";

    private static readonly SymmetricSecurityKey Key = new([.. Enumerable.Range(1, 32).Select(static i => (byte)i)]);

    /// <summary>What <c>dotnet user-jwts create</c> writes.</summary>
    private static readonly (string, string)[] Settings =
    [
        (Section + "ValidAudiences:0", "orders"), (Section + "ValidIssuer", "tests"), (Section + "SigningKeys:0:Value", Convert.ToBase64String(Key.Key)),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 60_000)]
    public async Task Token_Valid_MakesTheUser()
    {
        await using var host = await StartAsync();
        Assert.Equal("Bearer alice True", await WhoAsync(host, certificate: null, Create()));
        Assert.Equal("Bearer alice True", await WhoAsync(host, "gateway", Create()));
        Assert.Equal("Certificate gateway False", await WhoAsync(host, "gateway", token: null));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("expired", "expired")]
    [InlineData("early", "not yet valid")]
    [InlineData("audience", "Audience validation failed")]
    [InlineData("issuer", "Issuer validation failed")]
    [InlineData("key", "Signature validation failed")]
    [InlineData("unsigned", "does not have a signature")]
    [InlineData("garbage", "JWT is not well formed")]
    public async Task Token_Invalid_IsRefusedEvenWithACertificate(string defect, string reason)
    {
        await using var host = await StartAsync();
        var token = defect switch
        {
            "expired" => Create(expires: DateTime.UtcNow.AddHours(-1)),
            "early" => Create(notBefore: DateTime.UtcNow.AddHours(1), expires: DateTime.UtcNow.AddHours(2)),
            "audience" => Create(audience: "payments"),
            "issuer" => Create(issuer: "others"),
            "key" => Create(key: new SymmetricSecurityKey(new byte[32])),
            "unsigned" => Create(isSigned: false),
            _ => "garbage",
        };
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => WhoAsync(host, "gateway", token));
        Assert.Equal(RpcStatusCode.Unauthenticated, e.Status);
        Assert.StartsWith("The caller isn't authenticated. See the server's log for the reason. (RpcNet server: ", e.Message);
        Assert.Contains(reason, host.Logged(2103), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Every source of configuration turns a key without a value into one of these three.</summary>
    public static MatrixTheoryData<string, string?> EmptySettings => new(
        ["ValidAudiences:0", "ValidIssuer", "SigningKeys:0:Value"], [null, "", " "]);

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(EmptySettings))]
    public async Task Setting_WithoutAValue_AcceptsNoTokenOrIsRefused(string key, string? value)
    {
        var error = await Record.ExceptionAsync(async () =>
        {
            var others = Settings.Where(setting => setting.Item1 != Section + key);
            await using var host = await StartAsync(configure: null, [.. others, (Section + key, value!)]);
            await WhoAsync(host, certificate: null, Create());
        });

        Assert.True(error is RpcNetStartupException or RpcFaultException { Status: RpcStatusCode.Unauthenticated }, $"{error}");
    }

    [Fact(Timeout = 60_000)]
    public async Task Token_ForAServerThatTakesNone_IsExplainedInTheLog()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<IGreeter, Greeter>());
        var greeter = host.Connect(name: null).CreateClient<IGreeter>().WithMetadata(new RpcMetadata { { "authorization", "Bearer x" } });
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(greeter.GreetAsync("you", Token)));
        Assert.Contains("Call AddJwtBearer().", host.Logged(2103));
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_WithATokenSource_SendsIt()
    {
        await using var host = await StartAsync();
        await using var client = await RpcTestHost.StartAsync(
            builder => builder.Services.AddSingleton(new TokenSource(Create())).AddRpcClient<IShop>($"{host.Host.EndPoint}")
                .AddBearerToken(static (services, _) => new(services.GetRequiredService<TokenSource>().Value)),
            new RpcTestHostOptions { Network = host.Host.Network },
            Token);
        Assert.Equal("Hello you", await client.Services.GetRequiredService<IShop>().GreetAsync("you", Token));
    }

    [Fact(Timeout = 60_000)]
    public async Task Authority_ProvidesIssuerAndKeys()
    {
        using var rsa = RSA.Create(2048);
        var key = new RsaSecurityKey(rsa);
        using var provider = new Provider(JsonWebKeyConverter.ConvertFromRSASecurityKey(key));
        await using var host = await StartAsync(o => o.BackchannelHttpHandler = provider, (Section + "Authority", "https://login.test"), (Section + "ValidAudience", "orders"));
        Assert.Equal("Bearer alice True", await WhoAsync(host, certificate: null, Create(issuer: "https://login.test", key: key)));
        await Assert.ThrowsAsync<RpcFaultException>(() => WhoAsync(host, certificate: null, Create(issuer: "tests", key: key)));
    }

    [Fact]
    public async Task Options_WithoutKeysOrAudience_AreRefusedAtStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(configure: null, (Section + "ValidIssuer", "tests")));
        Assert.Contains("Authentication:Schemes:Bearer:Authority = '': bearer tokens can't be validated.", e.Message);
        Assert.Contains("Authentication:Schemes:Bearer:ValidAudience = '': must be set", e.Message);
        e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(configure: null, (Section + "Authority", "http://login.test"), (Section + "ValidAudience", "orders")));
        Assert.Equal("Authentication:Schemes:Bearer:Authority = 'http://login.test': must begin with \"https://\".", e.Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task MetadataLimit_ThatIsSet_AppliesToTokens()
    {
        await using var host = await StartAsync(configure: null, [.. Settings, ("RpcNet:Server:MaxMetadataBytes", "8192")]);
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => WhoAsync(host, certificate: null, new string('a', 9000)));
        Assert.Equal(RpcStatusCode.ResourceExhausted, e.Status);
    }

    /// <summary>A worker's container may scan all assemblies.</summary>
    [Fact]
    public void Package_WithoutAspNetCore_Loads()
    {
        var package = new WithoutAspNetCore().LoadFromAssemblyPath(typeof(RpcNetJwtBearerExtensions).Assembly.Location);
        Assert.Contains(package.GetTypes(), static t => t.Name == "WebTokenValidator");
    }

    private static Task<SecuredHost> StartAsync() => StartAsync(configure: null, Settings);

    private static Task<SecuredHost> StartAsync(Action<RpcNet.Authentication.JwtBearer.RpcJwtBearerOptions>? configure, params (string, string)[] settings) => SecuredHost.StartAsync(
        rpc => rpc
            .AddService<IShop, OnlyTokens>()
            .MapUnary<string, string>("test/Who", static (_, call, _) => new($"{call.User.Identity!.AuthenticationType} {call.User.Identity.Name} {call.User.IsInRole("buyer")}"))
            .AddJwtBearer(configure),
        settings: settings);

    private static async Task<string> WhoAsync(SecuredHost host, string? certificate, string? token)
    {
        var who = new RpcUnaryMethod<string, string>("test", "Who", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
        var options = token is null ? null : new RpcCallOptions { Metadata = new RpcMetadata { { "authorization", $"Bearer {token}" } } };
        return await host.Connect(certificate).InvokeUnaryAsync(who, "", options, Token);
    }

    private static string Create(
        string issuer = "tests", string audience = "orders", DateTime? notBefore = null, DateTime? expires = null, SecurityKey? key = null, bool isSigned = true) =>
        new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(new SecurityTokenDescriptor
        {
            Issuer = issuer,
            Audience = audience,
            NotBefore = notBefore,
            Expires = expires ?? DateTime.UtcNow.AddHours(1),
            Claims = new Dictionary<string, object> { ["sub"] = "1", ["unique_name"] = "alice", ["role"] = "buyer" },
            SigningCredentials = isSigned ? new SigningCredentials(key ?? Key, key is RsaSecurityKey ? SecurityAlgorithms.RsaSha256 : SecurityAlgorithms.HmacSha256) : null,
        });

    private sealed class WithoutAspNetCore : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) => name.Name!.StartsWith("Microsoft.AspNetCore.", StringComparison.Ordinal) ? throw new FileNotFoundException() : null;
    }

    private sealed record TokenSource(string Value);

    [RpcService("test.v1.Shop")]
    public interface IShop
    {
        ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken);
    }

    [Authorize(Roles = "buyer", AuthenticationSchemes = "Bearer")]
    private sealed class OnlyTokens : IShop
    {
        public ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken) => new($"Hello {name}");
    }

    /// <summary>An OpenID Connect provider.</summary>
    private sealed class Provider(JsonWebKey key) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) => Task.FromResult(
            new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent(request.RequestUri!.AbsolutePath == "/keys"
                    ? $$"""{ "keys": [{ "kty": "RSA", "n": "{{key.N}}", "e": "{{key.E}}" }] }"""
                    : """{ "issuer": "https://login.test", "jwks_uri": "https://login.test/keys" }"""),
            });
    }
}
