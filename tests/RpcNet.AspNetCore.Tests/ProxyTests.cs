using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;

namespace RpcNet.AspNetCore.Tests;

/// <summary>Without authorization, no route of the dashboard answers a request that came through a proxy.</summary>
public sealed class ProxyTests
{
    private static readonly string[] Signs =
    [
        "X-Real-IP: 10.0.0.7", "x-real-ip: unknown", "X-Forwarded-For: 10.0.0.7", "X-Forwarded-For: 127.0.0.1", "X-Forwarded-Host: shop.example",
        "X-Forwarded-Host: localhost", "X-Forwarded-Proto: https", "X-Forwarded-Port: 443", "X-Forwarded-Prefix: /shop", "X-Forwarded-Server: edge",
        "Forwarded: for=_hidden", "Via: 1.1 edge", "X-Original-For: 127.0.0.1:80", "X-Original-URL: /rpcnet", "True-Client-IP: 10.0.0.7", "CF-Ray: 1",
        "CF-Connecting-IP: 2001:db8::7", "X-Azure-ClientIP: 10.0.0.7", "X-Envoy-Internal: true", "X-ARR-LOG-ID: 1", "X-Amzn-Trace-Id: Root=1",
        "Tailscale-User-Login: alice", "CDN-Loop: edge", "Visitor: 10.0.0.7, 10.0.0.8", "Origin: https://shop.example", "HTTP/1.0",
    ];

    [Theory(Timeout = 60_000)]
    [InlineData("kept")]
    [InlineData("consumed")]
    [InlineData("renamed")]
    public async Task Request_ThroughAProxy_IsRefusedOnEveryRoute(string headers)
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app =>
        {
            var options = new ForwardedHeadersOptions { ForwardedHeaders = headers == "kept" ? ForwardedHeaders.None : ForwardedHeaders.All };
            if (headers == "renamed")
            {
                (options.ForwardedForHeaderName, options.OriginalForHeaderName, options.OriginalHostHeaderName, options.OriginalProtoHeaderName) = ("X-Real-IP", "A", "B", "C");
            }

            app.UseForwardedHeaders(options);
            Dashboard.Map(app, "/rpcnet", () => admin);
        });
        var routes = host.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>().SelectMany(
            static e => e.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods,
            static (e, method) => (Method: method, Path: e.RoutePattern.RawText!.Replace("{file}", "main.js", StringComparison.Ordinal))).ToList();
        Assert.Contains(("POST", "/rpcnet/actions"), routes);
        var answered = new HashSet<string>();
        foreach (var (route, sign) in routes.SelectMany(static _ => Signs.Append("X-Real-IP: ::1"), static (route, sign) => (route, sign)))
        {
            if (await SendAsync(host, route.Method, route.Path, sign) != HttpStatusCode.Forbidden)
            {
                answered.Add(sign);
            }
        }

        Assert.True(answered.Count == 0, $"{answered.Count}: {string.Join("; ", answered)}");
        Assert.Empty(admin.Actions);
        foreach (var harmless in (string[])["Origin: http://localhost:5000", "Referer: https://wiki.example/", "X-Correlation-ID: 17", "DNT: 1", "Alt-Used: localhost:5001"])
        {
            Assert.Equal(HttpStatusCode.OK, await SendAsync(host, "POST", "/rpcnet/actions", harmless));
        }
    }

    private static async Task<HttpStatusCode> SendAsync(WebHost host, string method, string path, string header)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(path, UriKind.Relative));
        request.Headers.Add("X-RpcNet-Dashboard", "1");
        request.Content = method == "POST" ? new StringContent("""{ "action": "drain", "member": "worker-1" }""") : null;
        if (header.Split(": ") is [var name, var value])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }
        else
        {
            request.Version = HttpVersion.Version10;
            request.Headers.ConnectionClose = true;
        }

        using var response = await host.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
