using System.Numerics;
using System.Runtime.InteropServices;

namespace RpcNet.Messages;

/// <summary>Refuses keys that would collide in a hash table whose size RpcNet can't see. Not for concurrent use.</summary>
internal sealed class CollisionCounter<T> : IEqualityComparer<(T Key, int Hash)>
{
    /// <summary>A ConcurrentDictionary can grow by a factor of 2.4 when it's a quarter full.</summary>
    private const int MaxBucketsPerKey = 10;

    /// <summary>Steps that any table may take: a few hundredths of a second. Natural keys, such as packed pairs, can collide too.</summary>
    private const int FreeSteps = 1 << 24;

    private readonly IEqualityComparer<T> _comparer;
    private readonly Dictionary<(T Key, int Hash), int> _uses;
    private long _count;
    private long _mismatches;

    public CollisionCounter(IEqualityComparer<T>? comparer = null, int capacity = 0)
    {
        _comparer = comparer ?? EqualityComparer<T>.Default;
        _uses = new(capacity, this);
    }

    private long MaxSteps => FreeSteps + (KeyLimits.MaxCollisions * _count);

    /// <summary>Counts a key. A repeated key takes another search, but doesn't make a chain longer.</summary>
    /// <inheritdoc cref="Check" path="/exception"/>
    public void Add(T key)
    {
        _count++;
        CollectionsMarshal.GetValueRefOrAddDefault(_uses, (key, key is null ? 0 : _comparer.GetHashCode(key)), out _)++;
        if (_mismatches > MaxSteps)
        {
            throw KeyLimits.TooManyCollisions();
        }
    }

    /// <summary>Tries each size that the table can have while it grows.</summary>
    /// <exception cref="InvalidDataException">Too many keys collide.</exception>
    public void Check(ReadOnlySpan<int> sizes)
    {
        if (_uses.Count <= KeyLimits.HarmlessCount)
        {
            return;
        }

        var keys = _uses.Select(static use => ((uint)use.Key.Hash, use.Value)).ToArray();
        var buckets = new (int Keys, int Uses)[BitOperations.RoundUpToPowerOf2((uint)keys.Length)];
        foreach (var size in sizes)
        {
            // A table outgrows each size, so later keys never meet there.
            var early = keys.AsSpan(0, Math.Min(keys.Length, 2 * size));
            if (size / MaxBucketsPerKey <= keys.Length && CountSteps(early, (uint)size, buckets) > MaxSteps)
            {
                throw KeyLimits.TooManyCollisions();
            }
        }
    }

    public bool Equals((T Key, int Hash) x, (T Key, int Hash) y)
    {
        if (_comparer.Equals(x.Key, y.Key))
        {
            return true;
        }

        _mismatches++;
        return false;
    }

    public int GetHashCode((T Key, int Hash) obj) => KeyedHash.Of(obj.Hash);

    /// <summary>Each use of a key passes half of the other keys in its bucket. A few buckets share a counter, to save memory.</summary>
    private static long CountSteps(ReadOnlySpan<(uint Hash, int Uses)> keys, uint size, (int Keys, int Uses)[] buckets)
    {
        Array.Clear(buckets);
        long steps = 0;
        foreach (var (hash, uses) in keys)
        {
            ref var bucket = ref buckets[(hash % size) & (buckets.Length - 1)];
            steps += ((long)uses * bucket.Keys) + bucket.Uses;
            bucket.Keys++;
            bucket.Uses += uses;
        }

        return steps / 2;
    }
}
