using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Cluster.Tests.Coordination.Support;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace RpcNet.Cluster.Tests.Coordination.Caches;

public enum Change
{
    Remove,
    RemoveByTag,
    RemoveByStar,
    Set,
    Expire,
    Clear,
    SyncRemove,
    SyncSet,
}

[Tier(Tier.CI)]
public sealed class BackplaneTests : IAsyncDisposable
{
    private static readonly string[] All = ["a", "b", "c"];

    private readonly Members _members = new();
    private readonly ConcurrentQueue<string> _loads = new();
    private int _price = 1;

    public static IEnumerable<ITheoryDataRow> Changes => TestRun.Rows(new MatrixTheoryData<Change, bool>(Enum.GetValues<Change>(), [false, true]));

    /// <summary>Null stands for a crash, after which nobody knows what has changed.</summary>
    public static IEnumerable<ITheoryDataRow> Overlaps => TestRun.Rows(
        from change in Enum.GetValues<Change>().Cast<Change?>().Append(null)
        from member in new[] { "a", "b" }
        from hasSecondLevel in new[] { false, true }
        where member == "b" || change is Change.Remove or Change.Set or Change.RemoveByTag
        select new TheoryDataRow<string, Change?, bool>(member, change, hasSecondLevel));

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_AtOneMember_ReachesAll(Change change, bool hasSecondLevel)
    {
        await StartAsync(hasSecondLevel);
        Assert.Equal([1, 1, 1], await ReadAllAsync());

        await ChangeAsync("b", change);

        Assert.Equal([2, 2, 2], await ReadAllAsync());
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_ThatAMemberMisses_IsMadeUpForWhenTheNetworkIsWhole(Change change, bool hasSecondLevel)
    {
        await StartAsync(hasSecondLevel);
        await _members.CutOffAsync("c");
        await _members.AdvanceAsync(10);
        Assert.Equal([1, 1, 1], await ReadAllAsync());

        await ChangeAsync("b", change);
        await _members.Cluster.StopAsync("b");
        await _members.Cluster.StartAsync("b");
        await _members.Cluster.HealAsync();
        await _members.AdvanceAsync(15);

        Assert.Equal(2, await ReadAsync("c"));
    }

    [Theory]
    [MemberData(nameof(Overlaps))]
    public async Task Change_WhileAFillHoldsTheOldValue_IsNotUndoneByIt(string member, Change? change, bool hasSecondLevel)
    {
        await StartAsync(hasSecondLevel, static cache => cache.WithCacheKeyPrefix("shop:"));
        var loaded = new TaskCompletionSource<int>();
        var filling = _members.Cluster.RunAsync(() => Hybrid("a").GetOrCreateAsync("tea", _ => new ValueTask<int>(loaded.Task), tags: ["prices"]).AsTask());
        await _members.AdvanceAsync(0.1);

        if (change is null)
        {
            _price++;
            await _members.Cluster.KillAsync(member);
            await _members.AdvanceAsync(8);
        }
        else
        {
            await ChangeAsync(member, change.Value);
        }

        await _members.RunAsync(async () => loaded.SetResult(1));

        await _members.AdvanceAsync(0.1);
        Assert.Equal((1, 2, 2), (await filling, await ReadAsync("c"), await ReadAsync("a")));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Change_WhileARefreshInTheBackgroundHoldsTheOldValue_IsNotUndoneByIt(Change change, bool hasSecondLevel)
    {
        await StartAsync(hasSecondLevel);
        var (loaded, stored) = (new TaskCompletionSource<int>(), false);
        var eager = new FusionCacheEntryOptions(TimeSpan.FromHours(1)) { EagerRefreshThreshold = 1e-9f };
        Fusion("a").Events.BackgroundFactorySuccess += (_, _) => stored = true;
        await _members.RunAsync(() => Fusion("a").GetOrSetAsync("tea", _ => Task.FromResult(1), eager, tags: ["prices"]));
        await _members.RunAsync(() => Fusion("a").GetOrSetAsync("tea", _ => loaded.Task, eager, tags: ["prices"]));
        await _members.AdvanceAsync(0.1);

        await ChangeAsync("b", change);
        await _members.RunAsync(async () => loaded.SetResult(1));
        await _members.AdvanceAsync(0.1);

        Assert.Equal((true, 2), (stored, await ReadAsync("a")));
    }

    [Fact]
    public async Task Tags_RemovedByTwoMembersAndRepeatedInAnyOrder_ApplyTheLaterTime()
    {
        await StartAsync(hasSecondLevel: true);
        var earlier = new BackplaneMessage { SourceId = Fusion("a").InstanceId, Action = BackplaneMessageAction.EntrySet, CacheKey = "__fc:t:prices" };
        await ReadAllAsync();
        await ChangeAsync("b", Change.RemoveByTag);

        await _members.RunAsync(() => Fusion("a").Backplane!.PublishAsync(earlier, new FusionCacheEntryOptions()));
        await _members.AdvanceAsync(0.1);

        Assert.Equal(2, await ReadAsync("c"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fills_WithoutASecondLevel_DoNotEvictEachOther(bool isSync)
    {
        await StartAsync();

        foreach (var member in All.Concat(All).Concat(All))
        {
            await (isSync ? _members.RunAsync(async () => Fusion(member).GetOrSet("tea", _ => Load(member))) : ReadAsync(member));
            await _members.AdvanceAsync(0.1);
        }

        Assert.Equal(All, _loads);
    }

    [Fact]
    public async Task Set_RightAfterAFillOnTheSameThread_StillReachesTheOthers()
    {
        await StartAsync();
        await ReadAsync("a");

        await _members.RunAsync(async () => Fusion("b").Set("tea", _price = Fusion("b").GetOrSet("tea", _ => Load("b")) + 1));
        await _members.AdvanceAsync(0.1);

        Assert.Equal(2, await ReadAsync("a"));
    }

    [Fact]
    public async Task ConcurrentReaders_ShareOneFill()
    {
        await StartAsync();

        await _members.RunAsync(() => new(Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Hybrid("a").GetOrCreateAsync("tea", async token =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _members.Cluster.Time, token);
            return Load("a");
        }).AsTask()))));

        Assert.Single(_loads);
    }

    [Theory]
    [InlineData(BackplaneMessageAction.EntrySet, "tea", -60)]
    [InlineData(BackplaneMessageAction.EntryExpire, "tea", -60)]
    [InlineData(BackplaneMessageAction.EntrySet, "__fc:t:prices", -60)]
    [InlineData(BackplaneMessageAction.EntrySet, "__fc:t:prices", 60)]
    public async Task SendersClock_WithoutASecondLevel_DoesNotMatter(BackplaneMessageAction action, string key, int minutes)
    {
        await StartAsync();
        await ReadAsync("a");
        _price++;

        var message = new BackplaneMessage(DateTimeOffset.UtcNow.AddMinutes(minutes).UtcTicks) { SourceId = Fusion("b").InstanceId, Action = action, CacheKey = key };
        await _members.RunAsync(() => Fusion("b").Backplane!.PublishAsync(message, new FusionCacheEntryOptions()));
        await _members.AdvanceAsync(0.1);

        Assert.Equal((2, 2, 2), (await ReadAsync("a"), await ReadAsync("a"), _loads.Count));
    }

    [Fact]
    public async Task Gap_SparesTheSecondLevel_AndOtherUsersOfTheMemoryCache()
    {
        await StartAsync(hasSecondLevel: true, static cache => cache.WithRegisteredMemoryCache().Services.AddMemoryCache());
        await ReadAllAsync();
        var memory = (MemoryCache)_members.Get<IMemoryCache>("a");
        memory.Set("own", 7);
        Assert.NotNull(memory.Get("tea"));

        await _members.Cluster.KillAsync("c");
        await _members.AdvanceAsync(8);

        Assert.Equal((null, 7), (memory.Get("tea"), memory.Get<int>("own")));
        Assert.Equal((1, 1), (await ReadAsync("a"), _loads.Count));
    }

    [Fact]
    public async Task NamedCaches_AreSeparate()
    {
        await StartAsync(configure: static cache => cache.WithRpcNetBackplane().Services.AddFusionCache("other").WithRpcNetBackplane());
        IFusionCache Other(string member) => _members.Get<IFusionCacheProvider>(member).GetCache("other");
        await ReadAsync("a");
        await _members.RunAsync(() => Other("a").GetOrSetAsync("tea", 5));

        await _members.RunAsync(() => Other("b").RemoveAsync("tea"));
        await _members.AdvanceAsync(0.1);
        await ReadAsync("a");

        Assert.Equal((0, 1), (await _members.RunAsync(() => Other("a").GetOrDefaultAsync<int>("tea")), _loads.Count));
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private async Task StartAsync(bool hasSecondLevel = false, Action<IFusionCacheBuilder>? configure = null)
    {
        var shared = new MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions()));
        await _members.AddAsync(3, (builder, _) =>
        {
            // FusionCache counts in real time, which a busy machine could use up.
            var cache = builder.Services.AddFusionCache().WithRpcNetBackplane().AsHybridCache().WithDefaultEntryOptions(static o => o.Duration = TimeSpan.FromHours(1));
            configure?.Invoke(cache);
            if (hasSecondLevel)
            {
                cache.WithDistributedCache(shared, new FusionCacheSystemTextJsonSerializer());
            }
        });
        await _members.AdvanceAsync(12);
    }

