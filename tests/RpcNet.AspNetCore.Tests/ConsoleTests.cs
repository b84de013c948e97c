using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

public sealed record Payment(long Id, decimal Amount, string Options);

[RpcService("tests.v1.Payments")]
public interface IPayments
{
    ValueTask<Payment> PayAsync(long id, decimal amount, bool? dryRun = true, int limit = 10, string? note = null, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Payment> EchoAsync(IAsyncEnumerable<Payment> payments, CancellationToken cancellationToken = default);
}

/// <summary>The page's console sends what was typed, and shows what was answered.</summary>
[Tier(Tier.CI)]
public sealed class ConsoleTests(Browser browser)
{
    private const string Id = "9007199254740993";
    private const string Amount = "12345678901234567890.10";

    [Fact(Timeout = 120_000)]
    public async Task Numbers_KeepTheirDigits_AndOptionalArgumentsTheirDefaults()
    {
        await using var host = await WebHost.StartAsync(static b => b.Services.AddRpcNet().AddService<IPayments>(new Payments()).AddCluster(), static app => app.MapRpcNetDashboard().AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet");
        var page = tab.Page;
        await page.Locator("#console").ScrollIntoViewIfNeededAsync();
        await page.Locator("#method").SelectOptionAsync("tests.v1.Payments/Pay");
        await Expect(page.GetByLabel("limit")).ToHaveAttributeAsync("placeholder", "default: 10");
        await page.Locator("#arguments input").First.FillAsync(Id);
        await CallAsync("amount", Amount, $$"""{ "Id": {{Id}}, "Amount": {{Amount}}, "Options": "True, 10, {}" }""");
        await page.GetByLabel("dryRun").SelectOptionAsync("false");
        await CallAsync("note", "\"a\"", "\"False, 10, {\\\"a\\\"}\"");
        await CallAsync("amount", "1,5", "Not sent: amount: expected a number, got \"1,5\"");

        await page.GetByLabel("As JSON").CheckAsync();
        await CallAsync("Arguments", $$"""{ "id": -{{Id}}, "amount": 0.10, } // as in the tool""", $"\"Id\": -{Id}, \"Amount\": 0.10,");
        await CallAsync("Arguments", "{ \"id\": 1,\n\"id\": 2 }", "line 2: id: given twice");

        await page.Locator("#method").SelectOptionAsync("tests.v1.Payments/Echo");
        var payment = $$"""{"Id":{{Id}},"Amount":{{Amount}},"Options":""}""";
        await CallAsync("Stream to the server", payment, payment);
        await CallAsync("Stream to the server", $"{payment}\n\n1", "Not sent: Line 3 of the input: input: expected an object");
        tab.AssertNoErrors();

        async Task CallAsync(string label, string typed, string shown)
        {
            await page.GetByLabel(label).FillAsync(typed);
            await page.GetByRole(AriaRole.Button, new() { Name = "Call", Exact = true }).ClickAsync();
            await Expect(page.Locator("#answer")).ToContainTextAsync(shown);
        }
    }

    private sealed class Payments : IPayments
    {
        public ValueTask<Payment> PayAsync(long id, decimal amount, bool? dryRun, int limit, string? note, CancellationToken cancellationToken) =>
            new(new Payment(id, amount, $"{dryRun}, {limit}, {{{note}}}"));

        public IAsyncEnumerable<Payment> EchoAsync(IAsyncEnumerable<Payment> payments, CancellationToken cancellationToken) => payments;
    }
}
