namespace RpcNet.Serialization.Tests.Cost;

/// <summary>Counts the work of collections for one test at a time. It puts the largest number first, unlike the default.</summary>
public sealed class CountingComparer : IComparer<long>, IEqualityComparer<long>
{
    private static readonly Dictionary<long, long> LastSearches = [];

    public static long Comparisons { get; private set; }

    public static void Reset()
    {
        Comparisons = 0;
        LastSearches.Clear();
    }

    /// <summary>How many keys a SortedList inserted before the previous one. It inserts a key after its last search for it.</summary>
    public static int CountInsertsInFront()
    {
        var inserted = LastSearches.OrderBy(static search => search.Value).Select(static search => search.Key).ToList();
        return inserted.Zip(inserted.Skip(1)).Count(static pair => pair.Second > pair.First);
    }

    public int Compare(long x, long y)
    {
        Comparisons++;
        LastSearches[y] = Comparisons;
        return y.CompareTo(x);
    }

    public bool Equals(long x, long y)
    {
        Comparisons++;
        return x == y;
    }

    public int GetHashCode(long obj) => (int)(obj >> 32);
}
