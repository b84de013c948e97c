using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>The same calls run with overload control and without.</summary>
[Tier(Tier.CI)]
public sealed class OverloadHarmTests
{
    [Theory]
    [InlineData(15, false)]
    [TierData(Tier.Nightly, 180, false)]
    [TierData(Tier.Nightly, 180, true)]
    public Task Control_WhenADependencyHangs_DoesNoHarm(int secondsAfter, bool cancels)
    {
        var requests = new Request(0, 0.85, Cancels: cancels).Repeat(rate: 20, until: 19.5 + secondsAfter);

        return new Workload(requests, Dependencies.Hang(10, 19.5)).AssertNoHarmAsync(disturbedUntil: 19.5);
    }

    [Theory]
    [InlineData(15, false)]
    [TierData(Tier.Nightly, 300, false)]
    [TierData(Tier.Nightly, 300, true)]
    public Task Control_WhenADependencySlowsDown_DoesNoHarm(int secondsAfter, bool cancels)
    {
        var requests = new Request(0, 0.85, Cancels: cancels).Repeat(rate: 20, until: 20 + secondsAfter);

        return new Workload(requests, Dependencies.Ramp(10, 20, factor: 3)).AssertNoHarmAsync(disturbedUntil: 20);
    }

    [Fact]
    public async Task LongStreams_BesideAnOverloadedMethod_StartAtOnce()
    {
        var stream = new Request(0, 0, JobKind.Download, Cancels: true) { IsCacheHit = true, StreamLength = 120, Timeout = 600 };
        List<Request> requests =
        [
            .. stream.Repeat(rate: 0.5, until: 200),
            .. new Request(130, 0.1).Repeat(rate: 120, until: 136),
            stream with { At = 61, Timeout = 73 },
        ];

        var run = await new Workload(requests, Dependencies.Pool(4)).AssertNoHarmAsync(disturbedUntil: 136);

        var longestWait = run.Results.Where(static r => r.Request is { Kind: JobKind.Download, At: > 0 }).Max(static r => r.Wait);
        Workload.Report($"Streams waited up to {longestWait:F3} s");
        Assert.InRange(longestWait, 0, 0.01);
        Assert.Contains(run.Events, static e => e.Id == OverloadEvents.Trial);
    }

    [Theory]
    [InlineData(JobKind.Download)]
    [TierData(Tier.Nightly, JobKind.Converse)]
    public async Task Streams_CancelledAfterTheirFirstItem_GetNoLimit(JobKind kind)
    {
        var stream = new Request(0, 0.1, kind, Cancels: true);
        var endless = stream with { At = 5, StreamLength = 600 };
        List<Request> requests = [.. stream.Repeat(rate: 10, until: 5), .. endless.Repeat(rate: 30, until: 15)];

        var run = await new Workload(requests, Dependencies.Healthy).RunAsync();

        var harmed = run.Results.Skip(1).Count(static r => r.IsRefused || r.Wait > 0.01);
        Assert.True(harmed == 0, $"{harmed} streams were refused or delayed, by up to {run.Results.Max(static r => r.Wait):F2} s.");
        Assert.Empty(run.Events);
    }

    [Theory]
    [TierData(Tier.Nightly, 2, 0.1, 0.7)]
    [TierData(Tier.Nightly, 4, 0.1, 0.9)]
    [TierData(Tier.Nightly, 1, 0.2, 0.7)]
    [TierData(Tier.Nightly, 20, 0.6, 0.7)]
    public Task Control_AfterAnOverload_RefusesAndDelaysNothing(int pool, double work, double usualLoad)
    {
        var random = new Random(1);
        List<Request> requests =
        [
            .. new Request(0, work).Scatter(usualLoad * pool / work, until: 35, random),
            .. new Request(5, work).Scatter((3 - usualLoad) * pool / work, until: 15, random),
        ];

        return new Workload(requests, Dependencies.Pool(pool)).AssertNoHarmAsync(disturbedUntil: 15);
    }
}
