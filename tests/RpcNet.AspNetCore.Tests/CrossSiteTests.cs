using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;

namespace RpcNet.AspNetCore.Tests;

[RpcService("shop.v1.Account")]
public interface IAccount
{
    Task CloseAsync(CancellationToken cancellationToken = default);

    Task SaveAsync(Stream picture, CancellationToken cancellationToken = default);
}

/// <summary>A real browser tries every way to send a POST from a page to the shop.</summary>
[Tier(Tier.CI)]
public sealed class CrossSiteTests(Browser browser)
{
    private const string EveryWay = """
        async ([shop, paths]) => {
          const types = ["text/plain", "TEXT/plain;application/json", "multipart/form-data;;", "application/x-www-form-urlencoded;;",
            "application/json, text/plain", "application/json", "application/octet-stream", "message/ad-auction-trusted-signals-request"];
          let frames = 0;
          for (const url of paths.map(path => shop + path)) {
            for (const mode of ["cors", "no-cors"]) {
              for (const referrerPolicy of ["", "no-referrer"]) {
                const post = more => fetch(url, { method: "POST", mode, referrerPolicy, credentials: "include", ...more }).catch(() => {});
                await post({});
                await post({ body: new Blob(["{}"]) });
                for (const type of types) {
                  await post({ headers: { "Content-Type": type }, body: new Blob(["{}"]) });
                }
              }
            }

            // These don't tell when they're done, so the test counts them.
            navigator.sendBeacon(`${url}?counted`);
            for (const enctype of ["text/plain", "multipart/form-data"]) {
              const frame = document.body.appendChild(Object.assign(document.createElement("iframe"), { name: `f${frames++}` }));
              const form =
                  Object.assign(document.createElement("form"), { method: "POST", action: `${url}?counted`, enctype, target: frame.name });
              document.body.appendChild(form).submit();
            }
          }
        }
        """;

    private static readonly string[] Paths = ["/shop.v1.Account/Close", "/shop.v1.Account/Save"];

    private readonly ConcurrentQueue<string> _calls = new();
    private int _counted;

    [Theory(Timeout = 120_000)]
    [InlineData("blog.shop.test", "www.shop.test")]
    [TierData(Tier.Nightly, "other.test", "www.shop.test")]
    [InlineData("127.0.0.1", "localhost")]
    public async Task AnotherSite_CannotCall(string page, string shop)
    {
        await using var host = await StartAsync(static _ => { });
        await using var tab = await browser.OpenAsync($"http://{page}:{host.Address.Port}/");

        await tab.Page.EvaluateAsync(EveryWay, new object[] { $"http://{shop}:{host.Address.Port}", Paths });
        await Eventually.True(() => Volatile.Read(ref _counted) == 3 * Paths.Length, "the forms and beacons arrive");

        Assert.Empty(_calls);
    }

    [Theory(Timeout = 120_000)]
    [InlineData("www.shop.test", "www.shop.test")]
    [InlineData("localhost", "localhost")]
    [InlineData("friend.test", "www.shop.test")]
    public async Task OwnPage_AndASiteThatCorsAdmits_CanCallWithoutAContentType(string page, string shop)
    {
        await using var host =
            await StartAsync(static cors => cors.SetIsOriginAllowed(static origin => origin.StartsWith("http://friend.test:")));
        await using var tab = await browser.OpenAsync($"http://{page}:{host.Address.Port}/");

        var statuses = await tab.Page.EvaluateAsync<int[]>(
            "urls => Promise.all(urls.map(async url => (await fetch(url, { method: 'POST', credentials: 'include' })).status))",
            Paths.Select(path => $"http://{shop}:{host.Address.Port}{path}").ToArray());

        Assert.Equal([204, 204], statuses);
    }

    [Theory(Timeout = 120_000)]
    [InlineData("blog.shop.test", 403)]
    [InlineData("www.shop.test", 200)]
    public async Task Dashboard_TakesChangesOnlyFromItsOwnPage_WhateverCorsAdmits(string page, int status)
    {
        await using var host = await StartAsync(static cors => cors.SetIsOriginAllowed(static _ => true));
        await using var tab = await browser.OpenAsync($"http://{page}:{host.Address.Port}/");

        Assert.Equal(status, await tab.Page.EvaluateAsync<int>(
            """
            async url => (await fetch(url, {
              method: "POST",
              headers: { "Content-Type": "application/json", "X-RpcNet-Dashboard": "1" },
              body: JSON.stringify({ action: "drain", member: "worker-1" }),
            })).status
            """,
            $"http://www.shop.test:{host.Address.Port}/rpcnet/actions"));
    }

    private Task<WebHost> StartAsync(Action<Microsoft.AspNetCore.Cors.Infrastructure.CorsPolicyBuilder> cors) => WebHost.StartAsync(
        builder => builder.Services.AddCors(o => o.AddDefaultPolicy(p => cors(p.AllowAnyHeader().AllowCredentials())))
            .AddRpcNet().AddService<IAccount>(new Account(_calls)),
        app =>
        {
            app.UseCors().Use(async (http, next) =>
            {
                await next(http);
                Interlocked.Add(ref _counted, http.Request.Query.ContainsKey("counted") ? 1 : 0);
            });
            app.MapGet("/", static () => Results.Content("<body></body>", "text/html"));
            app.MapRpcService<IAccount>();
            Dashboard.Map(app, "/rpcnet", () => new FakeAdmin()).AllowAnonymous();
        });

    private sealed class Account(ConcurrentQueue<string> calls) : IAccount
    {
        public Task CloseAsync(CancellationToken cancellationToken)
        {
            calls.Enqueue(new RpcContextAccessor().Context!.RequestMetadata["origin"] ?? "");
            return Task.CompletedTask;
        }

        public Task SaveAsync(Stream picture, CancellationToken cancellationToken) => CloseAsync(cancellationToken);
    }
}
