using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Primitives;

namespace RpcNet.Caching;

/// <summary>A cache's first level, whose entries can all be dropped at once.</summary>
/// <remarks>
/// FusionCache's own Clear would also make the second level's entries invalid, and needs tags. Clearing the memory cache would hit its other users.
/// </remarks>
internal sealed class LocalEntries(IMemoryCache memory) : IMemoryCache
{
    private Generation _generation = new();

    public void DropAll() => Interlocked.Exchange(ref _generation, new Generation()).End();

    public ICacheEntry CreateEntry(object key) => memory.CreateEntry(key).AddExpirationToken(Volatile.Read(ref _generation));

    public bool TryGetValue(object key, out object? value) => memory.TryGetValue(key, out value);

    public void Remove(object key) => memory.Remove(key);

    /// <summary>The memory cache may be the application's, and one of our own holds nothing but memory.</summary>
    public void Dispose() => DropAll();

    /// <summary>The memory cache asks it with each read, and when it looks for expired entries.</summary>
    private sealed class Generation : IChangeToken
    {
        private volatile bool _hasEnded;

        public bool HasChanged => _hasEnded;

        public bool ActiveChangeCallbacks => false;

        public void End() => _hasEnded = true;

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) => default(CancellationTokenRegistration);
    }
}
