using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting.Admin;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

[Tier(Tier.CI)]
public sealed class PageCallTests(Browser browser)
{
    private const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";

    [Fact(Timeout = 120_000)]
    public async Task Calls_OnAPhone_AreListedAsText_AndOneCanBeCancelled()
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        var stuck = new CallInfo
        {
            Id = "5f3a9c21",
            Member = "b",
            Method = "shop.v1.Orders/Export",
            Age = TimeSpan.FromMinutes(14),
            State = "running",
            User = "<b>alice</b>",
            TraceId = Trace,
        };
        var failed = stuck with { State = null, Status = RpcStatusCode.Internal, Duration = TimeSpan.FromSeconds(2) };
        var rare = new MethodTraffic { Member = "b", Method = stuck.Method, Interval = TimeSpan.FromSeconds(100), Calls = { [RpcStatusCode.Ok] = 2 } };
        var traffic = new Traffic { Methods = [rare], Calls = new() { Running = [stuck], RunningCount = 1, Failed = [failed], Unlisted = ["a"] } };
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/", new() { ViewportSize = new() { Width = 390, Height = 800 } });
        var page = tab.Page;

        admin.Send(FakeAdmin.Update(FakeAdmin.Member("a"), FakeAdmin.Member("b")) with { Traffic = traffic });

        await Expect(page.Locator("#running-calls li")).ToHaveTextAsync($"14 minshop.v1.Orders/Export at b<b>alice</b>{Trace}Cancel");
        await Expect(page.Locator("#failed-calls li")).ToContainTextAsync("14 min agoshop.v1.Orders/Export at b: Internal after 2.0 s");
        await Expect(page.Locator("#oldest")).ToHaveTextAsync("Oldest call: shop.v1.Orders/Export at b, for 14 min.");
        await Expect(page.Locator("#unlisted")).ToContainTextAsync("The calls of a are missing");
        await Expect(tab.Row("b").Locator(".rate")).ToHaveTextAsync("0.02");
        Assert.Equal(390, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));

        await page.GetByLabel("Cancel the call 5f3a9c21").ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "End the call" }).ClickAsync();
        await Eventually.True(() => !admin.Actions.IsEmpty);
        Assert.StartsWith("cancel 5f3a9c21 at b for a browser", Assert.Single(admin.Actions), StringComparison.Ordinal);
        tab.AssertNoErrors();
    }
}
