namespace Doors.Tests.Conversion;

/// <summary>The tests count what the whole process allocates, so no others run beside them.</summary>
[Collection(nameof(ExpansionTests))]
[CollectionDefinition(nameof(ExpansionTests), DisableParallelization = true)]
public sealed class ExpansionTests(ShelfFixture shelf, ITestOutputHelper output) : IClassFixture<ShelfFixture>
{
    private const int MaxMessageBytes = 4 << 20;

    /// <summary>Garbage counts too, so the heap needs less.</summary>
    private const long MaxAllocatedBytes = 256 << 20;

    public static MatrixTheoryData<string, bool> Shapes => new(
        [
            """ "required":[#{}#] """,
            """ "optional":[#{}#] """,
            """ "hidden":[#{}#] """,
            """ "initialized":[#{}#] """,
            """ "nested":[#[{},{}]#] """,
            """ "byKey":{#"$":{}#} """,
            """ "maps":[#{}#] """,
            """ "structs":[#null#] """,
            """ "library":{"parts":[#{}#]} """,
            """ "extensible":[#{}#] """,
        ],
        Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all" ? [false, true] : [true]);

    [Theory]
    [MemberData(nameof(Shapes))]
    public Task Request_ThatExpands_IsRefusedEarly(string shape, bool isForwarded) =>
        AssertRefusedAsync(Fill(shape, MaxMessageBytes), isForwarded);

    [Fact]
    public Task Request_ThatExpandsForALocalService_IsRefusedEarly() =>
        AssertRefusedAsync(Fill(""" "required":[#{}#] """, MaxMessageBytes), isForwarded: false);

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
    public async Task Request_ThatGrowsModerately_IsAccepted(string shape, int bytes, bool isForwarded) =>
        Assert.Equal(200, (await ShelfFixture.PostAsync(SiteOf(isForwarded), "Count", Fill(shape, bytes))).Status);

    /// <summary>Repeats the part between two "#", with a number for "$".</summary>
    private static string Fill(string shape, int bytes)
    {
        var parts = shape.Split('#');
        var count = (bytes - 100) / (parts[1].Replace("$", "123456").Length + 1);
        var items = Enumerable.Range(0, count).Select(i => parts[1].Replace("$", $"{i}"));
        return $$"""{"many":{ {{parts[0]}}{{string.Join(',', items)}}{{parts[2]}} } }""";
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
