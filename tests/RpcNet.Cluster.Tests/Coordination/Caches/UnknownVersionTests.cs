using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace RpcNet.Cluster.Tests.Coordination.Caches;

/// <summary>These tests hold with the supported FusionCache, and with a version that makes the backplane bypass the cache.</summary>
[Tier(Tier.Nightly)]
public sealed class UnknownVersionTests
{
    private const string Library = "ZiggyCreatures.FusionCache";
    private const string Cases = $"*.{nameof(UnknownVersionTests)}.Change_*";

    public static MatrixTheoryData<Change, bool> Changes => new(Enum.GetValues<Change>(), [false, true]);

    [Fact]
    public Task Library_OfALaterVersion_IsBypassed() => new ChangedLibraries().RaiseMinorVersion(Library).RunAsync(Cases);

    [Theory]
    [InlineData("IFusionCacheEntry")]
    [InlineData("Touch")]
    [InlineData("get_Metadata")]
    [InlineData("ClearExpireTimestamp")]
    [InlineData("_serializer")]
    public Task Library_WithARenamedPart_IsBypassed(string name) => new ChangedLibraries().Rename(Library, name).RunAsync(Cases);

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_DuringALoad_LeavesNoStaleValue(Change change, bool hasSecondLevel)
    {
        using var caches = new SteppedCaches(hasSecondLevel) { PauseAt = Step.InFactory };
        var reader = caches.Add();
        var writer = caches.Add();
        var reading = caches.ReadAsync(reader);
        await caches.Paused;

        await caches.ChangeAsync(writer, change);
        Assert.NotEmpty(caches.Notices);
        if (ChangedLibraries.AreLoaded)
        {
            // Readers don't wait for each other, nor for notices.
            Assert.Equal(2, await caches.ReadAsync(reader).WaitAsync(SteppedCaches.Limit));
        }
        else
        {
            await caches.DeliverAsync();
        }

        caches.Resume();
        await reading;

        Assert.Equal(2, await caches.ReadAsync(reader));
        Assert.Equal(2, await caches.ReadAsync(writer));
        Assert.Equal(ChangedLibraries.AreLoaded ? 2 : 0, caches.Warnings.Count(6202));
    }

    /// <summary>During an upgrade, other members still use the second level.</summary>
    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_OfAnotherMembersValue_ReachesTheSecondLevel(Change change, bool failsFirst)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true);
        var writer = caches.Add(static options => options.AutoRecoveryDelay = TimeSpan.FromMilliseconds(50));
        Assert.Equal(1, await ReadWithoutBackplaneAsync(caches));
        caches.FailingWrites = failsFirst ? 1 : 0;

        await caches.ChangeAsync(writer, change);
        await Eventually.True(() => !caches.Notices.IsEmpty);

        Assert.Equal(2, await ReadWithoutBackplaneAsync(caches));
    }

    private static async Task<int> ReadWithoutBackplaneAsync(SteppedCaches caches)
    {
        using var cache = new FusionCache(new FusionCacheOptions { CacheKeyPrefix = "shop:", EnableBestPracticesAdvisor = false });
        cache.SetupDistributedCache(caches, new FusionCacheSystemTextJsonSerializer());
        return await caches.ReadAsync(cache, new FusionCacheEntryOptions(TimeSpan.FromHours(1)));
    }
}
