using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion.Locking;

namespace RpcNet.Caching;

/// <summary>The lock of each key that is being filled. FusionCache holds it from before the factory until the value is stored.</summary>
/// <remarks>That shows what a backplane isn't told: when a fill begins, and whether a value comes from a fill or Set.</remarks>
internal sealed class FillLocks(Loads loads, LocalEntries entries) : IFusionCacheMemoryLocker
{
    public ValueTask<object?> AcquireLockAsync(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout, ILogger? logger,
        CancellationToken token) =>
        new(AcquireAsync(key, semaphore => semaphore.WaitAsync(timeout, token)));

    public object? AcquireLock(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout, ILogger? logger,
        CancellationToken token) =>
        AcquireAsync(key, semaphore => Task.FromResult(semaphore.Wait(timeout, token))).GetAwaiter().GetResult();

    public void ReleaseLock(string cacheName, string cacheInstanceId, string operationId, string key, object? lockObj, ILogger? logger)
    {
        if (lockObj is not Load fill)
        {
            return;
        }

        try
        {
            entries.EndFill(fill);
        }
        finally
        {
            if (fill.HoldsLock)
            {
                fill.State.Lock.Release();
            }

            loads.Leave(fill.State);
        }
    }

    /// <summary>Fills that still run release their locks later.</summary>
    public void Dispose()
    {
    }

    private async Task<object?> AcquireAsync(string key, Func<SemaphoreSlim, Task<bool>> wait)
    {
        entries.BeforeUse?.Invoke();
        var state = loads.Enter(key);
        Load? fill = null;
        try
        {
            var holdsLock = await wait(state.Lock).ConfigureAwait(false);

            // After a timeout, FusionCache fills anyway unless it has a fallback. A nominal lock shows that fill's end.
            if (!holdsLock && entries.MayHaveFallback(key))
            {
                state.WasLockRefused = true;
                return null;
            }

            fill = new Load(LoadKind.Fill, state, loads.NextStamp()) { HoldsLock = holdsLock };
            return fill;
        }
        finally
        {
            if (fill is null)
            {
                loads.Leave(state);
            }
        }
    }
}
