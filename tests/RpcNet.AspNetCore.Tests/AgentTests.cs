using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>How the page shows and calls agents.</summary>
[Tier(Tier.CI)]
public sealed class AgentTests(Browser browser)
{
    [Fact(Timeout = 120_000)]
    public async Task Agent_WhileConnected_IsShownAsTextAndCanBeCalled()
    {
        await using var hub = await WebHost.StartAsync(
            static b => b.Services.AddRpcNet().AcceptAgents(), static a => a.MapRpcNetDashboard().AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{hub.Address}rpcnet");
        var page = tab.Page;
        await Expect(page.Locator("#summary")).ToContainTextAsync("1 member");
        await Expect(page.Locator("#agents")).ToBeHiddenAsync();
        await using (await WebHost.StartAsync(AddAgent, static _ => { }))
        {
            await Expect(page.Locator("#agents-rows")).ToContainTextAsync(@"note=<b>a</b>\u202E");
            await page.GetByLabel("Call office-1").ClickAsync();
            await page.GetByLabel("pieces").FillAsync("2");
            await page.Locator("#call button").First.ClickAsync();
            await Expect(page.Locator("#answer")).ToContainTextAsync("the office");
        }

        await Expect(page.Locator("#agents-rows")).ToContainTextAsync("office-1stopped");
        await page.GetByLabel("Forget office-1").ClickAsync();
        await page.Locator("#confirm [value=yes]").ClickAsync();
        await Expect(page.Locator("#agents")).ToBeHiddenAsync();
        tab.AssertNoErrors();

        void AddAgent(WebApplicationBuilder builder)
        {
            builder.Configuration["RpcNet:Listen:Address"] = null;
            builder.Configuration["RpcNet:Agent:Name"] = "office-1";
            builder.Services.AddRpcNet().AddService<IOrders>(new Orders("the office")).AddAgent(
                $"{hub.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}", static a => a.Tags["note"] = "<b>a</b>\u202E");
        }
    }

    [Fact(Timeout = 120_000)]
    [Tier(Tier.Nightly)]
    public async Task Page_With2000Agents_ShowsTheFirstAndFindsTheOthers()
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => admin).AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        var rows = tab.Page.Locator("#agents-rows tr");
        var agents = Enumerable.Range(0, 2000).Select(CreateAgent).ToList();
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("director")) with { Agents = new(agents, [], Problem: null) });
        await Expect(rows).ToHaveCountAsync(100);

        var absent = agents[1500] with { Member = null, Address = null, Since = null };
        admin.Send(FakeAdmin.Update() with { Agents = new([absent], [agents[0].Id], "a member hasn't listed its agents yet") });
        await Expect(rows.First).ToContainTextAsync("office-1500absent");
        await Expect(tab.Page.Locator("#agents-problem")).ToBeVisibleAsync();
        await tab.Page.GetByLabel("Search agents").FillAsync("GPU=true office-1999");
        await Expect(rows).ToContainTextAsync("office-1999");
        await Expect(tab.Page.Locator("#agents-count")).ToHaveTextAsync("1 of 1999 agents");

        // Another member continues the stream, and knows no agents.
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("old")) with { Observer = "old" });
        await Expect(tab.Page.Locator("#agents")).ToBeHiddenAsync();
        tab.AssertNoErrors();
    }

    private static AgentInfo CreateAgent(int number) =>
        new($"office-{number}/1", $"office-{number}", "director", "203.0.113.7:50123", DateTimeOffset.UtcNow, new() { ["gpu"] = "true" });
}
