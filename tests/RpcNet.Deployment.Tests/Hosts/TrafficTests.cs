using System.Diagnostics;
using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>The figures of design/internals/membership.md: all packets of idle members, of which none is a worker to the others.</summary>
[Tier(Tier.CI)]
public sealed class TrafficTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(40);

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(2, 2_000)]
    [InlineData(5, 2_000)]
    [InlineData(9, 2_000)]
    public async Task Traffic_OfIdleMembers_IsBelow(int members, double bytesPerSecond)
    {
        await using var bed = await TestBed.CreateAsync();
        for (var i = 0; i < members; i++)
        {
            await TestBed.WaitReadyAsync(await bed.StartAsync($"orders-{i}", settings: new Dictionary<string, string>
            {
                ["Load__PerSecond"] = "0",
            }));
        }

        await TestBed.WaitForViewAsync(bed.Pods);

        // The comparisons after the join are over by then.
        await Task.Delay(Interval);
        var (before, clock) = (await bed.Network.CountBytesAsync(), Stopwatch.StartNew());
        await Task.Delay(Interval);
        var each = (await bed.Network.CountBytesAsync() - before) / clock.Elapsed.TotalSeconds / members;
        TestContext.Current.TestOutputHelper!.WriteLine($"{members} members: each sends {each:f0} B/s");
        Assert.InRange(each, 1, bytesPerSecond);
    }
}
