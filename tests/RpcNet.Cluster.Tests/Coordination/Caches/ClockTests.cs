using System.Runtime.InteropServices;
using System.Text;
using RpcNet.Cluster.Tests.Coordination.Support;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Internals.Distributed;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace RpcNet.Cluster.Tests.Coordination.Caches;

/// <summary>The time of day doesn't decide what an invalidation covers.</summary>
public sealed class ClockTests
{
    private const string StoredKey = "v2:shop:tea";

    private static readonly FusionCacheSystemTextJsonSerializer Serializer = new();

    public static MatrixTheoryData<Change, bool> Changes => new(Enum.GetValues<Change>(), [false, true]);

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_OfAnEntryFromALaterTimeOfDay_ReachesAll(Change change, bool isRemote)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true);
        var a = caches.Add();
        var b = caches.Add();
        var later = DateTime.UtcNow.AddDays(1);
        var entry = new FusionCacheDistributedEntry<int>(1, later.Ticks, later.AddHours(1).Ticks, ["prices"], null);
        caches.Stored[StoredKey] = Serializer.Serialize(entry);
        Assert.Equal((1, 0), (await caches.ReadAsync(a), caches.Loads));

        await caches.ChangeAsync(isRemote ? b : a, change);

        await caches.AssertCurrentAsync();
        var stored = Serializer.Deserialize<FusionCacheDistributedEntry<int>>(caches.Stored[StoredKey])!;
        Assert.InRange((new DateTime(stored.LogicalExpirationTimestamp) - DateTime.UtcNow).TotalMinutes, 50, 60);
    }

    /// <summary>FusionCache reads the process's clock, which only a preloaded library can move.</summary>
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task TestsThatMoveTheClock_InAProcessWithLibfaketime_Pass()
    {
        var library = Directory.EnumerateDirectories("/usr/lib").Select(static d => $"{d}/faketime/libfaketimeMT.so.1").FirstOrDefault(File.Exists);
        Assert.SkipWhen(library is null, "libfaketime is missing.");
        string[] settings = ["FAKETIME=+0", "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"];
        string[] tests = [typeof(ClockTests).Assembly.Location, "-noColor", "-method", $"*{nameof(Change_WhenClocksJumpOrDisagree_ReachesAll)}"];

        using var child = Child.Start("env", [$"LD_PRELOAD={library}", "RPCNET_PART=", .. settings, "dotnet", .. tests]);

        Assert.True(await child.ExitAsync(TimeSpan.FromMinutes(15)) == 0, child.Output);
        Assert.Contains(child.Lines, static line => line.Contains("Total: 7, Errors: 0, Failed: 0, Skipped: 0"));
    }

    [Theory]
    [OnlyWithLibfaketime]
    [InlineData(0, -50, 0)]
    [InlineData(0, 50, 0)]
    [InlineData(0, 0, -50)]
    [InlineData(0, 0, 50)]
    [InlineData(0, -50, -50)]
    [InlineData(50, 50, 0)]
    [InlineData(-50, -50, 0)]
    public async Task Change_WhenClocksJumpOrDisagree_ReachesAll(int readerBefore, int readerAfter, int othersAfter)
    {
        var clocks = new Clocks(readerBefore, readerAfter, othersAfter);
        var afterFills =
            from change in Enum.GetValues<Change>()
            from isRemote in new[] { false, true }
            from hasSecondLevel in new[] { false, true }
            select (change, isRemote, hasSecondLevel);

        await Assert.AllAsync(afterFills, async row =>
        {
            using var caches = new SteppedCaches(row.hasSecondLevel);
            var a = caches.Add();
            var changer = row.isRemote ? caches.Add() : a;
            clocks.Start(caches, a);
            await caches.ChangeAsync(changer, Change.RemoveByTag);
            await caches.DeliverAsync();
            await caches.ReadAsync(a);
            clocks.Jump();
            await caches.ChangeAsync(changer, row.change);
            await caches.AssertCurrentAsync();
        });
        await Assert.AllAsync(
            OvertakenLoadTests.Steps.Select(static row => row.Data),
            row => OvertakenLoadTests.OvertakeInAllWaysAsync(row.Item1, row.Item2, row.Item3, clocks));
    }

    /// <summary>Such a test exists only in the process that the test with libfaketime starts.</summary>
    private sealed class OnlyWithLibfaketimeAttribute : TierAttribute
    {
        public override Tier? Choose(FoundTest test) =>
            Environment.GetEnvironmentVariable("FAKETIME_NO_CACHE") is null ? null : Tier.Nightly;
    }
}

/// <summary>Gives the process the clock of the member whose turn it is. The offsets are in seconds.</summary>
internal sealed class Clocks(int readerBefore, int readerAfter, int othersAfter)
{
    private int _reader;
    private int _others;

    public void Start(SteppedCaches caches, IFusionCache reader)
    {
        _reader = readerBefore;
        _others = 0;
        caches.OnTurn = cache =>
        {
            var offset = Encoding.ASCII.GetBytes($"{(cache == reader ? _reader : _others):+0;-0}\0");
            Assert.Equal(0, SetVariable([.. "FAKETIME\0"u8], offset, overwrite: 1));
        };
    }

    public void Jump()
    {
        _reader = readerAfter;
        _others = othersAfter;
    }

    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(byte[] name, byte[] value, int overwrite);
}
