using Microsoft.Playwright;

namespace RpcNet.AspNetCore.Tests.Support;

/// <summary>A real browser, which starts with its first page. eng/setup/browser.sh installs it.</summary>
public sealed class Browser : IAsyncDisposable
{
    private static readonly string? s_program = new[] { Environment.GetEnvironmentVariable("RPCNET_BROWSER"), "/usr/bin/chromium", "/usr/bin/google-chrome" }.FirstOrDefault(File.Exists);

    private readonly Lazy<Task> _launch;
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public Browser() => _launch = new(LaunchAsync);

    private async Task LaunchAsync()
    {
        if (s_program is not null)
        {
            Assertions.SetDefaultExpectTimeout(30_000);
            _playwright = await Playwright.CreateAsync();
            _browser = await _playwright.Chromium.LaunchAsync(new()
            {
                ExecutablePath = s_program,

                // Chromium's sandbox doesn't work as root. It treats localhost as secure, so other sites on loopback have names of their
                // own.
                Args =
                [
                    .. Environment.UserName == "root" ? ["--no-sandbox"] : (string[])[],
                    "--host-resolver-rules=MAP *.test 127.0.0.1",
                    "--no-proxy-server",
                ],
            });
        }
    }

    /// <summary>Opens a page in a browser without history, and fails the test at its end if the page reported an error.</summary>
    internal async Task<Tab> OpenAsync(string address, BrowserNewContextOptions? options = null)
    {
        await _launch.Value;
        Assert.SkipWhen(_browser is null, "There's no browser. Run eng/setup/browser.sh, or name one in RPCNET_BROWSER.");
        var context = await _browser.NewContextAsync(options ?? new() { ViewportSize = new() { Width = 1440, Height = 900 } });
        var tab = new Tab(context, await context.NewPageAsync());
        await tab.Page.GotoAsync(address);
        return tab;
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }
}

/// <summary>A page, and the errors that it reported.</summary>
internal sealed class Tab : IAsyncDisposable
{
    private readonly IBrowserContext _context;
    private readonly List<string> _errors = [];

    public Tab(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        page.PageError += (_, error) => _errors.Add(error);
        page.Console += (_, message) =>
        {
            if (message.Type == "error")
            {
                _errors.Add($"{message.Text} {message.Location}");
            }
        };
    }

    public IPage Page { get; }

    /// <summary>The row of a member.</summary>
    public ILocator Row(string member) => Page.Locator($"tr[data-member='{member}']");

    /// <summary>Errors include what the Content-Security-Policy has blocked.</summary>
    public void AssertNoErrors() => Assert.Empty(_errors);

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
