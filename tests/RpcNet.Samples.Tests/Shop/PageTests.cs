using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The shop's page in a real browser, with real processes behind it.</summary>
[Tier(Tier.Nightly)]
public sealed class PageTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly ShopDeployment _shop = new(output);
    private readonly Browser _browser = new();

    [Fact]
    public async Task Page_ListsTheProducts_Orders_AndShowsErrors()
    {
        using var http = await _shop.StartFrontEndAsync("Auto", workers: 0);
        await Task.WhenAll(_shop.StartWorkerAsync("Auto", "orders"), _shop.StartWorkerAsync("Auto", "inventory"));
        await using var tab = await _browser.OpenAsync(http.BaseAddress!.ToString());
        await tab.Page.GetByLabel("Product").SelectOptionAsync("teapot");

        await OrderAsync("2", "Ordered 2 x teapot.");
        await Assertions.Expect(tab.Page.Locator("option:checked")).ToHaveTextAsync("teapot (1 in stock)");
        tab.AssertNoErrors();
        await OrderAsync("2", "Only 1 of 'teapot' in stock.");
        await OrderAsync("-2", "The field Quantity must be between 1 and 100.");

        async Task OrderAsync(string quantity, string expected)
        {
            await tab.Page.GetByLabel("Quantity").FillAsync(quantity);
            await tab.Page.GetByRole(AriaRole.Button).ClickAsync();
            await Assertions.Expect(tab.Page.Locator("output")).ToHaveTextAsync(expected);
        }
    }

    [Fact]
    public async Task Page_StartsJobs_AndFollowsThemThroughARestart()
    {
        var url = $"--Urls=http://{Ports.FindAddress()}";
        using var http = await _shop.StartFrontEndAsync("Auto", workers: 0, url);
        await _shop.StartWorkerAsync("Auto", "inventory");
        await using var tab = await _browser.OpenAsync(http.BaseAddress!.ToString());
        var gifts = tab.Page.GetByRole(AriaRole.Listitem);
        await tab.Page.GetByLabel("Product").SelectOptionAsync("teapot");
        await tab.Page.GetByLabel("Quantity").FillAsync("2");
        await tab.Page.GetByLabel("Wrap as a gift").CheckAsync();

        await tab.Page.GetByRole(AriaRole.Button).ClickAsync();
        await Assertions.Expect(gifts).ToHaveTextAsync(["2 x teapot: Pending."]);
        tab.AssertNoErrors();

        await _shop.FrontEnd.KillAsync();
        using var next = await _shop.StartFrontEndAsync("Auto", workers: 0, url);
        await _shop.StartWorkerAsync("Auto", "orders", "--Jobs:WrappingTime=0");
        await Assertions.Expect(gifts).ToHaveTextAsync(["2 x teapot: Done."]);
        await Assertions.Expect(tab.Page.Locator("option:checked")).ToHaveTextAsync("teapot (1 in stock)");

        string[] both = ["2 x teapot: Refused. Only 1 of 'teapot' in stock.", "2 x teapot: Done."];
        await tab.Page.GetByRole(AriaRole.Button).ClickAsync();
        await Assertions.Expect(gifts).ToHaveTextAsync(both);
        await tab.Page.ReloadAsync();
        await Assertions.Expect(gifts).ToHaveTextAsync(both);
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _shop.Dispose();
    }
}
