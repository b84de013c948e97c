using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting;

namespace RpcNet.AspNetCore.Tests.Tokens;

/// <summary>Whose tokens a method takes when the application has several schemes or servers. Each scheme has an issuer of its own name.</summary>
public sealed class SchemeTests
{
    private static readonly string[] Issuers = ["Bearer", "A", "B"];

    private static readonly Dictionary<string, Func<string, RpcCallContext, CancellationToken, ValueTask<string>>> Methods = new()
    {
        ["Any"] = [Authorize] static (_, _, _) => new(""),
        ["Role"] = [Authorize(Roles = "admin")] static (_, _, _) => new(""),
        ["Bearer"] = [Authorize(AuthenticationSchemes = "Bearer")] static (_, _, _) => new(""),
        ["B"] = [Authorize(AuthenticationSchemes = "B", Roles = "admin")] static (_, _, _) => new(""),
        ["A,B"] = [Authorize(AuthenticationSchemes = "A, B")] static (_, _, _) => new(""),
        ["Policy"] = [Authorize("B")] static (_, _, _) => new(""),
        ["Fallback"] = static (_, _, _) => new(""),
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 60_000)]
    [InlineData("B", null, null, "Any:B Role:B B:B Policy:B Fallback:B")]
    [InlineData("A B", "A", null, "Any:A Role:A B:B A,B:A+B Policy:B Fallback:B")]
    [InlineData("A B", null, null, "Any: B:B A,B:A+B Fallback:B")]
    [InlineData("A B >Both", "Both", null, "Any:A+B Role:A+B B:B")]
    [InlineData("A B >Bearer", "Bearer", null, "Any:A+B Bearer:A+B B:B")]
    [InlineData("Bearer A B", "Bearer", null, "Any:Bearer Bearer:Bearer B:B A,B:A+B Policy:B")]
    [InlineData("Bearer A B", "A", "A", "Any:A Role:A Bearer:Bearer B:B")]
    public async Task Methods_TakeTheSameTokensAsEndpoints(string schemes, string? byDefault, string? named, string expected)
    {
        await using var host = await StartAsync(schemes, byDefault, rpc => _ = named is null ? rpc.AddJwtBearer() : rpc.AddJwtBearer(named));
        foreach (var row in expected.Split(' '))
        {
            var method = row.Split(':')[0];
            Assert.Equal((row, row), ($"{method}:{await FindAcceptedAsync(token => GetAsync(host, method, token))}", $"{method}:{await CallAsync(host, method)}"));
        }
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Bearer A", "A", false, "A")]
    [InlineData("Bearer", null, true, "Bearer")]
    [InlineData("A", null, true, "A")]
    [InlineData("A B", null, true, "A")]
    public async Task Scheme_ThatCallsWouldBypass_StopsTheStart(string schemes, string? byDefault, bool hasOptions, string advised)
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() =>
            StartAsync(schemes, byDefault, rpc => rpc.AddJwtBearer(hasOptions ? static o => o.TokenValidationParameters = Accept("Bearer") : null)));
        Assert.Contains($"AddRpcNet().AddJwtBearer(\"{advised}\")", e.Message, StringComparison.Ordinal);
    }

    [Fact(Timeout = 60_000)]
    public async Task Rule_WithAnotherScheme_AdmitsNobodyNew()
    {
        await using var host = await StartAsync("A B", "A", static rpc => rpc.AddJwtBearer().Services.Configure<RpcNetOptions>(static o => o.Authorization.Methods["t/*"] = "B"));
        Assert.Equal(("", "B"), (await CallAsync(host, "Role"), await CallAsync(host, "A,B")));
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Servers_WithTheirOwnOptions_TakeOnlyTheirOwnTokens(bool namesSchemes)
    {
        await using var host = await StartAsync(namesSchemes ? "A B" : "", byDefault: null, rpc =>
        {
            Add(rpc, "A");
            Add(Serve(rpc.Services.AddRpcNet("own", static o => o.Address = "127.0.0.1:0")), "B");
            Serve(rpc.Services.AddRpcNet("without", static o => o.Address = "127.0.0.1:0"));
        });
        Assert.Equal(["A", "B", "A"], (string[])[await CallAsync(host, "Any"), await CallAsync(host, "Any", "own"), await CallAsync(host, "Any", "without")]);

        void Add(IRpcNetBuilder rpc, string issuer) => _ = namesSchemes ? rpc.AddJwtBearer(issuer) : rpc.AddJwtBearer(o => o.TokenValidationParameters = Accept(issuer));
    }

    [Fact(Timeout = 60_000)]
    public async Task Scheme_ThatForwards_TransformsTheClaimsOnce()
    {
        var transformation = new CountingTransformation();
        await using var host = await StartAsync("A >Both", "Both", rpc => rpc.AddJwtBearer().Services.AddSingleton<IClaimsTransformation>(transformation));
        Assert.Equal(("A", 1), (await CallAsync(host, "Any"), transformation.Count));
    }

    [Fact(Timeout = 60_000)]
    public async Task Scheme_ThatIsMissing_StopsTheStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () => StartAsync("A", byDefault: null, static rpc => rpc.AddJwtBearer("B")));
        Assert.Contains("AddJwtBearer(\"B\"): the application has no such scheme", e.Message, StringComparison.Ordinal);
    }

    private static SymmetricSecurityKey KeyOf(string issuer) => new(System.Text.Encoding.ASCII.GetBytes(issuer.PadRight(32)));

    private static TokenValidationParameters Accept(string issuer) => new() { ValidIssuer = issuer, ValidAudience = "orders", IssuerSigningKey = KeyOf(issuer) };

    private static IRpcNetBuilder Serve(IRpcNetBuilder rpc) => Methods.Aggregate(rpc, static (r, method) => r.MapUnary($"t/{ToName(method.Key)}", method.Value));

    private static string ToName(string method) => method.Replace(",", "Or", StringComparison.Ordinal);

    private static async Task<string> GetAsync(WebHost host, string method, string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(ToName(method), UriKind.Relative)) { Headers = { { "Authorization", token } } };
        using var response = await host.Client.SendAsync(request, Token);

        // Without a default scheme, ASP.NET Core can't say how to log in, and fails.
        return response.IsSuccessStatusCode ? "200" : "401";
    }

    private static async Task<string> CallAsync(WebHost host, string method, string? server = null)
    {
        var endpoint = server is null ? host.Services.GetRequiredService<IRpcNetEndpoint>() : host.Services.GetRequiredKeyedService<IRpcNetEndpoint>(server);
        await using var channel = host.Services.GetRequiredService<IRpcChannelFactory>().Create($"{endpoint.LocalEndPoint}");
        return await FindAcceptedAsync(token => TokenServers.CallAsync(channel, ToName(method), token));
    }

    /// <summary>Returns the issuers whose tokens are accepted, joined by "+".</summary>
    private static async Task<string> FindAcceptedAsync(Func<string, Task<string>> ask)
    {
        var statuses = await Task.WhenAll(Issuers.Select(issuer => ask("Bearer " + new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Issuer = issuer,
            Audience = "orders",
            Claims = new Dictionary<string, object> { ["role"] = "admin" },
            SigningCredentials = new SigningCredentials(KeyOf(issuer), SecurityAlgorithms.HmacSha256),
        }))));
        Assert.All(statuses, static s => Assert.Matches("^(200|401)$", s));
        return string.Join('+', Issuers.Where((_, i) => statuses[i] == "200"));
    }

    /// <summary>Starts an application with the schemes. One whose name begins with "&gt;" forwards to the token's issuer.</summary>
    private static Task<WebHost> StartAsync(string schemes, string? byDefault, Action<IRpcNetBuilder> configure) => WebHost.StartAsync(
        builder =>
        {
            var names = schemes.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var authentication = builder.Services.AddAuthentication(o => o.DefaultScheme = byDefault);
            foreach (var name in names)
            {
                _ = name is ['>', .. var own]
                    ? authentication.AddPolicyScheme(own, displayName: null, o => o.ForwardDefaultSelector = http =>
                        names.FirstOrDefault(n => n == new JsonWebToken($"{http.Request.Headers.Authorization}"["Bearer ".Length..]).Issuer) ?? names[0])
                    : authentication.AddJwtBearer(name, o => o.TokenValidationParameters = Accept(name));
            }

            var onlyB = new AuthorizationPolicyBuilder("B").RequireAuthenticatedUser().Build();
            builder.Services.AddAuthorizationBuilder().AddPolicy("B", onlyB).SetFallbackPolicy(onlyB);
            configure(Serve(builder.Services.AddRpcNet()));
        },
        static app =>
        {
            foreach (var (name, handler) in Methods)
            {
                app.MapGet(ToName(name), static () => "").WithMetadata([.. handler.Method.GetCustomAttributes(inherit: false).OfType<IAuthorizeData>()]);
            }
        });

    private sealed class CountingTransformation : IClaimsTransformation
    {
        public int Count { get; private set; }

        public Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal)
        {
            Count++;
            return Task.FromResult(principal);
        }
    }
}
