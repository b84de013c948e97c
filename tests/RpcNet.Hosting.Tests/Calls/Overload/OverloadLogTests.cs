using System.Globalization;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>A pool of 2 connections answers 20 calls a second, and gets 60.</summary>
[Tier(Tier.CI)]
public sealed class OverloadLogTests
{
    [Fact]
    public async Task Log_OfAnOverloadThatEnds_ExplainsEachChange()
    {
        List<Request> requests = [.. new Request(0, 0.1).Repeat(rate: 60, until: 15), .. new Request(15, 0.1).Repeat(rate: 5, until: 35)];

        var run = await new Workload(requests, Dependencies.Pool(2)).RunAsync();

        (int, LogLevel)[] levels =
        [
            (OverloadEvents.Refused, LogLevel.Warning),
            (OverloadEvents.Trial, LogLevel.Information),
            (OverloadEvents.StateChanged, LogLevel.Information),
            (OverloadEvents.LimitChanged, LogLevel.Debug),
        ];
        Assert.Equal(levels, run.Events.Select(static e => (e.Id, e.Level)).Distinct().Order());
        Assert.All(run.Events, static e => Assert.Contains("Write", e.Fields["Method"], StringComparison.Ordinal));

        var trial = Assert.Single(run.Events, static e => e.Id == OverloadEvents.Trial);
        Assert.InRange(Number(trial, "Arrivals"), 54, 66);
        Assert.InRange(Number(trial, "PatienceMs"), 1900, 2100);

        var changes = Array.FindAll(run.Events, static e => e.Id == OverloadEvents.StateChanged);
        var states = changes.Select(static e => e.Fields["To"]).Prepend("Holding").ToList();
        Assert.Equal(["Holding", "Probing", "Shedding"], states[..3]);
        Assert.Equal("Off", states[^1]);
        Assert.Equal(states[..^1], changes.Select(static e => e.Fields["From"]));
        Assert.Distinct(changes[..3].Select(static e => e.Fields["Reason"]));
        Assert.All(run.Events.Where(static e => e.Id == OverloadEvents.Refused), e => Assert.InRange(e.At, changes[1].At, changes[2].At));
    }

    [Fact]
    public async Task Log_OfAnOverloadThatIsLeftAlone_NamesALimitOnce()
    {
        var requests = new Request(0, 0.1).Scatter(rate: 120, until: 15, new Random(1), cacheHits: 0.5);

        var run = await new Workload(requests, Dependencies.Pool(2)).RunAsync();

        var advice = Assert.Single(run.Events, static e => e.Id == OverloadEvents.Advice);
        Assert.Equal(LogLevel.Warning, advice.Level);
        var limit = int.Parse(advice.Text.Split("[RpcConcurrencyLimit(")[1].TrimEnd(')', ']'), CultureInfo.CurrentCulture);

        // A useful limit fills the pool, and lets the last call in the pool's queue end in time.
        Assert.InRange(limit, 2, 39);
        Assert.DoesNotContain(run.Results, static r => r.IsRefused);
    }

    private static double Number(OverloadEvents.Entry entry, string field) => double.Parse(entry.Fields[field], CultureInfo.CurrentCulture);
}
