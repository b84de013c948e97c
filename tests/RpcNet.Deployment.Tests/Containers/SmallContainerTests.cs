using RpcNet.SmallContainer;
using static RpcNet.Deployment.Tests.Containers.Container;

namespace RpcNet.Deployment.Tests.Containers;

/// <summary>A server with default settings in 256 MiB, and ten slow clients that bring more than fits.</summary>
public sealed class SmallContainerTests
{
    /// <summary>What a full container still needs for the code that's running, and for the kernel's tables.</summary>
    private const int CodeAndKernelMiB = 24;

    public static IEnumerable<TheoryDataRow<string, string, int>> Cases =>
        from engine in new[] { "Ngtcp2", "Tcp", "SystemNetQuic" }
        from kind in new[] { "put", "put-items", "put-unread", "put-stream", "get-items", "get-large", "get-stream" }
        from calls in new[] { 300, 3000 }
        select new TheoryDataRow<string, string, int>(engine, kind, calls);

    [Fact]
    [Tier(Tier.CI)]
    public async Task Server_WithACacheAndMoreRequestsThanFit_AnswersThemAll()
    {
        var load = new Load("put", Calls: 150, 2 * MiB) { Clients = 10 };

        AssertOutcomes(await RunAsync(new Workload(256, load) { CacheMiB = 100, StallSeconds = 2 }), "ok");
    }

    [Fact]
    [Tier(Tier.CI)]
    public Task Server_WithDownloadsThatAreReadLate_Survives() => SurviveAsync("Auto", "get-large", calls: 300, seconds: 2);

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Cases))]
    public Task Server_WithSlowPeers_Survives(string engine, string kind, int calls) => SurviveAsync(engine, kind, calls, seconds: 8);

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(256, 100)]
    [InlineData(512, 260)]
    [InlineData(1024, 600)]
    public async Task Server_WithALargeCacheAndABurstOfDownloads_Survives(int container, int cache)
    {
        var load = new Load("get-items", Calls: 1500, MiB / 2) { Clients = 10 };

        AssertAlive(await RunAsync(new Workload(container, load) { CacheMiB = cache, StallSeconds = 3 }));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("web-put", 300)]
    [InlineData("web-put-stream", 1000)]
    [InlineData("web-get-stream", 1000)]
    public async Task WebServer_WithSlowPeers_Survives(string kind, int calls)
    {
        var result = await RunAsync(new Workload(256, new Load(kind, calls, 2 * MiB) { WaitSeconds = 2 }));

        AssertOutcomes(result, "ok", "ServiceUnavailable", "TooManyRequests", "Reset");
    }

    private static async Task SurviveAsync(string engine, string kind, int calls, int seconds)
    {
        var load = new Load(kind, calls, 2 * MiB) { Clients = 10, DeadlineSeconds = 240 };

        var result = await RunAsync(new Workload(256, load) { Engine = engine, StallSeconds = seconds });

        AssertOutcomes(result, "ok", "refused", "ended");

        // msquic's windows grow uncounted until memory is short: docs/decide/limits.md.
        if (engine != "SystemNetQuic" || calls <= 300)
        {
            Assert.InRange(result.Server!.PeakMiB - result.Server.FileMiB, 0, 256 - CodeAndKernelMiB);
        }
    }
}
