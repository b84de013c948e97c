using Microsoft.AspNetCore.Builder;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>The page with 500 members that all have news.</summary>
public sealed class LargeClusterTests(Browser browser, ITestOutputHelper output)
{
    private const int Members = 500;
    private const int Updates = 20;

    private readonly FakeAdmin _admin = new();

    [Fact(Timeout = 120_000)]
    [Tier(Tier.Nightly)]
    public async Task Page_With500Members_KeepsUpAndPatchesOnlyWhatHasChanged()
    {
        await using var host = await WebHost.StartAsync(static _ => { }, app => Dashboard.Map(app, "/rpcnet", () => _admin).AllowAnonymous());
        await using var tab = await browser.OpenAsync($"{host.Address}rpcnet/");
        var members = Enumerable.Range(0, Members).Select(static i => FakeAdmin.Member($"worker-{i}", $"eu-{i % 3}")).ToList();
        _admin.Send(FakeAdmin.Update(members));
        await Expect(tab.Page.Locator("tr[data-member]")).ToHaveCountAsync(Members);

        // One member changes: nothing else is written.
        await tab.Page.EvaluateAsync("""
            () => {
              window.patched = new Set();
              new MutationObserver(changes => changes.forEach(c => window.patched.add((c.target.closest ?? (s => c.target.parentElement.closest(s))).call(c.target, "tr[data-member]")?.dataset.member)))
                .observe(document.getElementById("table"), { subtree: true, childList: true, characterData: true, attributeFilter: ["data-state"] });
            }
            """);
        _admin.Send(FakeAdmin.Update(members[7] with { State = MemberState.Suspect }));
        await Expect(tab.Row("worker-7")).ToHaveAttributeAsync("data-state", "suspect");
        var patched = await tab.Page.EvaluateAsync<string?[]>("[...window.patched]");
        Assert.Equal(["worker-7"], patched.OfType<string>().Distinct());

        // All change, many times, and the page shows each of them. How smooth that was is in the output: other tests use the same processors.
        await tab.Page.EvaluateAsync("""
            () => {
              window.frames = [];
              let last = performance.now();
              const measure = now => { window.frames.push(now - last); last = now; requestAnimationFrame(measure); };
              requestAnimationFrame(measure);
            }
            """);
        for (var i = 1; i <= Updates; i++)
        {
            _admin.Send(FakeAdmin.Update(members.Select(m => m with { InFlight = i })) with { Traffic = CallAll(members, i) });
            await Expect(tab.Page.Locator("#summary")).ToContainTextAsync($"{i * Members} calls/s");
        }

        var frames = await tab.Page.EvaluateAsync<double[]>("window.frames");
        Array.Sort(frames);
        output.WriteLine($"{frames.Length} frames, median {frames[frames.Length / 2]:0} ms, longest {frames[^1]:0} ms");
        tab.AssertNoErrors();
    }

    private static Traffic CallAll(List<MemberInfo> members, int rate) => new()
    {
        Methods = members.ConvertAll(m => new MethodTraffic
        {
            IsWindow = true,
            Member = m.Id,
            Method = "shop.v1.Orders/Place",
            Interval = TimeSpan.FromSeconds(1),
            Calls = new() { [RpcStatusCode.Ok] = rate },
            Durations = new() { [40 + (rate % 10)] = rate },
        }),
    };
}
