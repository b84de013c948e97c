using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace RpcNet.Cluster.Tests.Coordination.Caches;

public enum Step
{
    BeforeRead,
    InRead,
    InClearRead,
    InTagRead,
    InFactory,
    BeforeWrite,
    InWrite,
}

/// <summary>Real caches, whose notices arrive when the test says so, and whose fills can be paused at any step.</summary>
internal sealed class SteppedCaches(bool hasSecondLevel) : IDistributedCache, IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly List<(ServiceProvider Services, Inbox Inbox)> _members = [];
    private readonly TaskCompletionSource _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentDictionary<string, byte[]> Stored { get; } = new();

    public Warnings Warnings { get; } = new();

    /// <summary>The notices that wait for the first member.</summary>
    public ConcurrentQueue<object> Notices => _members[0].Inbox.Waiting;

    public Step? PauseAt { get; set; }

    public Task Paused => _paused.Task.WaitAsync(Limit);

    public int FailingWrites { get; set; }

    public int Price { get; set; } = 1;

    public int Loads { get; private set; }

    /// <summary>Runs before a member reads, changes or receives something.</summary>
    public Action<IFusionCache>? OnTurn { get; set; }

    public IFusionCache Add(Action<FusionCacheOptions>? configure = null)
    {
        var services = new ServiceCollection().AddLogging(log => log.AddProvider(Warnings));
        services.AddFusionCache().WithRpcNetBackplane().WithCacheKeyPrefix("shop:").WithOptions(options =>
        {
            options.DefaultEntryOptions.Duration = TimeSpan.FromHours(1);
            options.EnableSyncEventHandlersExecution = true;
            options.EnableBestPracticesAdvisor = false;
            options.AutoRecoveryDelay = TimeSpan.FromHours(1);
            configure?.Invoke(options);
        });

        // The type of the notices is internal.
        var topic = services.Single(static s => s.ServiceType.Name == typeof(IClusterTopic<>).Name).ServiceType;
        var inbox = (Inbox)Activator.CreateInstance(typeof(Topic<>).MakeGenericType(topic.GenericTypeArguments), this)!;
        var provider = services.AddSingleton(topic, inbox).BuildServiceProvider();
        _members.Add((provider, inbox));
        var cache = provider.GetRequiredService<IFusionCache>();
        return hasSecondLevel ? cache.SetupDistributedCache(this, new FusionCacheSystemTextJsonSerializer()) : cache;
    }

    public void Resume() => _resumed.TrySetResult();

    public async Task<int> LoadAsync()
    {
        var price = Price;
        Loads++;
        await PassAsync(Step.InFactory);
        return price;
    }

    public async Task<int> ReadAsync(IFusionCache cache, FusionCacheEntryOptions? options = null)
    {
        OnTurn?.Invoke(cache);
        return await cache.GetOrSetAsync<int>("tea", (_, _) => LoadAsync(), default, options, ["prices"]);
    }

    public async Task ChangeAsync(IFusionCache cache, Change change)
    {
        OnTurn?.Invoke(cache);
        Price++;
        await (change switch
        {
            Change.Remove => cache.RemoveAsync("tea").AsTask(),
            Change.RemoveByTag => cache.RemoveByTagAsync("prices").AsTask(),
            Change.RemoveByStar => cache.ClearAsync(allowFailSafe: true).AsTask(),
            Change.Set => cache.SetAsync("tea", Price).AsTask(),
            Change.Expire => cache.ExpireAsync("tea", static o => o.SetFailSafe(true)).AsTask(),
            Change.Clear => cache.ClearAsync(allowFailSafe: false).AsTask(),
            Change.SyncRemove => Task.Run(() => cache.Remove("tea")),
            _ => Task.Run(() => cache.Set("tea", Price)),
        });
    }

    /// <summary>Delivers the waiting notices and all that they cause. One member can get a gap instead.</summary>
    public async Task DeliverAsync(IFusionCache? gapAt = null)
    {
        for (var round = 0; _members.Any(static m => !m.Inbox.Waiting.IsEmpty); round++)
        {
            Assert.True(round < 10, "The notices never end.");
            foreach (var (services, inbox) in _members)
            {
                var cache = services.GetRequiredService<IFusionCache>();
                OnTurn?.Invoke(cache);
                for (var left = inbox.Waiting.Count; left > 0; left--)
                {
                    inbox.Waiting.TryDequeue(out var notice);
                    var applied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    inbox.Arrived.Writer.TryWrite((cache == gapAt ? null : notice, applied));
                    await applied.Task.WaitAsync(Limit);
                }
            }
        }
    }

    /// <summary>All members have the current price, also one that starts now, and they still cache.</summary>
    public async Task AssertCurrentAsync()
    {
        await DeliverAsync();
        Add();
        var caches = _members.Select(static m => m.Services.GetRequiredService<IFusionCache>()).Reverse().ToList();
        var loads = 0;

        // A member learns that a tag's stamp is ahead of its clock only when it checks an entry with that tag.
        for (var round = 0; round < 3; round++)
        {
            loads = Loads;
            foreach (var cache in caches)
            {
                Assert.Equal(Price, await ReadAsync(cache));
                await DeliverAsync();
            }
        }

        Assert.Equal(loads, Loads);
    }

    public byte[]? Get(string key) => GetAsync(key, default).GetAwaiter().GetResult();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token)
    {
        await PassAsync(Step.BeforeRead);
        var data = Stored.GetValueOrDefault(key);
        await PassAsync(key.Contains("tea") ? Step.InRead : key.Contains("prices") ? Step.InTagRead : Step.InClearRead);
        return data;
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options, default).GetAwaiter().GetResult();

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token)
    {
        FailIfAsked();
        await PassAsync(Step.BeforeWrite);
        Stored[key] = value;
        await PassAsync(Step.InWrite);
    }

    public void Remove(string key)
    {
        FailIfAsked();
        Stored.TryRemove(key, out _);
    }

    public async Task RemoveAsync(string key, CancellationToken token) => Remove(key);

    public void Refresh(string key) => throw new NotSupportedException();

    public Task RefreshAsync(string key, CancellationToken token) => throw new NotSupportedException();

    public void Dispose()
    {
        Resume();
        _members.ForEach(static m => m.Services.Dispose());
    }

    private void FailIfAsked()
    {
        if (FailingWrites > 0)
        {
            FailingWrites--;
            throw new IOException("The second level is down.");
        }
    }

    private Task PassAsync(Step step)
    {
        if (step != PauseAt)
        {
            return Task.CompletedTask;
        }

        PauseAt = null;
        _paused.SetResult();
        return _resumed.Task;
    }

    private abstract class Inbox
    {
        public ConcurrentQueue<object> Waiting { get; } = new();

        public Channel<(object? Notice, TaskCompletionSource Applied)> Arrived { get; } =
            Channel.CreateUnbounded<(object?, TaskCompletionSource)>();
    }

    private sealed class Topic<T>(SteppedCaches caches) : Inbox, IClusterTopic<T>
        where T : notnull
    {
        public async ValueTask PublishAsync(T message, CancellationToken cancellationToken) =>
            caches._members.ForEach(m => m.Inbox.Waiting.Enqueue(message));

        public async IAsyncEnumerable<TopicItem<T>> SubscribeAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var (notice, applied) in Arrived.Reader.ReadAllAsync(cancellationToken))
            {
                yield return notice is T message ? new TopicItem<T>(message, default) : default;
                applied.SetResult();
            }
        }
    }
}
