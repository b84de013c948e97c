using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting.Admin;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>The page shows one time, and marks what is old or unknown.</summary>
[Tier(Tier.CI)]
public sealed class PageTimeTests(Browser browser)
{
    private readonly FakeAdmin _admin = new();

    [Fact(Timeout = 120_000)]
    public async Task Member_Silent_MarksThePageAsOutOfDate_AlsoForALaterBrowser()
    {
        await using var host = await StartAsync();
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a")));
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("this page is out of date");
        await Expect(tab.Page.Locator("#when")).ToContainTextAsync("s ago");
        Assert.StartsWith("(out of date)", await tab.Page.TitleAsync());

        await using var later = await browser.OpenAsync($"{host.Address}rpcnet/");
        await later.Row("a").WaitForAsync();
        Assert.True(await later.Page.GetByRole(AriaRole.Alert).IsVisibleAsync());

        _admin.Send(FakeAdmin.Update());
        await Expect(tab.Page.Locator("#when")).ToHaveTextAsync("Now");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToBeHiddenAsync();
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Timeline_OfARestartedMember_ShowsThePastAsItWas()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.KillAsync("worker-b");
        await Eventually.True(() => cluster.Registry.WorkersWithTags("role=worker").Length == 1, "the director misses worker-b");
        await cluster.StartAsync("worker-b", "eu-2");
        await Eventually.True(() => cluster.Registry.WorkersWithTags("role=worker").Length == 2, "worker-b is back");
        await using var tab = await browser.OpenAsync(cluster.GetPage("worker-b"));
        var (page, events) = (tab.Page, tab.Page.Locator("#events li"));
        var joins = events.Filter(new() { HasText = " joined at " });
        await Expect(joins).ToHaveCountAsync(3);
        await Expect(joins.First).ToContainTextAsync("worker-b joined");

        // Members join in the background, so either worker can have been the first.
        await Expect(joins.Filter(new() { HasText = "worker-b joined" })).ToHaveCountAsync(2);
        await Expect(joins.Filter(new() { HasText = "worker-a joined" })).ToHaveCountAsync(1);

        await events.Filter(new() { HasText = "worker-b joined" }).First.GetByRole(AriaRole.Button).ClickAsync();
        await Expect(page.Locator("#then")).ToContainTextAsync(": 3 members");

        // A member can join before it's ready.
        await Expect(page.Locator("tr[data-state=alive], tr[data-member=worker-b][data-state=starting]")).ToHaveCountAsync(3);

        await events.Filter(new() { HasText = "worker-b failed" }).GetByRole(AriaRole.Button).ClickAsync();
        await Expect(tab.Row("worker-b")).ToHaveAttributeAsync("data-state", "failed");
        await Expect(page.Locator("#then")).ToContainTextAsync(": 3 members, 1 failed.");
        foreach (var present in (string[])["#summary", "#roles", "#chart", "#unmeasured"])
        {
            await Expect(page.Locator(present)).ToBeHiddenAsync();
        }

        // No member is this old.
        await page.GetByRole(AriaRole.Slider).PressAsync("Home");
        await Expect(page.Locator("tr[data-state=unknown]")).ToHaveCountAsync(3);
        tab.AssertNoErrors();
    }

    /// <summary>The second member has 0.6: it doesn't say how far back its events go, and reports that the others joined.</summary>
    [Fact(Timeout = 120_000)]
    public async Task Timeline_AfterAChangeOfMember_ShowsOnlyWhatTheNewMemberKnows()
    {
        var now = DateTimeOffset.UtcNow;
        var (a, b) = (FakeAdmin.Member("a"), FakeAdmin.Member("b") with { Since = now.AddMinutes(-10) });
        var failure = Event(-20, AdminEventKind.Failed, "b");
        await using var host = await StartAsync();
        _admin.Send(FakeAdmin.Update(a, b) with { Observer = "a", Events = [failure, Event(-10, AdminEventKind.Joined, "b")] });
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await tab.Page.Locator("#events button").Last.ClickAsync();
        await Expect(tab.Row("b")).ToHaveAttributeAsync("data-state", "failed");

        _admin.Send(FakeAdmin.Update(a, b) with
        {
            Observer = "b",
            Events = [failure, Event(-10, AdminEventKind.Joined, "a"), Event(-5, AdminEventKind.Other, "a")],
        });
        await Expect(tab.Page.Locator("tr[data-state=unknown]")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator("#then")).ToContainTextAsync("is unknown");

        await tab.Page.Locator("#events button").First.ClickAsync();
        await Expect(tab.Page.Locator("tr[data-state=alive]")).ToHaveCountAsync(2);
        tab.AssertNoErrors();

        AdminEvent Event(int minutes, AdminEventKind kind, string member) =>
            new() { Time = now.AddMinutes(minutes), Kind = kind, Member = member, Observer = "a", Text = $"{member}: {kind}" };
    }

    private Task<WebHost> StartAsync() =>
        WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => _admin).AllowAnonymous());
}
