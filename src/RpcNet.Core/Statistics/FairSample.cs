namespace RpcNet.Statistics;

/// <summary>Shortens a list so that a frequent kind of item doesn't hide a rare one.</summary>
internal static class FairSample
{
    /// <summary>Takes the first item of each kind, then the second of each, and so on. The items keep their order.</summary>
    public static List<T> Take<T, TKind>(IEnumerable<T> items, Func<T, TKind> getKind, int count) =>
    [
        .. items.Index()
            .GroupBy(entry => getKind(entry.Item))
            .SelectMany(kind => kind.Take(count).Select(static (entry, turn) => (entry.Index, entry.Item, Turn: turn)))
            .OrderBy(static entry => (entry.Turn, entry.Index))
            .Take(count)
            .OrderBy(static entry => entry.Index)
            .Select(static entry => entry.Item),
    ];
}
