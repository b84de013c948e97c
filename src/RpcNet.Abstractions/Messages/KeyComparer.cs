using System.Buffers;

namespace RpcNet.Messages;

/// <summary>Compares the keys of received collections as their type does, and resists hash flooding.</summary>
internal sealed class KeyComparer<T>(MessageCodec<T> codec) : IEqualityComparer<T>
{
    public bool Equals(T? x, T? y) => EqualityComparer<T>.Default.Equals(x, y);

    public int GetHashCode(T obj) => obj is null ? 0 : codec.Hash(obj);

    /// <summary>Refuses keys that collide where no secret helps: in a type's own GetHashCode, or in a collection that the application made.</summary>
    public static void CheckCollisions<TItem>(ReadOnlySpan<TItem> items, Func<TItem, T> keyOf, object? comparer, int? buckets)
    {
        if (items.Length <= KeyLimits.HarmlessCount || comparer is not IEqualityComparer<T> hashed || IsKeyed(hashed))
        {
            return;
        }

        var buffer = ArrayPool<int>.Shared.Rent(items.Length);
        var hashes = buffer.AsSpan(0, items.Length);
        for (var i = 0; i < items.Length; i++)
        {
            hashes[i] = keyOf(items[i]) is { } key ? (int)((uint)hashed.GetHashCode(key) % ((uint?)buckets ?? uint.MaxValue)) : 0;
        }

        hashes.Sort();
        long collisions = 0;
        for (int i = 1, run = 0; i < hashes.Length; i++)
        {
            run = hashes[i] == hashes[i - 1] ? run + 1 : 0;
            collisions += run;
        }

        ArrayPool<int>.Shared.Return(buffer);
        if (collisions > (long)KeyLimits.MaxCollisions * items.Length)
        {
            throw KeyLimits.TooManyCollisions();
        }
    }

    /// <summary>Refuses keys that collide in a collection that doesn't show the size of its table.</summary>
    /// <param name="comparer">Null if the collection doesn't show its comparer either.</param>
    public static void CheckHiddenTable<TItem>(ReadOnlySpan<TItem> items, Func<TItem, T> keyOf, object? comparer)
    {
        if (items.Length <= KeyLimits.HarmlessCount)
        {
            return;
        }

        if (comparer is null && KeyLimits.IsBuiltIn(typeof(T)))
        {
            comparer = EqualityComparer<T>.Default;
        }

        if (comparer is not IEqualityComparer<T> hashed || IsKeyed(hashed))
        {
            return;
        }

        using var exemption = new AllocationLimit.Exemption();
        var counter = new CollisionCounter<T>(hashed, items.Length);
        foreach (var item in items)
        {
            counter.Add(keyOf(item));
        }

        counter.Check(KeyLimits.TableSizes);
    }

    private static bool IsKeyed(IEqualityComparer<T> comparer) => comparer is KeyComparer<T>
        ? typeof(T).IsPrimitive || typeof(T) == typeof(Guid) || typeof(T) == typeof(string)
        : comparer is StringComparer || ReferenceEquals(comparer, EqualityComparer<string>.Default);
}
