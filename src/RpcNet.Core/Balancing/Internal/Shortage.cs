namespace RpcNet.Balancing;

/// <summary>Says why no endpoint can take a call, and which endpoints there are.</summary>
internal static class Shortage
{
    private const int Shown = 5;
    private const int ShownTags = 8;

    /// <param name="name">The name of the wanted endpoints, such as "cluster:role=worker".</param>
    /// <param name="matching">The endpoints that match it.</param>
    /// <param name="tried">The number of endpoints that the call has tried.</param>
    /// <param name="all">All endpoints of the target.</param>
    /// <param name="isResolved">Whether the target was ever resolved.</param>
    /// <param name="failure">Why the last attempt to resolve it failed, or null.</param>
    public static string Describe(
        string name, IReadOnlyList<RpcEndpoint> matching, int tried, IReadOnlyList<RpcEndpoint> all, bool isResolved, string? failure)
    {
        if (matching.Count > 0)
        {
            var list = string.Join(", ", matching.Take(Shown).Select(static e => $"{e.Name} ({e.State})"))
                + (matching.Count > Shown ? $" and {matching.Count - Shown} more" : "");
            return tried > 0
                ? $"No other server of {name} is left: the call tried {tried} of {matching.Count}. There are {list}."
                : $"No server of {name} takes calls: {list}.";
        }

        if (failure is not null)
        {
            return $"No server is known for {name}: {failure}.";
        }

        return all.Count == 0
            ? $"No server is known for {name}{(isResolved ? "" : " yet")}."
            : $"No server matches {name}. There are {string.Join(", ", all.Take(Shown).Select(static e => $"{e.Name} ({DescribeTags(e)})"))}"
                + $"{(all.Count > Shown ? " and more" : "")}.";
    }

    private static string DescribeTags(RpcEndpoint endpoint)
    {
        if (endpoint.Tags.Count == 0)
        {
            return "no tags";
        }

        var tags = endpoint.Tags.OrderBy(static t => t.Key, StringComparer.Ordinal).Select(static t => $"{t.Key}={t.Value}").ToList();
        if (tags.Count > 1)
        {
            // The label is already shown as the name.
            tags.Remove($"label={endpoint.Name}");
        }

        var shown = string.Join(", ", tags.Take(ShownTags));
        if (tags.Count > ShownTags)
        {
            return $"{shown} and {tags.Count - ShownTags} more";
        }

        return shown;
    }
}
