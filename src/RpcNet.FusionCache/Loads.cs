using System.Runtime.CompilerServices;
using static RpcNet.Caching.FusionInternals;

namespace RpcNet.Caching;

/// <summary>Holds the rule: a value whose load began before an invalidation is kept in neither level afterwards.</summary>
/// <remarks>Stamps from a hybrid logical clock say what came first. All members may be called concurrently.</remarks>
internal sealed class Loads
{
    /// <summary>A load is remembered after its end, because an invalidation that overtook it may still be on its way.</summary>
    private const int Remembered = 16_384;

    /// <summary>Leaves room to count on, because FusionCache converts stamps to dates.</summary>
    private static readonly long MaxStamp = DateTime.MaxValue.AddYears(-1).Ticks;

    private readonly Dictionary<string, KeyState> _keys = new(StringComparer.Ordinal);
    private readonly Queue<KeyState> _recent = new();
    private long _stamp;

    /// <summary>Guards the keys' states, and makes a check and the store that depends on it one step.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The fill or Set that this flow stored last. FusionCache writes and publishes it in the same flow.</summary>
    public AsyncLocal<Load?> Current { get; } = new();

    /// <summary>Finds the load from a value's bytes, or from its entry's array of tags.</summary>
    public ConditionalWeakTable<object, Load> Origins { get; } = new();

    public long NextStamp(long after = 0)
    {
        lock (Gate)
        {
            _stamp = Math.Max(Math.Max(_stamp, Math.Min(after, MaxStamp)) + 1, TimeOfDay);
            return _stamp;
        }
    }

    /// <summary>Tracks a key's invalidations until some time after the matching <see cref="Leave"/>.</summary>
    public KeyState Enter(string key)
    {
        lock (Gate)
        {
            var state = Find(key) ?? new KeyState(key);
            _keys[key] = state;
            state.Users++;
            return state;
        }
    }

    public void Leave(KeyState state)
    {
        lock (Gate)
        {
            _recent.Enqueue(state);
            var oldest = _recent.Count > Remembered ? _recent.Dequeue() : null;
            oldest?.Users -= 1;
            if (oldest is { Users: 0 })
            {
                // A load that still refers to this state wouldn't learn of invalidations.
                Outdate(oldest.Key, inBothLevels: true);
                _keys.Remove(oldest.Key);
            }
        }
    }

    public KeyState? Find(string key)
    {
        lock (Gate)
        {
            return _keys.GetValueOrDefault(key);
        }
    }

    /// <summary>FusionCache copies entries between the levels, and only the array of tags keeps its identity.</summary>
    public void Mark(object entry, Load load)
    {
        load.Tags = (string[])(GetTags(entry) ?? []).Clone();
        SetTags(entry, load.Tags);
        Origins.Add(load.Tags, load);
    }

    public Load? FindOrigin(object? mark) => mark is not null && Origins.TryGetValue(mark, out var load) ? load : null;

    /// <summary>Outdates the loads that have begun. Returns the hash of a value that may have to be retracted.</summary>
    public int? Outdate(string key, bool inBothLevels)
    {
        lock (Gate)
        {
            var state = Find(key);
            state?.EvictedAt = NextStamp();
            state?.EvictedAtTimeOfDay = TimeOfDay;
            if (state is null || !inBothLevels)
            {
                return null;
            }

            var written = state.WrittenHash;
            state.WrittenHash = null;
            state.InvalidatedAt = state.EvictedAt;
            return written;
        }
    }

    public void OutdateAll()
    {
        lock (Gate)
        {
            foreach (var state in _keys.Values)
            {
                // Finished writes stay in the second level, but a later notice can still retract them.
                state.WrittenHash = Outdate(state.Key, inBothLevels: true);
            }
        }
    }
}

internal enum LoadKind
{
    Set,
    Fill,
    Read,
}

/// <summary>One value on its way into the cache: from Set, from a factory, or from a read of the second level.</summary>
internal sealed record Load(LoadKind Kind, KeyState State, long Stamp)
{
    private readonly long _beganAt = TimeOfDay;

    public bool HoldsLock { get; init; }

    public object? Entry { get; init; }

    public bool WasRefused { get; init; }

    /// <summary>Whether what looks like a Set may be a fill that gave up waiting for the key's lock.</summary>
    public bool MayBeFill { get; init; }

    /// <summary>Identifies what such a load wrote to the second level.</summary>
    public int? WrittenHash { get; set; }

    public string[]? Tags { get; set; }

    /// <summary>The time of day from which the entry's duration counts. Null if the value skipped the first level.</summary>
    public long? CreatedAt { get; set; }

    public long EndedAt { get; set; }

    public bool MayStayInFirstLevel => Stamp > State.EvictedAt;

    public bool MayStayInSecondLevel => Stamp > State.InvalidatedAt;

    /// <summary>Recognizes this load's entry. An entry that skipped the first level still has its time of day.</summary>
    /// <remarks>Expire gives a stored entry a new stamp.</remarks>
    public bool Owns(long stamp) => CreatedAt is null
        ? stamp >= _beganAt && (stamp <= EndedAt || TimeOfDay < _beganAt)
        : stamp == Stamp || (Entry is not null && stamp == GetStamp(Entry));
}

/// <summary>What the loads of one key share.</summary>
internal sealed class KeyState(string key)
{
    public string Key => key;

    public SemaphoreSlim Lock { get; } = new(1, 1);

    public int Users { get; set; }

    public bool WasLockRefused { get; set; }

    public long EvictedAt { get; set; }

    public long EvictedAtTimeOfDay { get; set; }

    public long InvalidatedAt { get; set; }

    public long SetAt { get; set; }

    public long FilledAt { get; set; }

    /// <summary>Identifies what this member's last fill wrote to the second level.</summary>
    public int? WrittenHash { get; set; }
}
