using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>Replicas that come and go as Kubernetes makes them.</summary>
[Tier(Tier.CI)]
public sealed class ReplicaTests
{
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Start_OfAllPodsAtOnce_FormsOneCluster()
    {
        await using var bed = await TestBed.CreateAsync();
        await Task.WhenAll(Enumerable.Range(0, 5).Select(i => bed.StartAsync($"orders-{i}")));
        foreach (var pod in bed.Pods)
        {
            await TestBed.WaitReadyAsync(pod);
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);
        await bed.AssertNoFailuresAsync();
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Scale_From3To12AndBack_NoCallerSeesAnError()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(3);
        await bed.StartInOrderAsync(9, from: 3);
        await bed.WaitForCallsAsync(50);
        foreach (var pod in bed.Pods.Skip(3).Reverse().ToList())
        {
            await bed.DeleteAsync(pod);
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);
        await bed.AssertNoFailuresAsync();
    }

    /// <summary>"kubectl rollout restart": the last pod first; each keeps its name and gets a new address.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task StatefulSet_RestartedPodByPod_NoCallerSeesAnError()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(3);
        foreach (var pod in bed.Pods.Reverse().ToList())
        {
            await bed.DeleteAsync(pod);
            await TestBed.WaitReadyAsync(await bed.StartAsync(pod.Name));
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(20);
        await bed.AssertNoFailuresAsync();
    }

    /// <summary>One new pod becomes ready, then one old pod ends, until all are new: maxSurge 1, maxUnavailable 0.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Deployment_ReplacesAllPodsByNewOnes_NoCallerSeesAnError()
    {
        await using var bed = await TestBed.CreateAsync();
        foreach (var name in new[] { "orders-6fd-a", "orders-6fd-b", "orders-6fd-c" })
        {
            await TestBed.WaitReadyAsync(await bed.StartAsync(name));
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        foreach (var name in new[] { "orders-9c2-d", "orders-9c2-e", "orders-9c2-f" })
        {
            var old = bed.Pods[0];
            await TestBed.WaitReadyAsync(await bed.StartAsync(name));
            await bed.DeleteAsync(old);
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);
        await bed.AssertNoFailuresAsync();
    }

    /// <summary>
    /// Three of five machines are lost at once, as when a zone fails, and pods with other names take their place. Whether the lost ones are
    /// dead or cut off, nobody can tell but the operator.
    /// </summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task MostPods_LostAndReplaced_TheOperatorRemovesThemAndTheClusterHasItsQuorumAgain()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(5);

        // 15 s: pods count for the quorum ten seconds after they have joined.
        await bed.WaitForCallsAsync(300);
        var lost = bed.Pods.Skip(2).ToList();
        foreach (var pod in lost)
        {
            await bed.DestroyAsync(pod);
        }

        await TestBed.WaitForViewAsync(bed.Pods, hasQuorum: false);
        foreach (var name in new[] { "orders-new-0", "orders-new-1", "orders-new-2" })
        {
            await TestBed.WaitReadyAsync(await bed.StartAsync(name));
        }

        await TestBed.WaitForViewAsync(bed.Pods, hasQuorum: false);
        foreach (var pod in lost)
        {
            await bed.Pods[0].RemoveFailedAsync(pod.Name);
        }

        await TestBed.WaitForViewAsync(bed.Pods);
    }

    /// <summary>The pod that waits is the only one that can find the others: they know no seed but themselves.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Seed_WhoseAddressChanges_IsLookedUpAgainAndFound()
    {
        await using var bed = await TestBed.CreateAsync();
        await TestBed.WaitReadyAsync(await bed.StartAsync("orders-0"));
        await bed.StartAsync("orders-1", settings: Alone("orders-1"));
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.DestroyAsync(bed.Pods[1]);
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.StartAsync("orders-2", settings: Alone("orders-2"));
        await TestBed.WaitForViewAsync(bed.Pods);

        static Dictionary<string, string> Alone(string name) => new() { ["RpcNet__Cluster__Seeds__0"] = $"{name}.orders:61000" };
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Address_ReusedByAnotherClusterOfTheSameAuthority_TheClustersStayApart()
    {
        await using var bed = await TestBed.CreateAsync();
        await bed.StartInOrderAsync(3);
        var lost = bed.Pods[2];
        await bed.DestroyAsync(lost);
        var orders = bed.Pods.ToList();
        await TestBed.WaitForViewAsync(orders);

        // The others go on trying the address of the pod that was lost, every five seconds.
        var billing = await bed.StartAsync("billing-0", lost.Host.Address.GetAddressBytes()[^1], service: "billing");
        await TestBed.WaitReadyAsync(billing);
        await bed.WaitForCallsAsync(400);
        await TestBed.WaitForViewAsync(orders);
        await TestBed.WaitForViewAsync([billing]);
        Assert.Equal(["billing-0"], (await billing.GetCallsAsync()).AnsweredBy.Keys);
        Assert.All(await Task.WhenAll(orders.Select(static p => p.GetCallsAsync())), static calls => Assert.DoesNotContain("billing-0", calls.AnsweredBy.Keys));
    }
}
