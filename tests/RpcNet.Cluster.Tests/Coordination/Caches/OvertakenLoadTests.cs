using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;
using ZiggyCreatures.Caching.Fusion.MicrosoftHybridCache;
using ZiggyCreatures.Caching.Fusion.NullObjects;

namespace RpcNet.Cluster.Tests.Coordination.Caches;

public enum Way
{
    GetOrSet,
    SyncGetOrSet,
    GetOrCreate,
    DefaultValue,
    SkipFirstLevel,
    DistributedLocker,
    TryGet,
    SyncGetOrDefault,
    FailSafe,
    EagerRefresh,
    SoftTimeout,
    HardTimeout,
    BackgroundWrite,
    LockTimeout,
    LockTimeoutWithExpiredEntry,
    LockTimeoutWithFallback,
    LockAndFactoryTimeout,
    AutoRecovery,
}

public enum Arrival
{
    DuringTheStep,
    AfterTheLoad,
    FromTheSameMember,
    AsAGap,
}

/// <summary>A value whose load began before an invalidation is kept in neither level afterwards.</summary>
public sealed class OvertakenLoadTests
{
    public static TheoryData<Way, Step, bool> Steps =>
    [
        .. from way in Enum.GetValues<Way>()
           from step in Enum.GetValues<Step>()
           from hasSecondLevel in new[] { false, true }
           where HasStep(way, step) && (hasSecondLevel || step == Step.InFactory)
           select (way, step, hasSecondLevel),
    ];

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Steps))]
    public Task Change_AtAnyStepOfALoad_IsNotUndoneByIt(Way way, Step step, bool hasSecondLevel) =>
        OvertakeInAllWaysAsync(way, step, hasSecondLevel);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Set_DuringAFactory_KeepsItsValue(bool isRemote, bool hasSecondLevel)
    {
        using var caches = new SteppedCaches(hasSecondLevel) { PauseAt = Step.InFactory };
        var a = caches.Add();
        var filling = caches.ReadAsync(a);
        await caches.Paused;

        await caches.ChangeAsync(isRemote ? caches.Add() : a, Change.Set);
        await caches.DeliverAsync();
        caches.Resume();

        Assert.Equal((1, 2, 1), (await filling, await caches.ReadAsync(a), caches.Loads));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Set_OfOneLevelOnly_ReplacesTheOldValueAtItsMember(bool isFirstLevel)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true);
        var a = caches.Add();
        await (isFirstLevel ? caches.ReadAsync(caches.Add()) : caches.ChangeAsync(a, Change.Set));
        var options = a.CreateEntryOptions();
        options.SkipDistributedCacheWrite = isFirstLevel;
        options.SkipMemoryCacheWrite = !isFirstLevel;

        await a.SetAsync("tea", 7, options, TestContext.Current.CancellationToken);
        await caches.DeliverAsync();

        Assert.Equal(7, await caches.ReadAsync(a));
    }

    [Theory]
    [InlineData(Change.Remove)]
    [InlineData(Change.Expire)]
    [InlineData(Change.Set)]
    public async Task Change_ThatWaitsForAutoRecovery_IsNotLostToAFill(Change change)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true);
        var a = caches.Add();
        await caches.ReadAsync(caches.Add());
        caches.FailingWrites = 1;
        await caches.ChangeAsync(a, change);

        caches.Stored.Clear();
        await caches.ReadAsync(a, a.CreateEntryOptions(static o => o.SkipMemoryCacheRead = true));

        await caches.AssertCurrentAsync();
    }

    [Theory]
    [InlineData(Change.Remove)]
    [InlineData(Change.Expire)]
    [InlineData(Change.Set)]
    public async Task Change_WhileAutoRecoveryReads_IsNotUndoneByIt(Change change)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true) { PauseAt = Step.InRead };
        var a = caches.Add(static o => o.AutoRecoveryDelay = TimeSpan.FromMilliseconds(1));
        var b = caches.Add();
        var failed = a.CreateEntryOptions(static o => o.SetFailSafe(true), TimeSpan.FromMinutes(10));
        await caches.ChangeAsync(b, Change.Set);
        await caches.DeliverAsync();
        caches.FailingWrites = 1;
        await a.SetAsync("tea", caches.Price, failed, TestContext.Current.CancellationToken);
        await caches.Paused;

        await caches.ChangeAsync(b, change);
        await caches.DeliverAsync();
        var updated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        a.Events.Memory.Set += (_, _) => updated.TrySetResult();
        caches.Resume();
        await updated.Task.WaitAsync(SteppedCaches.Limit, TestContext.Current.CancellationToken);

        await caches.AssertCurrentAsync();
    }

    [Theory]
    [InlineData(Step.InFactory, CacheKeyModifierMode.None)]
    [InlineData(Step.BeforeWrite, CacheKeyModifierMode.Suffix)]
    public async Task Load_ThatOutlastsManyOthers_IsStillRetracted(Step step, CacheKeyModifierMode mode)
    {
        using var caches = new SteppedCaches(hasSecondLevel: true) { PauseAt = step };
        var a = caches.Add(o => o.DistributedCacheKeyModifierMode = mode);
        var filling = caches.ReadAsync(a);
        await caches.Paused;
        for (var i = 1; i < 20_000; i++)
        {
            await a.TryGetAsync<int>($"other {i}", token: TestContext.Current.CancellationToken);
        }

        await caches.ChangeAsync(a, Change.Remove);
        caches.Resume();
        await filling;

        Assert.Empty(caches.Stored);
    }

    internal static async Task OvertakeInAllWaysAsync(Way way, Step step, bool hasSecondLevel, Clocks? clocks = null)
    {
        var failures = new List<string>();
        foreach (var change in Enum.GetValues<Change>().Except([Change.SyncRemove, Change.SyncSet]))
        {
            foreach (var arrival in Enum.GetValues<Arrival>())
            {
                using var caches = new SteppedCaches(hasSecondLevel);
                if (await Record.ExceptionAsync(() => OvertakeAsync(caches, way, step, change, arrival, clocks)) is { } e)
                {
                    failures.Add($"{change} {arrival}: {e.Message.ReplaceLineEndings(" ")}");
                }
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    private static bool HasStep(Way way, Step step) => way switch
    {
        Way.TryGet or Way.SyncGetOrDefault => step < Step.InFactory,
        Way.DefaultValue or Way.AutoRecovery => step > Step.InFactory,
        Way.FailSafe or Way.SoftTimeout or Way.HardTimeout or Way.LockAndFactoryTimeout => step == Step.InFactory,
        >= Way.EagerRefresh => step >= Step.InFactory,
        _ => true,
    };

    private static async Task OvertakeAsync(SteppedCaches caches, Way way, Step step, Change change, Arrival arrival, Clocks? clocks)
    {
        var a = caches.Add(way == Way.AutoRecovery ? static o => o.AutoRecoveryDelay = TimeSpan.FromMilliseconds(1) : null);
        var b = caches.Add();
        clocks?.Start(caches, a);
        if (step < Step.InFactory)
        {
            await caches.ReadAsync(b);
        }

        caches.OnTurn?.Invoke(a);
        var lockHolder = new TaskCompletionSource<int>();
        var (options, holding) = await PrepareAsync(caches, a, way, lockHolder.Task);
        caches.PauseAt = step;
        var loading = Task.Factory.StartNew(() => LoadAsync(caches, a, way, options), TaskCreationOptions.LongRunning).Unwrap();
        await caches.Paused;
        lockHolder.SetCanceled();
        await holding;
        if (way is Way.SoftTimeout or Way.HardTimeout or Way.LockAndFactoryTimeout)
        {
            await loading;
        }

        clocks?.Jump();
        await caches.ChangeAsync(arrival == Arrival.FromTheSameMember ? a : b, change);
        if (arrival != Arrival.AfterTheLoad)
        {
            await caches.DeliverAsync(gapAt: arrival == Arrival.AsAGap ? a : null);
        }

        // One of these events is the last step of a fill that ends in the background.
        var published = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        a.Events.Backplane.MessagePublished += (_, e) =>
        {
            if (e.Message.Action == BackplaneMessageAction.EntrySet && way != Way.LockAndFactoryTimeout)
            {
                published.TrySetResult();
            }
        };
        a.Events.BackgroundFactorySuccess += (_, _) => published.TrySetResult();
        caches.OnTurn?.Invoke(a);
        caches.Resume();
        await Task.WhenAll(loading, way >= Way.EagerRefresh ? published.Task : loading).WaitAsync(SteppedCaches.Limit);

        // The other member may pick up the old value before the notices arrive.
        await caches.ReadAsync(b);
        await caches.AssertCurrentAsync();
    }

    private static async Task<(FusionCacheEntryOptions Options, Task Holding)> PrepareAsync(
        SteppedCaches caches, IFusionCache cache, Way way, Task<int> lockHolder)
    {
        var moment = TimeSpan.FromMilliseconds(1);
        var options = cache.CreateEntryOptions().SetSkipMemoryCache(way == Way.SkipFirstLevel);
        options.IsFailSafeEnabled = way is Way.FailSafe or Way.SoftTimeout;
        options.AllowBackgroundDistributedCacheOperations = way == Way.BackgroundWrite;
        options.FactorySoftTimeout = way == Way.SoftTimeout ? moment : Timeout.InfiniteTimeSpan;
        options.FactoryHardTimeout = way is Way.HardTimeout or Way.LockAndFactoryTimeout ? moment : Timeout.InfiniteTimeSpan;
        options.Size = 1;
        caches.FailingWrites = way == Way.AutoRecovery ? 1 : 0;
        if (way == Way.DistributedLocker)
        {
            cache.SetupDistributedLocker(new NullDistributedLocker());
        }

        if (way == Way.EagerRefresh)
        {
            await caches.ReadAsync(cache, options.Duplicate().SetEagerRefresh(1e-12f));
            caches.Stored.Clear();
        }

        if (options.IsFailSafeEnabled || way is > Way.LockTimeout and < Way.AutoRecovery)
        {
            var earlier = options.Duplicate().SetFactoryTimeouts(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            earlier.IsFailSafeEnabled = way != Way.LockTimeoutWithExpiredEntry;
            await caches.ReadAsync(cache, earlier);
            await cache.ExpireAsync("tea", earlier);
            await caches.DeliverAsync();
        }

        if (way is < Way.LockTimeout or Way.AutoRecovery)
        {
            return (options, Task.CompletedTask);
        }

        options.MemoryLockTimeout = moment;
        return (options, Task.WhenAny(cache.GetOrSetAsync("tea", _ => lockHolder).AsTask()));
    }

    private static Task LoadAsync(SteppedCaches caches, IFusionCache cache, Way way, FusionCacheEntryOptions options)
    {
        string[] tags = ["prices"];
        return way switch
        {
            Way.SyncGetOrSet => Task.FromResult(cache.GetOrSet("tea", _ => caches.LoadAsync().Result, options, tags)),
            Way.GetOrCreate => new FusionHybridCache(cache).GetOrCreateAsync("tea", async _ => await caches.LoadAsync(), tags: tags).AsTask(),
            Way.DefaultValue => cache.GetOrSetAsync("tea", caches.Price, options, tags).AsTask(),
            Way.TryGet => cache.TryGetAsync<int>("tea").AsTask(),
            Way.SyncGetOrDefault => Task.FromResult(cache.GetOrDefault<int>("tea")),
            Way.FailSafe => cache.GetOrSetAsync<int>("tea", FailAsync, options, tags).AsTask(),
            Way.HardTimeout or Way.LockAndFactoryTimeout =>
                Assert.ThrowsAsync<SyntheticTimeoutException>(() => caches.ReadAsync(cache, options)),
            _ => caches.ReadAsync(cache, options),
        };

        async Task<int> FailAsync(CancellationToken token)
        {
            await caches.LoadAsync();
            throw new IOException("The database is down.");
        }
    }
}
