using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Authentication.JwtBearer;

namespace RpcNet.AspNetCore.Tests.Tokens;

/// <summary>The same tokens and settings give the same status and the same user as in ASP.NET Core.</summary>
public sealed class SameTokensTests
{
    private const string Key = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";
    private const string OtherKey = "AgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgI=";
    private const string Issuer = "dotnet-user-jwts";
    private const string Keys = $"SigningKeys:0:Id=a1 SigningKeys:0:Issuer={Issuer} SigningKeys:0:Value={Key} SigningKeys:0:Length=32 "
        + $"SigningKeys:1:Issuer=other SigningKeys:1:Value={OtherKey}";

    private const string Local = $"{Keys} ValidIssuer={Issuer} ValidAudience=orders";

    [Theory(Timeout = 60_000)]
    [InlineData($"{Keys} ValidIssuers:0={Issuer} ValidIssuers:1=other ValidAudiences:0=orders ValidAudiences:1=other")]
    [InlineData($"{Keys} ValidIssuer={Issuer} ValidateAudience=false ValidateIssuer=False")]
    [InlineData($"{Local} MapInboundClaims=false SaveToken=false IncludeErrorDetails=false Challenge=Other")]
    [InlineData($"{Local} Authority=https://login.test/down")]
    [InlineData("ValidAudience=orders Authority=https://login.test/down MetadataAddress=https://login.test/metadata RefreshOnIssuerKeyNotFound=false")]
    [InlineData("ValidAudience=orders MetadataAddress=http://login.test/metadata RequireHttpsMetadata=false BackchannelTimeout=00:00:30 RefreshInterval=00:01:00")]
    public async Task Section_MeansTheSame(string settings)
    {
        await using var servers = await TokenServers.StartAsync(settings);
        await CompareAsync(servers);
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Parameters_SetInCode_MeanTheSame(bool areReplaced)
    {
        await using var servers = await TokenServers.StartAsync(
            $"{Keys} ValidIssuer={Issuer} ValidAudience=other MapInboundClaims=false",
            s => s.Configure<JwtBearerOptions>("Bearer", o => o.TokenValidationParameters = Change(o.TokenValidationParameters)),
            s => s.AddRpcNet().AddJwtBearer(o => o.TokenValidationParameters = Change(o.TokenValidationParameters)).AddJwtBearer());
        await CompareAsync(servers);

        TokenValidationParameters Change(TokenValidationParameters p)
        {
            p = areReplaced ? new() { ValidIssuer = Issuer, IssuerSigningKey = Read(Key), AuthenticationType = "Own" } : p;
            (p.ValidAudience, p.ClockSkew, p.NameClaimType, p.RoleClaimType) = ("orders", TimeSpan.Zero, "sub", "roles");
            return p;
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Events_OfTheWebApplication_Apply()
    {
        await using var servers = await TokenServers.StartAsync(Local, static services =>
            services.Configure<JwtBearerOptions>("Bearer", static o => o.Events.OnTokenValidated = static context =>
            {
                context.Fail("The user is blocked.");
                return Task.CompletedTask;
            }));
        Assert.Equal(["401", "401", "200"], (await servers.AskAsync("Who", Create())).Select(static a => a[..3]));
    }

    [Fact(Timeout = 60_000)]
    public async Task ClaimsTransformation_AddsAndRemovesRoles_OfCertificatesToo()
    {
        await using var servers = await TokenServers.StartAsync(Local, Add, Add);
        await CompareAsync(servers);
        Assert.All(await servers.AskAsync("Admin", Create()), static a => Assert.StartsWith("200", a));
        await using var withCertificate = servers.Worker.Services.GetRequiredService<Hosting.IRpcChannelFactory>().Create($"{servers.Worker.EndPoint}");
        Assert.StartsWith("200", await TokenServers.CallAsync(withCertificate, "AdminProcess"));
        Assert.Equal("401", await TokenServers.CallAsync(withCertificate, "Admin"));
        Assert.Equal("401", await TokenServers.CallAsync(withCertificate, "Who"));

        static void Add(IServiceCollection services) => services.AddScoped<IClaimsTransformation, SwapRoles>();
    }

    [Fact(Timeout = 60_000)]
    public async Task Keys_ThatChange_AreFollowed()
    {
        await using var servers = await TokenServers.StartAsync($"{Local} Authority=https://login.test/ RefreshInterval=00:00:01");
        Assert.All(await servers.AskAsync("Who", Create()), static a => Assert.StartsWith("200", a));
        servers.Provider.Key = IdentityProvider.CreateKey();

        // The provider's keys are read in the background.
        while ((await servers.AskAsync("Who", Create(IdentityProvider.Address, key: servers.Provider.Key))).Contains("401"))
        {
            await Task.Delay(10, TestContext.Current.CancellationToken);
        }

        foreach (var configuration in servers.Services.Select(static s => (IConfigurationRoot)s.GetRequiredService<IConfiguration>()))
        {
            configuration[$"{TokenServers.Section}SigningKeys:0:Value"] = OtherKey;
            configuration.Reload();
        }

        Assert.Equal(["401", "401", "401"], await servers.AskAsync("Who", Create()));
        Assert.All(await servers.AskAsync("Who", Create(key: Read(OtherKey))), static a => Assert.StartsWith("200", a));
    }

    [Fact(Timeout = 60_000)]
    public async Task Token_Expires_WhenNewCallsWouldBeRefused()
    {
        // Only the hosts' clock moves, so the validation itself accepts both tokens.
        var time = new LaterClock(TimeSpan.FromMinutes(63));
        await using var servers = await TokenServers.StartAsync(Local, Close, Close, time);
        Assert.All(await servers.AskAsync("Who", Create(minutes: 60)), static a => Assert.StartsWith("200", a));
        Assert.Equal(["401", "401"], (await servers.AskAsync("Who", Create(minutes: 57)))[1..]);

        static void Close(IServiceCollection services) => services.Configure<Hosting.RpcNetOptions>(static o => o.Authorization.CloseOnAuthenticationExpiration = true);
    }

    private static async Task CompareAsync(TokenServers servers)
    {
        var tokens = new Dictionary<string, string[]>
        {
            ["as large as Kestrel takes"] = [Create(groups: 620)],
            ["150 groups"] = [Create(groups: 150)],
            ["ordinary"] = [Create()],
            ["role"] = [Create(admin: "role")],
            ["roles"] = [Create(admin: "roles")],
            ["provider"] = [Create(IdentityProvider.Address, key: servers.Provider.Key)],
            ["other audience"] = [Create(audience: "other")],
            ["no audience"] = [Create(audience: null)],
            ["other issuer"] = [Create("other")],
            ["other issuer's key"] = [Create(key: Read(OtherKey))],
            ["just expired"] = [Create(minutes: -1)],
            ["expired"] = [Create(minutes: -6)],
            ["never expires"] = [Create(minutes: null)],
            ["no signature"] = [string.Join('.', Create().Split('.')[..2]) + "."],
            ["spelling"] = [Create().Replace("Bearer", "bEARER  ", StringComparison.Ordinal)],
            ["tab"] = [Create().Replace(' ', '\t')],
            ["other scheme"] = [Create().Replace("Bearer", "Basic", StringComparison.Ordinal)],
            ["twice"] = [Create(), Create(admin: "role")],
            ["empty"] = ["Bearer "],
            ["none"] = [],
        };
        var answers = new List<(string Name, string[] Texts)>();
        foreach (var (name, values) in tokens)
        {
            answers.Add((name, await servers.AskAsync("Who", values)));
            answers.Add(($"{name} as admin", await servers.AskAsync("Admin", values)));
        }

        var differences = answers.Where(static a => a.Texts.Distinct().Count() > 1).Select(static a => $"{a.Name}: {string.Join('/', a.Texts.Select(static t => t[..3]))}").ToList();
        Assert.True(differences.Count == 0, string.Join("; ", differences));
        Assert.Equal(["200", "401", "403"], answers.Select(static a => a.Texts[0][..3]).Distinct().Order());
    }

    private static SymmetricSecurityKey Read(string key) => new(Convert.FromBase64String(key));

    private static string Create(string issuer = Issuer, string? audience = "orders", int? minutes = 60, SecurityKey? key = null, string admin = "wish", int groups = 0) =>
        "Bearer " + new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(new SecurityTokenDescriptor
        {
            Issuer = issuer,
            Audience = audience,
            Expires = minutes is null ? null : DateTime.UtcNow.AddMinutes(minutes.Value),
            Claims = new Dictionary<string, object>
            {
                ["sub"] = "1",
                ["unique_name"] = "alice",
                [admin] = "admin",
                ["groups"] = Enumerable.Range(0, groups).Select(static _ => $"{Guid.NewGuid()}").ToArray(),
            },
            SigningCredentials = new SigningCredentials(key ?? Read(Key), key is ECDsaSecurityKey ? SecurityAlgorithms.EcdsaSha256 : SecurityAlgorithms.HmacSha256),
        });

    private sealed class LaterClock(TimeSpan offset) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
    }

    private sealed class SwapRoles : IClaimsTransformation
    {
        public async Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal)
        {
            await Task.Yield();
            return new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, principal.IsInRole("admin") ? "user" : "admin")], "Directory"));
        }
    }
}
