using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.AspNetCore.Tests;

/// <summary>Who can open the dashboard, and who can change members with it.</summary>
public sealed class AccessTests
{
    private static readonly string[] Paths = ["rpcnet/", "rpcnet/main.js", "rpcnet/stream"];

    private readonly FakeAdmin _admin = new();
    private readonly LogCollector _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Development_WithTheLoggedAddress_IsOpenToOneBrowser()
    {
        await using var host = await StartAsync();
        var address = Assert.Single(LoggedAddresses());
        var page = await host.Client.GetAsync(address, Token);
        Assert.Equal((HttpStatusCode.OK, $"{host.Address}rpcnet/"), (page.StatusCode, page.RequestMessage!.RequestUri!.ToString()));
        Assert.Contains("<title>RpcNet cluster</title>", await page.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        Assert.Contains("default-src 'none'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await ActAsync(host, "drain", ("X-RpcNet-Dashboard", "1"))).StatusCode);

        using var other = new HttpClient();
        Assert.Equal(HttpStatusCode.Forbidden, (await other.GetAsync(address, Token)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await other.GetAsync(LoggedAddresses()[1], Token)).StatusCode);
    }

    /// <summary>These requests come from this machine and have no sign of a proxy, like those through a tunnel.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("?token=")]
    [InlineData("?token=guess")]
    public async Task Development_WithoutTheSecret_IsRefusedOnEveryRoute(string query)
    {
        await using var host = await StartAsync();
        var endpoints = host.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>().ToList();
        Assert.Equal(6, endpoints.Count);
        foreach (var endpoint in endpoints)
        {
            var method = new HttpMethod(endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods[0]);
            var path = endpoint.RoutePattern.RawText!.Replace("{file}", "main.js", StringComparison.Ordinal);
            using var request = new HttpRequestMessage(method, path + query) { Content = JsonContent.Create(new { action = "evict", member = "a" }) };
            var response = await SendAsync(host, request, [("X-RpcNet-Dashboard", "1")]);
            Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
            Assert.Contains("event 6005", await response.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        }

        Assert.Empty(_admin.Actions);
    }

    [Fact]
    public async Task Development_InGroups_LogsTheAddressOnlyOfADashboardWithoutAuthorization()
    {
        await using var host = await WebHost.StartAsync(
            builder => builder.Logging.AddProvider(_log),
            app =>
            {
                Dashboard.Map(app.MapGroup("/tools"), "/cluster", () => _admin);
                Dashboard.Map(app.MapGroup("/open").AllowAnonymous(), "/cluster", () => _admin);
            });
        var address = Assert.Single(LoggedAddresses());
        Assert.Equal("/tools/cluster/", address.AbsolutePath);
        Assert.Equal(HttpStatusCode.OK, (await host.Client.GetAsync(address, Token)).StatusCode);
    }

    [Fact]
    public async Task Production_WithoutAuthorization_IsRefusedWithAdvice()
    {
        await using var host = await StartAsync(environment: Environments.Production);
        foreach (var path in Paths)
        {
            await AssertRefusedAsync(host, path, "nobody has said who may use it");
        }

        Assert.Empty(LoggedAddresses());
    }

    [Fact]
    public async Task Authorization_OfTheApplication_Decides()
    {
        await using var host = await StartAsync(static e => e.RequireAuthorization("Operators"), Environments.Production);
        foreach (var path in Paths)
        {
            Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(host, path)).StatusCode);
            Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(host, path, ("User", "bob"))).StatusCode);
            Assert.Equal(HttpStatusCode.OK, (await SendAsync(host, path, ("User", "alice"))).StatusCode);
        }

