using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>Networks that forward TCP but not UDP.</summary>
[Tier(Tier.CI)]
public sealed class TcpTests
{
    private static readonly Dictionary<string, string> Quiet = new() { ["Load__PerSecond"] = "0" };

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Cluster_WhereUdpIsNotForwarded_AnswersEveryCall()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.Network.CutUdpAsync();
        await bed.StartInOrderAsync(3);
        await bed.WaitForCallsAsync(100);
        await bed.AssertNoFailuresAsync();
    }

    /// <summary>Calls wait until the old connection is silent (2.5 s), and then until TCP has connected. Those that can't move expire.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Cluster_ThatLosesUdpUnderLoad_GoesOnByTcp()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(3);
        await bed.WaitForCallsAsync(100);
        await bed.Network.CutUdpAsync();
        await bed.WaitForCallsAsync(400);
        await TestBed.WaitForViewAsync(bed.Pods);

        await bed.AssertNoFailuresAsync(except: static (_, f) => f is { Method: "Place" or "List", Status: "DeadlineExceeded" });
        AssertNobodyFailed(bed);
        var longest = 0.0;
        foreach (var pod in bed.Pods)
        {
            longest = Math.Max(longest, (await pod.GetCallsAsync()).LongestMilliseconds);
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"longest call: {longest:0} ms");
        Assert.InRange(longest, 0, 3500);
    }

    /// <summary>Two of the five reach the other three only by TCP.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Cluster_WhereSomeReachEachOtherOnlyByTcp_HasOneViewAndUsesQuicLater()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(5);
        await bed.Network.CutUdpAsync(bed.Pods.Take(2), bed.Pods.Skip(2));
        await bed.WaitForCallsAsync(400);
        await TestBed.WaitForViewAsync(bed.Pods);
        AssertNobodyFailed(bed);

        await bed.Network.HealAsync();
        await Eventually.NothingMissing(
            () => Task.FromResult(bed.Pods.FirstOrDefault(static p => !p.Log.Contains("by QUIC again", StringComparison.Ordinal)) is { } pod ? $"{pod.Name} stays with TCP." : null),
            TimeSpan.FromMinutes(3));
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.AssertNoFailuresAsync(except: static (_, f) => f is { Method: "Place" or "List", Status: "DeadlineExceeded" });
        AssertNobodyFailed(bed);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task FirstCall_WhereUdpIsNotForwarded_TakesLittleLongerThanElsewhere()
    {
        await using var bed = await TestBed.CreateAsync(certificates: CertificateStyle.RootWithAddresses);
        await bed.StartInOrderAsync(3, settings: Quiet);
        var (client, quic, tcp) = (bed.Pods[0], bed.Pods[1], bed.Pods[2]);
        await bed.Network.CutUdpAsync([client], [tcp]);

        var byQuic = new List<FirstCalls>();
        var byTcp = new List<FirstCalls>();
        for (var i = 0; i < 11; i++)
        {
            byQuic.Add(await client.CallFirstAsync(quic));
            byTcp.Add(await client.CallFirstAsync(tcp));
        }

        var first = Median(byTcp, static c => c.Milliseconds) - Median(byQuic, static c => c.Milliseconds);
        var next = Median(byTcp, static c => c.NextMilliseconds) - Median(byQuic, static c => c.NextMilliseconds);
        TestContext.Current.TestOutputHelper?.WriteLine($"more than by QUIC: {first:0} ms for the first call, {next:0} ms for the next");

        // 250 ms, the head start of QUIC, are certain. Less would mean that UDP got through.
        Assert.InRange(first, 240, 300);
        Assert.InRange(next, -200, 200);
    }

    private static double Median(IEnumerable<FirstCalls> calls, Func<FirstCalls, double> value) => calls.Select(value).Order().ElementAt(5);

    private static void AssertNobodyFailed(TestBed bed) =>
        Assert.All(bed.Pods, static p => Assert.DoesNotMatch(@"Node \S+ failed", p.Log));
}
