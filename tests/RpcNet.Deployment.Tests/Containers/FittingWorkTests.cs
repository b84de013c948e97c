using RpcNet.SmallContainer;
using static RpcNet.Deployment.Tests.Containers.Container;

namespace RpcNet.Deployment.Tests.Containers;

/// <summary>The memory budget fails no work that fits into the container.</summary>
public sealed class FittingWorkTests
{
    private static readonly string[] Kinds = ["put", "job", "put-items", "put-unread", "put-stream", "get", "get-items", "get-late", "get-stream"];

    private static readonly Dictionary<string, Workload> Programs = new()
    {
        ["handlers stall once"] = new(512, new Load("put", 8000, 14_000) { PerSecond = 250, RoundTripMilliseconds = 40, DeadlineSeconds = 30 })
        {
            Engine = "Ngtcp2",
            StallAt = 2,
            StallSeconds = 22,
        },
        ["many quiet clients"] = new(512, new Load("put", 16_000, 12_000) { Clients = 1000 }, new Load("put", 20, 100_000) { StartAt = 15 }),
        ["slow line"] = new(256, new Load("get", 40, 2 * MiB) { Megabits = 10 }) { Engine = "Ngtcp2" },
        ["jobs wait at their client"] = new(256, new Load("job", 100, MiB) { WaitSeconds = 0.05, IsInContainer = true }),
        ["another method fills the budget"] = new(
            512,
            new Load("job", 60, MiB) { WaitSeconds = 0.2 },
            new Load("put", 400, 2 * MiB) { Clients = 4, WaitSeconds = 3, StartAt = 1 }),
        ["tiny calls after a large answer"] = new(
            512, new Load("get", 1, 3 * MiB), new Load("get", 300, 10) { WaitSeconds = 3, DeadlineSeconds = 5, StartAt = 1 }),
        ["burst of quiet streams"] = new(256, new Load("get-late", 3000, 10) { Clients = 10, WaitSeconds = 3 }),
        ["burst of requests"] = new(512, new Load("put", 3000, 50 << 10) { WaitSeconds = 0.5, IsInContainer = true }),
        ["burst of large requests"] = new(512, new Load("put", 120, 2 * MiB) { WaitSeconds = 1, IsInContainer = true }),
        ["burst of answers"] = new(512, new Load("get", 100, 2 * MiB) { Megabits = 100, IsInContainer = true }) { Engine = "Ngtcp2" },
        ["burst of answers in a small container"] = new(256, new Load("get", 900, 100_000) { RoundTripMilliseconds = 40 })
        {
            Engine = "Ngtcp2",
            StallSeconds = 2,
        },
        ["filter reads the request"] = new(512, new Load("put", 900, 100_000) { WaitSeconds = 2, HasFilter = true, IsInContainer = true }),
        ["web uploads"] = new(512, new Load("web-put-stream", 150, 2 * MiB) { WaitSeconds = 2 }),
        ["web uploads in a small container"] = new(256, new Load("web-put-stream", 300, 2 * MiB) { WaitSeconds = 2 }),
    };

    public static TheoryData<string> Names { get; } = new(Programs.Keys);

    public static MatrixTheoryData<int, bool> Seeds { get; } = new(TestRun.Seeds(fast: 1, slow: 24), [false, true]);

    [Fact]
    [Tier(Tier.CI)]
    public Task Client_WithABurstOfLargeRequests_FailsNoCall() => Program_ThatFits_FailsNoCall("burst of large requests");

    [Fact]
    [Tier(Tier.CI)]
    public async Task Server_WithServerGCAndACache_KeepsItsBudget_AndFailsNoCall()
    {
        var result = await RunAsync(new Workload(512, new Load("put", 40, MiB)) { CacheMiB = 200, HasServerGC = true, StallSeconds = 1 });

        AssertOutcomes(result, "ok");
        Assert.Equal(252, result.Server!.LimitMiB);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(512, false)]
    [InlineData(512, true)]
    [InlineData(1024, false)]
    public async Task Server_WithACacheOfHalfItsContainer_QueuesABurstInsteadOfFailingIt(int container, bool hasServerGC)
    {
        var load = new Load("echo", Calls: container * 3 / 5, MiB) { WaitSeconds = 0.2 };

        AssertOutcomes(await RunAsync(new Workload(container, load) { CacheMiB = container / 2, HasServerGC = hasServerGC }), "ok");
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Names))]
    public async Task Program_ThatFits_FailsNoCall(string name) => AssertOutcomes(await RunAsync(Programs[name]), "ok");

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Seeds))]
    public async Task Workload_ThatFitsWithoutTheBudget_FailsNoCallWithIt(int seed, bool hasServerGC)
    {
        var workload = Draw(new Random(seed)) with { HasServerGC = hasServerGC };

        var without = await RunAsync(workload with { HasBudget = false });
        var with = await RunAsync(workload);

        AssertAlive(with);
        var fits = without.Server?.PeakMiB < workload.ContainerMiB * 0.7 && without.Loads.All(static load => load.Outcomes.Keys.SequenceEqual(["ok"]));
        if (fits)
        {
            AssertOutcomes(with, "ok");
        }
    }

    private static Workload Draw(Random random)
    {
        var container = Pick(256, 512, 1024);
        var engine = Pick("Ngtcp2", "Ngtcp2", "Tcp", "SystemNetQuic");
        var bytes = Pick(1000, 14_000, 100_000, 500_000, 2 * MiB);
        var total = container * Pick(0.1, 0.25, 0.4, 1.0) * MiB;
        var calls = (int)Math.Min(total / bytes, 900);
        var load = new Load(Pick(Kinds), calls, bytes)
        {
            Clients = Pick(1, 4, 20),
            PerSecond = Pick(0, calls / 2, calls / 4),
            RoundTripMilliseconds = engine == "Tcp" ? 0 : Pick(0, 10, 40),
            DeadlineSeconds = 60,
        };
        return new Workload(container, load) { Engine = engine, CacheMiB = (int)(container * Pick(0, 0, 0.2, 0.45)), StallSeconds = Pick(6, 9) };

        T Pick<T>(params T[] values) => values[random.Next(values.Length)];
    }
}