        var refused = await ActAsync(host, "drain", ("X-RpcNet-Dashboard", "1"), ("User", "bob"));
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        var done = await ActAsync(host, "drain", ("X-RpcNet-Dashboard", "1"), ("User", "alice"));
        Assert.Equal(HttpStatusCode.OK, done.StatusCode);
        Assert.Equal(["drain worker-1 for alice"], _admin.Actions);
    }

    [Fact]
    public async Task Change_FromAnotherSite_IsRefused()
    {
        await using var host = await OpenAsync();
        Assert.Equal(HttpStatusCode.Forbidden, (await ActAsync(host, "evict")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await ActAsync(host, "evict", ("X-RpcNet-Dashboard", "1"), ("Sec-Fetch-Site", "cross-site"))).StatusCode);
        Assert.Empty(_admin.Actions);
        Assert.Equal(HttpStatusCode.OK, (await ActAsync(host, "evict", ("X-RpcNet-Dashboard", "1"), ("Sec-Fetch-Site", "same-origin"))).StatusCode);
        Assert.Equal(["evict worker-1 for a browser at 127.0.0.1"], _admin.Actions);
    }

    [Fact]
    public async Task Change_ThatFails_IsExplained()
    {
        await using var host = await OpenAsync();
        var unknown = await ActAsync(host, "explode", ("X-RpcNet-Dashboard", "1"));
        Assert.Equal(HttpStatusCode.Conflict, unknown.StatusCode);
        Assert.Contains("Use drain, resume or evict", await unknown.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        foreach (var body in (string[])["null", "{", "{}", "[]"])
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("rpcnet/actions", UriKind.Relative)) { Content = new StringContent(body) };
            request.Headers.Add("X-RpcNet-Dashboard", "1");
            Assert.Equal(HttpStatusCode.BadRequest, (await host.Client.SendAsync(request, Token)).StatusCode);
        }
    }

    /// <summary>The member that serves the page may call more than its users.</summary>
    [Fact]
    public async Task Calls_WhereTheDashboardCantMakeThem_AreRefusedWithAdvice()
    {
        await using var host = await OpenAsync();
        var described = await host.Client.GetFromJsonAsync<JsonElement>(new Uri("rpcnet/services?member=worker-1", UriKind.Relative), Token);
        Assert.Contains("Run 'rpcnet dashboard'", described.GetProperty("problem").GetString(), StringComparison.Ordinal);

        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("rpcnet/calls", UriKind.Relative));
        request.Content = JsonContent.Create(new { member = "worker-1", method = "shop.v1.Orders/Place" });
        var called = await SendAsync(host, request, [("X-RpcNet-Dashboard", "1")]);
        Assert.Contains("PermissionDenied", await called.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_Missing_IsExplained()
    {
        var e = await Assert.ThrowsAsync<InvalidOperationException>(static () => WebHost.StartAsync(static _ => { }, static app => app.MapRpcNetDashboard()));
        Assert.Contains("AddRpcNet().AddCluster()", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Setting_Wrong_IsReportedByTheHostsStart()
    {
        var isMapped = false;
        var e = await Assert.ThrowsAsync<Hosting.RpcNetStartupException>(() => WebHost.StartAsync(
            static builder =>
            {
                builder.Configuration["RpcNet:Server:MaxConnections"] = "x";
                builder.Services.AddRpcNet().AddCluster();
            },
            app => isMapped = app.MapRpcNetDashboard() is not null));
        Assert.True(isMapped);
        Assert.Contains("MaxConnections", e.Message, StringComparison.Ordinal);
    }

    private static async Task AssertRefusedAsync(WebHost host, string path, string reason, params (string, string)[] headers)
    {
        var response = await SendAsync(host, path, headers);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        var text = await response.Content.ReadAsStringAsync(Token);
        Assert.Contains(reason, text, StringComparison.Ordinal);
        Assert.Contains("app.MapRpcNetDashboard().RequireAuthorization(", text, StringComparison.Ordinal);
    }

    private static async Task<HttpResponseMessage> SendAsync(WebHost host, string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        return await SendAsync(host, request, headers);
    }

    private static async Task<HttpResponseMessage> ActAsync(WebHost host, string action, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("rpcnet/actions", UriKind.Relative));
        request.Content = JsonContent.Create(new { action, member = "worker-1" });
        return await SendAsync(host, request, headers);
    }

    private static async Task<HttpResponseMessage> SendAsync(WebHost host, HttpRequestMessage request, (string Name, string Value)[] headers)
    {
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        return await host.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
    }

    private Uri[] LoggedAddresses() => [.. _log.Entries.Where(static e => e.Id.Id == 6005).Select(static e => new Uri(e.Text.Split(' ')[^1]))];

    private async Task<WebHost> OpenAsync()
    {
        var host = await StartAsync();
        (await host.Client.GetAsync(LoggedAddresses()[0], Token)).EnsureSuccessStatusCode();
        return host;
    }

    private Task<WebHost> StartAsync(Action<IEndpointConventionBuilder>? configure = null, string? environment = null) => WebHost.StartAsync(
        builder =>
        {
            builder.Logging.AddProvider(_log);
            builder.Services.AddAuthentication("Header").AddScheme<AuthenticationSchemeOptions, HeaderAuthentication>("Header", null);
            builder.Services.AddAuthorization(static o => o.AddPolicy("Operators", static p => p.RequireUserName("alice")));
        },
        app =>
        {
            var dashboard = Dashboard.Map(app, "/rpcnet", () => _admin);
            configure?.Invoke(dashboard);
        },
        environment);

    /// <summary>Believes the header "User".</summary>
    private sealed class HeaderAuthentication(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Request.Headers["User"] is [{ } name]
            ? AuthenticateResult.Success(new(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, name)], "Header")), "Header"))
            : AuthenticateResult.NoResult());
    }
}
