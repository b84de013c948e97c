using System.Buffers;

namespace RpcNet.Messages;

/// <summary>Compares the keys of received collections as their type does, and resists hash flooding.</summary>
internal sealed class KeyComparer<T>(MessageCodec<T> codec) : IEqualityComparer<T>
{
    /// <summary>The limit for the average number of keys with which a new key must be compared.</summary>
    private const int MaxCollisions = 256;

    public bool Equals(T? x, T? y) => EqualityComparer<T>.Default.Equals(x, y);

    public int GetHashCode(T obj) => obj is null ? 0 : codec.Hash(obj);

    /// <summary>Refuses keys that collide where no secret helps: in a type's own GetHashCode, or in a collection that the application made.</summary>
    public static void CheckCollisions<TItem>(ReadOnlySpan<TItem> items, Func<TItem, T> keyOf, object? comparer, int? buckets)
    {
        if (items.Length <= 2 * MaxCollisions || comparer is not IEqualityComparer<T> hashed || IsKeyed(hashed))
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
        if (collisions > (long)MaxCollisions * items.Length)
        {
            throw new InvalidDataException("Too many keys have the same hash code");
        }
    }

    private static bool IsKeyed(IEqualityComparer<T> comparer) => comparer is KeyComparer<T>
        ? typeof(T).IsPrimitive || typeof(T) == typeof(Guid) || typeof(T) == typeof(string)
        : comparer is StringComparer || ReferenceEquals(comparer, EqualityComparer<string>.Default);
}