    private HybridCache Hybrid(string member) => _members.Get<HybridCache>(member);

    private IFusionCache Fusion(string member) => _members.Get<IFusionCache>(member);

    private int Load(string member)
    {
        _loads.Enqueue(member);
        return _price;
    }

    private Task<int> ReadAsync(string member) => _members.RunAsync(() => Hybrid(member).GetOrCreateAsync("tea", _ => new ValueTask<int>(Load(member)), tags: ["prices"]));

    private async Task<List<int>> ReadAllAsync() => [await ReadAsync("a"), await ReadAsync("b"), await ReadAsync("c")];

    private async Task ChangeAsync(string member, Change change)
    {
        _price++;
        await _members.RunAsync(() => change switch
        {
            Change.Remove => Hybrid(member).RemoveAsync("tea"),
            Change.RemoveByTag => Hybrid(member).RemoveByTagAsync("prices"),
            Change.RemoveByStar => Hybrid(member).RemoveByTagAsync("*"),
            Change.Set => Hybrid(member).SetAsync("tea", _price),
            Change.Expire => Fusion(member).ExpireAsync("tea"),
            Change.Clear => Fusion(member).ClearAsync(allowFailSafe: false),
            Change.SyncRemove => Done(() => Fusion(member).Remove("tea")),
            _ => Done(() => Fusion(member).Set("tea", _price)),
        });
        await _members.AdvanceAsync(0.1);

        static ValueTask Done(Action action)
        {
            action();
            return default;
        }
    }
}
