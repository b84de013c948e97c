using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.Samples.Tests.Inference;

[Tier(Tier.CI)]
public sealed class SampleTests(Sample sample) : IClassFixture<Sample>
{
    private const string Question = "What happens when a worker fails?";

    [Fact(Timeout = 120_000)]
    [Tier(Tier.Nightly)]
    public async Task Answer_WhoseWorkerIsKilled_IsTheSame()
    {
        var expected = await sample.AskAsync(Question).ToListAsync();
        List<(string Worker, string Text)> actual = [];
        await foreach (var part in sample.AskAsync(Question))
        {
            actual.Add(part);
            if (actual.Count == 10)
            {
                await sample.KillAsync(part.Worker);
            }
        }

        Assert.Equal(expected.Select(static p => p.Text), actual.Select(static p => p.Text));
        Assert.Single(expected.DistinctBy(static p => p.Worker));
        Assert.Equal(2, actual.DistinctBy(static p => p.Worker).Count());
    }

    [Theory(Timeout = 120_000)]
    [InlineData("who may call me", "authorization.md")]
    public async Task Search_WithOtherWords_FindsThePage(string text, string page) => Assert.StartsWith(page, await sample.SearchAsync(text));

    [Fact(Timeout = 120_000)]
    public async Task Start_OnAPortInUse_SaysSo()
    {
        using var second = Sample.Start([$"--Urls={sample.Address}"]);
        var code = await second.ExitAsync();
        Assert.Contains("the port is in use", second.StandardError, StringComparison.Ordinal);
        Assert.Equal(1, code);
    }

    [Fact(Timeout = 120_000)]
    public async Task Page_WhoseSpeakerIsKilled_ShowsWhoGoesOn()
    {
        await using var tab = await Tab.OpenAsync(sample.Address);
        var speakers = tab.Page.Locator(".answer .name");

        // The page presses the button at the first word. A click from outside can take as long as the whole answer.
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Kill" }).EvaluateAsync("""
            button => new MutationObserver((_, observer) => {
              if (button.textContent.includes(', which is speaking')) { observer.disconnect(); button.click(); }
            }).observe(button, { childList: true })
            """);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Ask" }).ClickAsync();

        // The sources stand below a complete answer.
        await Expect(tab.Page.Locator(".sources")).ToBeVisibleAsync();
        Assert.Empty(await tab.Page.Locator(".error").AllTextContentsAsync());
        await Expect(speakers).ToHaveCountAsync(2);
        Assert.Equal(2, (await speakers.AllTextContentsAsync()).Distinct().Count());
    }
}
