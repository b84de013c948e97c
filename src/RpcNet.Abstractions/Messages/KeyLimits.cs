namespace RpcNet.Messages;

/// <summary>How much work the keys of a received collection may cause.</summary>
internal static class KeyLimits
{
    /// <summary>The limit for the average number of keys with which a new key must be compared.</summary>
    public const int MaxCollisions = 256;

    /// <summary>This many keys stay within the limit even if all of them collide.</summary>
    public const int HarmlessCount = 2 * MaxCollisions;

    /// <summary>The worst keys that fit into this size take about 100 steps for each byte, like keys at the limit.</summary>
    public const int HarmlessBytes = 16 << 10;

    /// <summary>
    /// The sizes that .NET's hash tables have, as HashSet.Capacity shows them. Smaller tables can't have long chains. Nor can much
    /// larger tables, because hash codes have only 32 bits.
    /// </summary>
    public static ReadOnlySpan<int> TableSizes =>
    [
        919, 1103, 1327, 1597, 1931, 2333, 2801, 3371, 4049, 4861, 5839, 7013, 8419, 10103, 12143, 14591, 17519, 21023, 25229, 30293,
        36353, 43627, 52361, 62851, 75431, 90523, 108631, 130363, 156437, 187751, 225307, 270371, 324449, 389357, 467237, 560689,
        672827, 807403, 968897, 1162687, 1395263, 1674319, 2009191, 2411033, 2893249, 3471899, 4166287, 4999559, 5999471, 7199369,
    ];

    /// <summary>The sizes through which a Dictionary or a HashSet grows if it starts without a capacity.</summary>
    public static ReadOnlySpan<int> GrownSizes =>
        [919, 1931, 4049, 8419, 17519, 36353, 75431, 156437, 324449, 672827, 1395263, 2893249, 5999471];

    public static InvalidDataException TooManyCollisions() => new("Too many keys have the same hash code");

    /// <summary>Whether a key is a number, an enum or a similar value, for which a hidden comparer is almost always the default.</summary>
    public static bool IsBuiltIn(Type key) =>
        key.IsEnum || (key is { IsValueType: true, IsGenericType: false } && key.Assembly == typeof(int).Assembly);
}
