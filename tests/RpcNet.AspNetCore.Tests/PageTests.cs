using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Balancing;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Support;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>The page in a real browser, against a running cluster.</summary>
[Tier(Tier.CI)]
public sealed class PageTests(Browser browser)
{
    [Fact(Timeout = 120_000)]
    public async Task Page_AtTheLoggedAddress_GetsItsFilesAndItsFeed()
    {
        var log = new LogCollector();
        await using var host = await WebHost.StartAsync(
            builder => builder.Logging.AddProvider(log).Services.AddRpcNet().AddCluster(static o => o.NodeId = "alone"),
            static app => app.MapRpcNetDashboard());
        await using var tab = await browser.OpenAsync(log.Entries.Single(static e => e.Id.Id == 6005).Text.Split(' ')[^1]);
        await Expect(tab.Row("alone")).ToHaveAttributeAsync("data-state", "alive");
        Assert.Equal($"{host.Address}rpcnet/", tab.Page.Url);
    }

    [Fact(Timeout = 120_000)]
    public async Task Worker_Killed_IsSeenLive()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Page);
        await Expect(tab.Row("worker-b")).ToHaveAttributeAsync("data-state", "alive");
        await Expect(tab.Page.Locator("#methods")).ToContainTextAsync("Place");
        await cluster.KillAsync("worker-b");
        await Expect(tab.Row("worker-b")).ToHaveAttributeAsync("data-state", "failed");
        await Expect(tab.Page.Locator("#summary")).ToContainTextAsync("3 members, 1 failed");
        await Expect(tab.Page.Locator("#announcement")).ToContainTextAsync("worker-b failed");
        await Expect(tab.Page.Locator("#events .alarm")).ToContainTextAsync("worker-b failed");

        // Nobody needs it any more.
        await tab.Row("worker-b").GetByRole(AriaRole.Button, new() { Name = "Forget worker-b" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Forget" }).ClickAsync();
        await Expect(tab.Row("worker-b")).ToHaveCountAsync(0);
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Worker_DrainedWithAClick_GetsNoCalls_UntilItIsUndone()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Page);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Drain worker-a" }).ClickAsync();
        var dialog = tab.Page.GetByRole(AriaRole.Dialog, new() { Name = "Drain worker-a?" });
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        await Expect(dialog).ToBeHiddenAsync();
        Assert.All(cluster.Registry.Workers, static w => Assert.Equal(RpcEndpointState.Ready, w.State));

        await cluster.WaitForSteadyCallsAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Drain worker-a" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Drain" }).ClickAsync();
        await Expect(tab.Row("worker-a")).ToHaveAttributeAsync("data-state", "draining");
        await Expect(tab.Page.Locator("#message")).ToContainTextAsync("worker-a gets no new calls");
        await Expect(tab.Row("worker-a").Locator(".rate")).ToHaveTextAsync("0");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();
        await Expect(tab.Row("worker-a")).ToHaveAttributeAsync("data-state", "alive");
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    [Tier(Tier.Nightly)]
    public async Task Workers_AllDrained_WarnsFirst_AndThenShowsThatCallsFail()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Page);
        var (page, dialog) = (tab.Page, tab.Page.GetByRole(AriaRole.Dialog));
        await Expect(page.Locator("header")).ToContainTextAsync("Cluster rpcnet");
        await Expect(page.Locator("#environment")).ToHaveTextAsync("Development");
        await Expect(page.Locator("#targets")).ToContainTextAsync("cluster:role=worker");
        await cluster.WaitForSteadyCallsAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Drain worker-a" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Drain", Exact = true }).ClickAsync();
        await Expect(page.Locator("#roles")).ToContainTextAsync("worker 1 of 2");
        await Expect(page.Locator("#problems li")).ToHaveCountAsync(0);

        await page.GetByRole(AriaRole.Button, new() { Name = "Drain worker-b" }).ClickAsync();
        await Expect(dialog).ToContainTextAsync("worker-b is the last member with the role worker that takes calls.");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Drain anyway" }).ClickAsync();
        await Expect(page.Locator("#problems")).ToContainTextAsync("No member with the role worker takes calls");
        await Expect(page.Locator("#problems li").First).ToContainTextAsync("from director to cluster:role=worker failed with Unavailable");
        await Expect(page.Locator("#summary")).ToContainTextAsync("100 % fail. Servers: 0 calls/s");
        await Expect(page.Locator("#events")).ToContainTextAsync("worker-b was drained by a browser at 127.0.0.1 from the dashboard");

        await page.GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();
        await Expect(page.Locator("#problems li")).ToHaveCountAsync(0);
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Singleton_ShowsItsHolder_AndNeedsActionWithoutOne()
    {
        var admin = new FakeAdmin();
        var holder = FakeAdmin.Member("a") with { Singletons = [new() { Name = "Nightly", FencingNumber = 7 }] };
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        admin.Send(FakeAdmin.Update(holder, FakeAdmin.Member("b") with { Singletons = [new() { Name = "Nightly", Obstacle = "it's draining" }] }));
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await Expect(tab.Page.Locator("#singletons")).ToHaveTextAsync("Singletons: Nightly on a.");
        await Expect(tab.Page.Locator("#problems li")).ToHaveCountAsync(0);

        admin.Send(FakeAdmin.Update(FakeAdmin.Member("c") with { Singletons = [new() { Name = "Nightly", Problem = "the job ignores its token" }] }));
        await Expect(tab.Page.Locator("#problems")).ToHaveTextAsync("The singleton Nightly has a problem. c: the job ignores its token.");

        admin.Send(FakeAdmin.Update(holder with { State = RpcNet.Cluster.MemberState.Failed }));

        await Expect(tab.Page.Locator("#problems")).ToHaveTextAsync("No member runs the singleton Nightly. b: it's draining.");
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Member_Unhealthy_ShowsItsCheck_AlsoInThePast()
    {
        var admin = new FakeAdmin();
        var healthy = FakeAdmin.Member("b") with { Tags = new() { ["role"] = "worker" } };
        var broken = healthy with { Tags = new(healthy.Tags) { ["rpcnet.unhealthy"] = "redis" } };
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("a") with { Tags = healthy.Tags }, broken) with { Events = [Change(-20, healthy)] });
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await Expect(tab.Row("b")).ToHaveAttributeAsync("data-state", "unhealthy");
        await Expect(tab.Page.Locator("#problems")).ToHaveTextAsync("b is unhealthy (failing health checks: redis).");
        await Expect(tab.Page.Locator("#roles")).ToContainTextAsync("worker 1 of 2");

        admin.Send(FakeAdmin.Update(healthy) with { Events = [Change(-10, broken)] });
        await Expect(tab.Row("b")).ToHaveAttributeAsync("data-state", "alive");
        await Expect(tab.Page.Locator("#problems li")).ToHaveCountAsync(0);

        var earlier = tab.Page.GetByRole(AriaRole.Button, new() { Name = "Previous event" });
        await earlier.ClickAsync();
        await earlier.ClickAsync();
        await Expect(tab.Row("b")).ToHaveAttributeAsync("data-state", "unhealthy");
        tab.AssertNoErrors();

        static AdminEvent Change(int minutes, MemberInfo before) => new()
        {
            Time = DateTimeOffset.UtcNow.AddMinutes(minutes),
            Kind = AdminEventKind.TagsChanged,
            Member = "b",
            Observer = "a",
            Text = "b has other tags",
            Tags = before.Tags,
        };
    }

    [Fact(Timeout = 120_000)]
    public async Task Timeline_Dragged_ShowsTheMembersAsTheyWere()
    {
        var (admin, now) = (new FakeAdmin(), DateTimeOffset.UtcNow);
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("a"), FakeAdmin.Member("c") with { IsDraining = true, Tags = new() { ["draining"] = "true" } }) with
        {
            Events =
            [
                Event(-50, AdminEventKind.Joined, "b"),
                Event(-40, AdminEventKind.Ejected, "a"),
                Event(-35, AdminEventKind.Returned, "a"),
                Event(-30, AdminEventKind.Suspected, "b"),
                Event(-29, AdminEventKind.Failed, "b"),
                Event(-20, AdminEventKind.Action, "b"),
                Event(-10, AdminEventKind.TagsChanged, "c"),
            ],
        });
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await AssertMembersAsync("a alive", "c draining");

        // The member that failed is gone, so nothing needs action.
        await Expect(tab.Page.Locator("#events .alarm")).ToHaveCountAsync(0);

        // A drag on the slider, from its end to a third of its length.
        var slider = tab.Page.GetByRole(AriaRole.Slider);
        var box = (await slider.BoundingBoxAsync())!;
        await tab.Page.Mouse.MoveAsync(box.X + box.Width - 1, box.Y + (box.Height / 2));
        await tab.Page.Mouse.DownAsync();
        await tab.Page.Mouse.MoveAsync(box.X + (box.Width * 27 / 60), box.Y + (box.Height / 2), new() { Steps = 5 });
        await tab.Page.Mouse.UpAsync();
        await Expect(tab.Page.Locator("#when")).ToContainTextAsync("min ago");
        await AssertMembersAsync("a alive", "b alive", "c alive");

        // Each step goes to the event before.
        var earlier = tab.Page.GetByRole(AriaRole.Button, new() { Name = "Previous event" });
        await earlier.ClickAsync();
        await earlier.ClickAsync();
        await AssertMembersAsync("a ejected", "b alive", "c alive");
        await earlier.ClickAsync();
        await slider.PressAsync("ArrowLeft");
        await AssertMembersAsync("a alive", "c alive");

        await tab.Page.Locator("#events").GetByRole(AriaRole.Button).First.ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Back to now" }).ClickAsync();
        await AssertMembersAsync("a alive", "c draining");
        tab.AssertNoErrors();

        AdminEvent Event(int minutes, AdminEventKind kind, string member) =>
            new() { Time = now.AddMinutes(minutes), Kind = kind, Member = member, Observer = "a", Text = $"{member}: {kind}", Tags = kind == AdminEventKind.Action ? null : [] };

        async Task AssertMembersAsync(params string[] members)
        {
            await Expect(tab.Page.Locator("tr[data-member]")).ToHaveCountAsync(members.Length);
            foreach (var member in members)
            {
                var (id, state) = (member.Split(' ')[0], member.Split(' ')[1]);
                await Expect(tab.Row(id)).ToHaveAttributeAsync("data-state", state);
            }
        }
    }

    [Theory(Timeout = 120_000)]
    [InlineData(0)]
    [InlineData(5_000)]
    public async Task Slider_MovedBackFromAnEventBeforeThePageIsDrawn_ShowsTheTimeBeforeIt(int millisecondsLater)
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        var time = DateTimeOffset.UtcNow.AddMinutes(-10);
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("a"), FakeAdmin.Member("b")) with
        {
            Events = [new() { Time = time, Kind = AdminEventKind.Joined, Member = "b", Observer = "a", Text = "b joined" }],
        });
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await Expect(tab.Row("b")).ToBeVisibleAsync();

        await tab.Page.EvaluateAsync(
            """
            later => {
              document.getElementById("earlier").click();
              const now = Date.now;
              Date.now = () => now() + later;
              const slider = document.getElementById("moment");
              slider.stepDown();
              slider.dispatchEvent(new Event("input"));
            }
            """,
            millisecondsLater);

        await Expect(tab.Page.Locator("#when")).ToContainTextAsync("10 min ago");
        await Expect(tab.Row("b")).ToHaveCountAsync(0);
        tab.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Keyboard_Alone_FindsAndDrainsAMember()
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        admin.Send(FakeAdmin.Update(Enumerable.Range(1, 30).Select(static i => FakeAdmin.Member($"worker-{i}"))));
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        await Expect(tab.Row("worker-30")).ToBeAttachedAsync();
        var keyboard = tab.Page.Keyboard;

        // The table is one stop, however many members there are.
        await PressUntilAsync("Tab", "worker-1");
        await keyboard.PressAsync("ArrowDown");
        await keyboard.PressAsync("ArrowDown");
        Assert.Equal("worker-3", await FocusedAsync());
        await keyboard.PressAsync("Enter");
        await Expect(tab.Row("worker-3").Locator(".details")).ToContainTextAsync("127.0.0.1:1");
        await keyboard.PressAsync("Tab");
        Assert.Equal("Drain worker-3", await FocusedAsync());
        await keyboard.PressAsync("Enter");
        Assert.Equal("Drain", await FocusedAsync());
        await keyboard.PressAsync("Enter");
        await Eventually.True(() => !admin.Actions.IsEmpty, "the member is asked to drain");
        Assert.Equal(["drain worker-3 for a browser at 127.0.0.1"], admin.Actions);
        await PressUntilAsync("Tab", "Undo");
        await keyboard.PressAsync("Enter");
        await Eventually.True(() => admin.Actions.Count == 2, "the member is asked to resume");
        tab.AssertNoErrors();

        Task<string> FocusedAsync() => tab.Page.EvaluateAsync<string>("document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent");

        async Task PressUntilAsync(string key, string name)
        {
            for (var i = 0; await FocusedAsync() != name; i++)
            {
                Assert.True(i < 30, $"'{name}' isn't reached.");
                await keyboard.PressAsync(key);
            }
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task Method_CalledWithItsForm_AnswersOrSaysWhyNot()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Page);
        var (page, answer) = (tab.Page, tab.Page.Locator("#answer"));
        await Expect(page.Locator("#callee option")).ToHaveCountAsync(3);
        await page.Locator("#callee").SelectOptionAsync("worker-b");
        await page.Locator("#method").SelectOptionAsync("shop.v1.Orders/Place");
        await page.GetByLabel("article").FillAsync("coffee");
        await page.GetByLabel("pieces").FillAsync("3");
        var call = page.GetByRole(AriaRole.Button, new() { Name = "Call", Exact = true });
        await call.ClickAsync();
        await Expect(answer).ToContainTextAsync("Answered in");
        await Expect(answer).ToContainTextAsync("\"AcceptedBy\": \"worker-b\"");

        await page.GetByLabel("pieces").FillAsync("0");
        await call.ClickAsync();
        await Expect(answer).ToContainTextAsync("InvalidArgument: An order has at least one piece.");

        await page.GetByLabel("As JSON").CheckAsync();
        await page.GetByLabel("Arguments").FillAsync("""{ "article": "tea" }""");
        await call.ClickAsync();
        await Expect(answer).ToContainTextAsync("Not sent: ");

        await page.Locator("#method").SelectOptionAsync("shop.v1.Orders/Track");
        await page.GetByLabel("Arguments").FillAsync("""{ "article": "tea" }""");
        await call.ClickAsync();
        await Expect(answer.Locator("pre")).ToHaveTextAsync("\"tea packed\"\n\"tea sent\"\n\"tea delivered\"\n");

        await page.GetByLabel("Arguments").FillAsync("""{ "article": "茶\u202E\u009B 👩\u200D💻" }""");
        await call.ClickAsync();
        await Expect(answer.Locator("pre")).ToContainTextAsync("茶\\u202E\\u009B 👩\u200D💻 delivered");
        tab.AssertNoErrors();
    }
}
