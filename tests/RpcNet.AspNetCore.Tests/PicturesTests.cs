using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;

using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>
/// The page fits into windows of all sizes, light and dark. RPCNET_UPDATE_FILES=1 writes the documentation's pictures.
/// </summary>
[Tier(Tier.CI)]
public sealed class PicturesTests(Browser browser)
{
    private const int Interval = 3;

    [Theory(Timeout = 120_000)]
    [TierData(Tier.Nightly, "light", 1360, 860, ColorScheme.Light)]
    [TierData(Tier.Nightly, "dark", 1360, 860, ColorScheme.Dark)]
    [InlineData("phone", 390, 780, ColorScheme.Light)]
    public async Task Page_OfACluster_FitsIntoItsWindow(string name, int width, int height, ColorScheme colors)
    {
        var (admin, shop) = (new FakeAdmin(), new Shop(DateTimeOffset.UtcNow));
        await using var host = await WebHost.StartAsync(
            static builder => builder.Services.AddRpcNet().AddService<IOrders>(new Orders("worker-1")),
            app => Dashboard.Map(app, "/rpcnet", () => admin, (_, _) => new(ConnectToItself(app.Services))).AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/", new()
        {
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = colors,
        });
        admin.Send(shop.Begin());
        for (var ago = 300; ago >= 0; ago -= Interval)
        {
            var update = shop.Call(TimeSpan.FromSeconds(ago));
            admin.Send(update);

            // A browser that's too far behind would begin again.
            var rate = update.Traffic!.Methods.Sum(static m => m.Calls.Values.Sum()) / (double)Interval;
            await Expect(tab.Page.Locator("#summary")).ToContainTextAsync($"Servers: {CallTotals.FormatRate(rate)} calls/s");
        }


        // The page asks for the methods when they come into sight.
        await tab.Page.Locator("#console").ScrollIntoViewIfNeededAsync();
        await Expect(tab.Page.Locator("#method option")).ToHaveCountAsync(2);
        await tab.Page.EvaluateAsync("scrollTo(0, 0)");
        var overflow = await tab.Page.EvaluateAsync<int>("document.documentElement.scrollWidth - document.documentElement.clientWidth");
        Assert.Equal(0, overflow);
        if (TestRun.UpdatesFiles)
        {
            await SaveAsync(tab.Page, Path.Combine(Repository.Root, "docs", "operate", "images", $"dashboard-{name}.webp"));
        }

        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Page_OfAFullCluster_ShowsItsCapacity_AndCutsNoText()
    {
        const string Method = "documents.v1.Documents/RenderThumbnails";
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        var calls = new MethodTraffic
        {
            Member = "heavy-1",
            Method = Method,
            Interval = TimeSpan.FromSeconds(1),
            Calls = { [RpcStatusCode.Ok] = 80, [RpcStatusCode.ResourceExhausted] = 160 },
            Durations = { [78] = 50, [84] = 30 },
            Refused = 160,
        };
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("heavy-1") with { Loads = [new(Method, 2, 5, 2, true)], Canary = new("!old", 5) }));
        await Expect(tab.Page.Locator("#problems")).ToContainTextAsync($"{Method} is overloaded at heavy-1");
        admin.Send(FakeAdmin.Update() with
        {
            Traffic = new() { Methods = [calls], Callers = [calls with { Target = "cluster:role=heavy" }] },
        });
        await Expect(tab.Page.Locator("#capacity td")).ToHaveTextAsync(["2", "2", "5", "160"]);
        await Expect(tab.Page.Locator("#canary td")).ToHaveTextAsync(["240", "67 %", "882 ms", "2.5 s", "0", "", "", ""]);
        await Expect(tab.Row("heavy-1").Locator(".p99")).ToHaveTextAsync("2.5 s");

        // Few machines have Inter. DejaVu Sans, the default on many Linux systems, is as wide as Verdana.
        List<string> cut = [];
        foreach (var font in (string[])["Inter", "system-ui", "DejaVu Sans", "Arial"])
        {
            await tab.Page.EvaluateAsync("font => document.documentElement.style.fontFamily = font", $"{font}, sans-serif");
            foreach (var width in (int[])[1360, 900, 700, 390, 320])
            {
                await tab.Page.SetViewportSizeAsync(width, 900);

                // The heading of the sorted column also has an arrow.
                var texts = await tab.Page.EvaluateAsync<string[]>("""
                    [...document.querySelectorAll("#table thead button")].flatMap(sort => {
                        sort.click();
                        return [...document.querySelectorAll("html, th, td")]
                            .filter(e => e.scrollWidth > e.clientWidth).map(e => e.innerText);
                    })
                    """);
                cut.AddRange(texts.Distinct().Select(text => $"{font} at {width}: {text}"));
            }
        }

        Assert.True(cut.Count == 0, string.Join('\n', cut));
        await Expect(tab.Page.Locator("#table .version[aria-sort]")).ToHaveCountAsync(1);
        tab.AssertNoErrors();
    }

    /// <summary>The members' addresses are invented, so the application answers for them.</summary>
    private static MemberChannel ConnectToItself(IServiceProvider services)
    {
        var channel = services.GetRequiredService<IRpcChannelFactory>().Create($"{services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}");
        return new MemberChannel(channel, channel);
    }

    /// <summary>As WebP, a picture takes a third of the space that it takes as PNG.</summary>
    private static async Task SaveAsync(IPage page, string path)
    {
        var session = await page.Context.NewCDPSessionAsync(page);
        var (width, height) = (page.ViewportSize!.Width, page.ViewportSize.Height);
        var picture = await session.SendAsync("Page.captureScreenshot", new()
        {
            ["format"] = "webp",
            ["quality"] = 85,
            ["clip"] = new Dictionary<string, object> { ["x"] = 0, ["y"] = 0, ["width"] = width, ["height"] = height, ["scale"] = width < 500 ? 2 : 1.5 },
        });
        await File.WriteAllBytesAsync(path, picture!.Value.GetProperty("data").GetBytesFromBase64());
    }
}
