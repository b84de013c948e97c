using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>Hosts and links that fail.</summary>
[Tier(Tier.CI)]
public sealed class FaultTests
{
    [Fact]
    public async Task Machine_LosesItsPower_OnlyCallsInFlightThereFail()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(4);
        await bed.WaitForCallsAsync(20);
        await bed.DestroyAsync(bed.Pods[2]);
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);
        await bed.AssertNoFailuresAsync(except: static (_, f) => IsInterrupted(f));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Partition_WithHostsThatChangeSides_NeverGivesBothSidesTheQuorumAndHeals()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(5);

        // 15 s: a partition is judged against a view that was stable for ten.
        await bed.WaitForCallsAsync(300);

        var (near, far) = (bed.Pods.Take(3).ToList(), bed.Pods.Skip(3).ToList());
        await bed.Network.CutAsync(near, far);
        await TestBed.WaitForViewAsync(near);
        await TestBed.WaitForViewAsync(far, hasQuorum: false);

        far.Insert(0, near[2]);
        near.RemoveAt(2);
        await bed.Network.CutAsync(near, far);
        await TestBed.WaitForViewAsync(near, hasQuorum: null);
        await TestBed.WaitForViewAsync(far, hasQuorum: null);
        var views = await Task.WhenAll(bed.Pods.Select(static p => p.GetViewAsync()));
        Assert.False(views[..2].Any(static v => v.HasQuorum) && views[2..].Any(static v => v.HasQuorum), "Both sides have the quorum.");

        await bed.Network.HealAsync();
        await TestBed.WaitForViewAsync(bed.Pods);
        var healed = DateTimeOffset.UtcNow;
        await bed.WaitForCallsAsync(100);
        await bed.AssertNoFailuresAsync(except: (_, f) => f.At < healed);
    }

    /// <summary>What two of the five send reaches nobody of the other three, who are still heard by them.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Partition_InOneDirection_SeparatesTheSidesAndHeals()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(5);
        await bed.WaitForCallsAsync(300);
        var (near, far) = (bed.Pods.Take(2).ToList(), bed.Pods.Skip(2).ToList());
        await bed.Network.CutAsync(near, far, isOneWay: true);
        await TestBed.WaitForViewAsync(far);
        await TestBed.WaitForViewAsync(near, hasQuorum: false);

        await bed.Network.HealAsync();
        await TestBed.WaitForViewAsync(bed.Pods);
        var healed = DateTimeOffset.UtcNow;
        await bed.WaitForCallsAsync(100);
        await bed.AssertNoFailuresAsync(except: (_, f) => f.At < healed);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("Auto")]
    [InlineData("Tcp")]
    public async Task Host_WhosePacketsAreAllLost_IsRemovedAndComesBack(string engine)
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(4, settings: new Dictionary<string, string> { ["RpcNet__Transport__Engine"] = engine });
        await bed.WaitForCallsAsync(200);
        var mute = bed.Pods[1];
        var others = bed.Pods.Where(p => p != mute).ToList();
        await bed.Network.LoseFromAsync([mute], percent: 100);
        await TestBed.WaitForViewAsync(others);
        await bed.Network.HealAsync();
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.AssertNoFailuresAsync(except: (pod, f) => pod == mute || IsInterrupted(f));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task NameServer_DownForAMinute_HarmsNoCallAndANewPodJoinsWhenItIsBack()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(3);
        var old = bed.Pods.ToList();
        await bed.Network.CutNameServerAsync();
        var late = await bed.StartAsync("orders-3");

        // 20 calls a second.
        await TestBed.WaitForCallsAsync(old, 1200);
        await TestBed.WaitForViewAsync(old);
        await bed.AssertNoFailuresAsync();

        await bed.Network.HealAsync();
        await TestBed.WaitReadyAsync(late);
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(20);
        await bed.AssertNoFailuresAsync();
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Host_PausedAndContinued_IsBackAndAccusesNobody()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(4);
        var paused = bed.Pods[1];
        var others = bed.Pods.Where(p => p != paused).ToList();
        paused.Signal(ProcessSignal.Stop);
        await TestBed.WaitForViewAsync(others);
        paused.Signal(ProcessSignal.Continue);
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);

        // Its own calls met their deadlines while it stood still. So may those that waited for it because they can't move.
        await bed.AssertNoFailuresAsync(except: (pod, f) => pod == paused || f is { Method: "Place" or "List", Status: "DeadlineExceeded" });
    }

    /// <summary>Whether the method may not be sent again, and its worker went away. For a lost machine, it waits until its deadline.</summary>
    private static bool IsInterrupted(Failure failure) => failure is { Method: "Place" or "List", Status: "Unavailable" or "DeadlineExceeded" };
}
