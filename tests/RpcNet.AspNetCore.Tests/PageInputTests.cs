using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>What the user types, selects and clicks stays, and happens once.</summary>
[Tier(Tier.CI)]
public sealed class PageInputTests(Browser browser) : IAsyncLifetime
{
    private readonly FakeAdmin _admin = new();
    private readonly MemberInfo _b = FakeAdmin.Member("b") with { Address = "127.0.0.1:2" };
    private WebHost _host = null!;

    private string Address => $"{_host.Address}rpcnet/";

    public async ValueTask InitializeAsync()
    {
        _host = await WebHost.StartAsync(
            static builder => builder.Services.AddRpcNet().AddService<IOrders>(new Orders("the host")),
            app => Dashboard.Map(app, "/rpcnet", () => _admin, (_, _) => new(ConnectToItself(app.Services))).AllowAnonymous());
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("a"), _b, FakeAdmin.Member("c"), FakeAdmin.Member("d")));
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact(Timeout = 120_000)]
    public async Task Form_WhenItsMemberFails_KeepsTheTargetAndTheInput()
    {
        await using var tab = await browser.OpenAsync(Address);
        var page = tab.Page;
        await page.Locator("#callee").SelectOptionAsync("b");
        await page.Locator("#method").SelectOptionAsync("shop.v1.Orders/Place");
        await page.GetByLabel("article").FillAsync("coffee");
        await page.GetByLabel("pieces").FillAsync("3");

        _admin.Send(FakeAdmin.Update(_b with { State = MemberState.Failed }));
        await Expect(page.Locator("#callee option:checked")).ToHaveTextAsync("b (failed)");
        _admin.Send(FakeAdmin.Update() with { Removed = ["b"] });
        await Expect(page.Locator("#callee option:checked")).ToHaveTextAsync("b (gone)");

        await page.RunAndWaitForRequestFinishedAsync(() => page.Locator("#callee").SelectOptionAsync("c"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Call", Exact = true }).ClickAsync();
        await Expect(page.Locator("#answer")).ToContainTextAsync("Answered in");
        await Expect(page.GetByLabel("article")).ToHaveValueAsync("coffee");
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Buttons_DoubleClicked_RunOnce()
    {
        await using var tab = await browser.OpenAsync(Address);
        var page = tab.Page;
        await page.EvaluateAsync("""
            () => {
              const send = fetch;
              window.posts = [];
              window.fetch = (path, options) => {
                if (options?.method === "POST") posts.push(path);
                return send(path, options);
              };
            }
            """);
        await page.GetByLabel("Drain b").ClickAsync();
        await page.Locator("#confirm [value=yes]").DblClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo" }).DblClickAsync();
        await Expect(page.GetByLabel("Drain b", new() { Exact = true })).ToBeFocusedAsync();

        // A fast call ends between the two clicks.
        await page.Locator("#method").SelectOptionAsync("shop.v1.Orders/Place");
        await page.GetByLabel("pieces").FillAsync("3");
        await page.GetByRole(AriaRole.Button, new() { Name = "Call", Exact = true }).ClickAsync();
        await Expect(page.Locator("#answer")).ToContainTextAsync("Answered in");
        await Expect(page.Locator("#stop")).ToBeHiddenAsync();
        await page.Mouse.DownAsync(new() { ClickCount = 2 });
        await page.Mouse.UpAsync(new() { ClickCount = 2 });

        Assert.Equal(["actions", "actions", "calls"], await page.EvaluateAsync<string[]>("posts"));
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Row_ThatChangesAndMoves_KeepsTheSelectionAndTheFocus()
    {
        await using var tab = await browser.OpenAsync(Address);
        var (page, row) = (tab.Page, tab.Row("d"));
        var evict = row.GetByRole(AriaRole.Button, new() { Name = "Evict" });
        await row.Locator(".open").ClickAsync();
        await evict.FocusAsync();
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("d") with { IsDraining = true }));
        await Expect(page.Locator("tr[data-member]").First).ToHaveAttributeAsync("data-member", "d");
        await Expect(evict).ToBeFocusedAsync();

        await row.GetByText("127.0.0.1:1").SelectTextAsync();
        _admin.Send(FakeAdmin.Update(FakeAdmin.Member("d")));
        await Expect(page.Locator("tr[data-member]").Last).ToHaveAttributeAsync("data-member", "d");
        Assert.Equal("127.0.0.1:1", await page.EvaluateAsync<string>("getSelection().toString()"));

        _admin.Send(FakeAdmin.Update() with { Events = [Event("first")] });
        await page.Locator("#events").GetByText("first").SelectTextAsync();
        _admin.Send(FakeAdmin.Update() with { Events = [Event("second")] });
        await Expect(page.Locator("#events li")).ToHaveCountAsync(2);
        Assert.Equal("first", await page.EvaluateAsync<string>("getSelection().toString().trim()"));
        tab.AssertNoErrors();

        static AdminEvent Event(string text) => new() { Time = DateTimeOffset.UtcNow, Observer = "a", Text = text };
    }

    [Fact(Timeout = 120_000)]
    public async Task Row_OnAPhone_ShowsItsWholeName_AndItsLatencyInTheDetails()
    {
        await using var tab = await browser.OpenAsync(Address, new() { ViewportSize = new() { Width = 390, Height = 780 } });
        var calls = new MethodTraffic
        {
            Member = "b",
            Method = "shop.v1.Orders/Place",
            Interval = TimeSpan.FromSeconds(1),
            Calls = { [RpcStatusCode.Ok] = 30 },
            Durations = { [84] = 30 },
        };
        _admin.Send(FakeAdmin.Update(_b with { Name = "inference-worker-eu-1" }) with { Traffic = new() { Methods = [calls] } });
        var name = tab.Page.GetByRole(AriaRole.Button, new() { Name = "inference-worker-eu-1", Exact = true });
        await name.ClickAsync();

        Assert.False(await name.EvaluateAsync<bool>("e => e.scrollWidth > e.clientWidth"));
        await Expect(tab.Row("b").Locator(".details")).ToContainTextAsync("p992.5 s");
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Tabs_MoreThanABrowserHasConnections_AllWork()
    {
        await using var tab = await browser.OpenAsync(Address);
        var pages = new List<IPage> { tab.Page };
        while (pages.Count < 7)
        {
            pages.Add(await tab.Page.Context.NewPageAsync());
            await pages[^1].GotoAsync(Address);
        }

        await pages[^1].GetByLabel("Drain b").ClickAsync();
        await pages[^1].Locator("#confirm [value=yes]").ClickAsync();
        await Expect(pages[^1].Locator("#message")).ToContainTextAsync("b gets no new calls");

        await tab.Page.CloseAsync();
        _admin.Send(FakeAdmin.Update(_b with { IsDraining = true }));
        foreach (var page in pages.Skip(1))
        {
            await Expect(page.Locator("#summary")).ToContainTextAsync("4 members, 1 draining");
        }

        // The tabs that came later didn't restart the watch.
        Assert.Equal(1, _admin.Started);

        await Task.WhenAll(pages.Skip(2).Select(static page => page.CloseAsync()));
        await pages[1].GotoAsync($"{Address}icon.svg");
        await Eventually.True(() => _admin.Watches == 0, "nobody watches");
    }

    private static MemberChannel ConnectToItself(IServiceProvider services)
    {
        var channel = services.GetRequiredService<IRpcChannelFactory>().Create($"{services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}");
        return new MemberChannel(channel, channel);
    }
}
