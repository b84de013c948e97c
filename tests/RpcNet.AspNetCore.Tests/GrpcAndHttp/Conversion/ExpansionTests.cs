using System.Text;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

/// <summary>The tests count what the whole process allocates, so no others run beside them.</summary>
[Collection(nameof(ExpansionTests))]
[CollectionDefinition(nameof(ExpansionTests), DisableParallelization = true)]
[Tier(Tier.CI)]
public sealed class ExpansionTests(ShelfFixture shelf, ITestOutputHelper output) : IClassFixture<ShelfFixture>
{
    private const int MaxMessageBytes = 4 << 20;

    /// <summary>Garbage counts too, so the heap needs less.</summary>
    private const long MaxAllocatedBytes = 256 << 20;

    private static readonly string[] Shapes =
    [
        """ "required":[#{}#] """,
        """ "optional":[#{}#] """,
        """ "hidden":[#{}#] """,
        """ "initialized":[#{}#] """,
        """ "titled":[#{}#] """,
        """ "grid":[[#{}#]] """,
        """ "nested":[#[{},{}]#] """,
        """ "byKey":{#"$":{}#} """,
        """ "maps":[#{}#] """,
        """ "structs":[#null#] """,
        """ "library":{"parts":[#{}#]} """,
        """ "extensible":[#{}#] """,
        """ "forgiven":[#{}#] """,
        """ "values":[[#{}#]] """,
    ];

    /// <summary>One process gets all requests, so what one of them leaves behind counts.</summary>
    [Theory(Timeout = 300_000)]
    [InlineData(false)]
    [TierData(Tier.Nightly, true)]
    public Task Requests_ThatExpand_AreRefusedEarly_AndLeaveNothingBehind(bool isForwarded) => CappedProcess.RunAsync(256, async () =>
    {
        foreach (var shape in Shapes)
        {
            output.WriteLine(shape);
            await AssertRefusedAsync(Fill(shape, MaxMessageBytes), isForwarded);
        }

        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true), 0, 80 << 20);
    });

    [Theory(Timeout = 300_000)]
    [TierData(Tier.Nightly, false)]
    [InlineData(true)]
    public Task ShortRequests_ThatExpandAtTheSameTime_LeaveRoomForUsers(bool isForwarded) => CappedProcess.RunAsync(256, async () =>
    {
        // As on a machine with many cores.
        ThreadPool.SetMinThreads(16, 16);
        var exhaustions = 0;
        AppDomain.CurrentDomain.FirstChanceException +=
            (_, e) => Interlocked.Add(ref exhaustions, e.Exception is OutOfMemoryException ? 1 : 0);
        var site = SiteOf(isForwarded);
        var heavy = Fill(""" "pages":[#{}#] """, 30_000);
        var ordinary = Fill(""" "points":[#{"x":$}#] """, 100_000);

        var strangers = Task.WhenAll(Enumerable.Range(0, 16).Select(_ => ShelfFixture.PostAsync(site, "Count", heavy)));
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(200, (await ShelfFixture.PostAsync(site, "Count", ordinary)).Status);
        }

        Assert.All(await strangers, static answer => Assert.True(answer.Status is 413 or 503, answer.Body));
        Assert.Equal(0, exhaustions);
    });

    [Fact(Timeout = 300_000)]
    public Task ForwardedRequest_ExpandsToAnEighthOfTheMemory() => CappedProcess.RunAsync(256, async () =>
    {
        var json = Fill(""" "pages":[#{}#] """, 15_000);

        Assert.Contains($"{32 << 20} bytes of objects", (await ShelfFixture.PostAsync(shelf.Deployment.Front, "Count", json)).Body);
        Assert.Equal(200, (await ShelfFixture.PostAsync(shelf.Deployment.Worker, "Count", json)).Status);
    });

    [Fact]
    public async Task Request_ThatNeedsATurn_ArrivesWhole_ThoughItsConverterCatchesExceptions()
    {
        var items = string.Join(',', Enumerable.Repeat("{}", 600));

        Assert.Equal((200, "600"), await shelf.PostAsync("Count", $$"""{"many":{"forgiven":[{{items}}]} }"""));
    }

    [Fact]
    public async Task Request_ThatFindsNoMemory_IsToldToTryAgain()
    {
        var (status, body) = await shelf.PostAsync("Count", $$"""{"many":{"reserved":{{int.MaxValue}} } }""");

        Assert.Equal(503, status);
        Assert.Contains("Try again later", body);
    }

    /// <summary>The objects share the text, but a forwarded message would have it in each.</summary>
    [Fact]
    public async Task Request_WithLongDefaults_IsRefusedOnlyIfItIsForwarded()
    {
        var json = Fill(""" "defaulted":[#{}#] """, 200_000);

        await AssertRefusedAsync(json, isForwarded: true);
        Assert.Equal(200, (await ShelfFixture.PostAsync(shelf.Deployment.Worker, "Count", json)).Status);
    }

    [Theory]
    [InlineData(""" "numbers":[#0#] """, MaxMessageBytes, false)]
    [InlineData(""" "required":[#{"first":"a"}#] """, 1 << 20, false)]
    [InlineData(""" "points":[#{"x":$}#] """, 2 << 20, true)]
    [InlineData(""" "values":[#"item $"#] """, 3 << 20, false)]
    public async Task Request_ThatGrowsModerately_IsAccepted(string shape, int bytes, bool isForwarded) =>
        Assert.Equal(200, (await ShelfFixture.PostAsync(SiteOf(isForwarded), "Count", Fill(shape, bytes))).Status);

    /// <summary>Repeats the part between two "#", with a number for "$".</summary>
    private static string Fill(string shape, int bytes)
    {
        var parts = shape.Split('#');
        var count = (bytes - 100) / (parts[1].Replace("$", "123456").Length + 1);
        var items = Enumerable.Range(0, count).Select(i => parts[1].Replace("$", $"{i}"));

        // Interpolation would leave its buffers in the pool.
        return new StringBuilder("""{"many":{""").Append(parts[0]).AppendJoin(',', items).Append(parts[2]).Append("}}").ToString();
    }

    private Site SiteOf(bool isForwarded) => isForwarded ? shelf.Deployment.Front : shelf.Deployment.Worker;

    private async Task AssertRefusedAsync(string json, bool isForwarded)
    {
        var before = GC.GetTotalAllocatedBytes();
        var started = Environment.CpuUsage.TotalTime;

        var (status, body) = await ShelfFixture.PostAsync(SiteOf(isForwarded), "Count", json);

        var allocated = GC.GetTotalAllocatedBytes() - before;
        var work = Environment.CpuUsage.TotalTime - started;
        output.WriteLine($"{allocated >> 20} MiB, {work.TotalSeconds:F1} s of processor time");
        Assert.Equal(413, status);
        Assert.Contains("RpcNet:Server:MaxMessageBytes", body);
        Assert.InRange(allocated, 0, MaxAllocatedBytes);
        Assert.InRange(work, TimeSpan.Zero, TimeSpan.FromSeconds(20));
    }
}
