using Microsoft.Playwright;

namespace RpcNet.Samples.Tests.Inference;

/// <summary>A page in a real browser. eng/setup/browser.sh installs it.</summary>
internal sealed class Tab : IAsyncDisposable
{
    private static readonly string? s_program = new[] { Environment.GetEnvironmentVariable("RPCNET_BROWSER"), "/usr/bin/chromium", "/usr/bin/google-chrome" }.FirstOrDefault(File.Exists);

    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;

    private Tab(IPlaywright playwright, IBrowser browser, IPage page) => (_playwright, _browser, Page) = (playwright, browser, page);

    public IPage Page { get; }

    /// <summary>Opens a page. Without a browser, the test is skipped.</summary>
    public static async Task<Tab> OpenAsync(string address)
    {
        Assert.SkipWhen(s_program is null, "There's no browser. Run eng/setup/browser.sh, or name one in RPCNET_BROWSER.");
        Assertions.SetDefaultExpectTimeout(30_000);
        var playwright = await Playwright.CreateAsync();

        // Chromium's sandbox doesn't work as root.
        var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = s_program, Args = Environment.UserName == "root" ? ["--no-sandbox"] : [] });
        var page = await browser.NewPageAsync();
        await page.GotoAsync(address);
        return new Tab(playwright, browser, page);
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
    }
}
