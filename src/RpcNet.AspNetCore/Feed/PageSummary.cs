using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What the page says about the whole cluster. <see cref="ClusterSummary"/> words it.</summary>
internal sealed record PageSummary
{
    public string? Cluster { get; init; }

    public string? Environment { get; init; }

    public required string Text { get; init; }

    public required IEnumerable<string> Problems { get; init; }

    public required IEnumerable<MethodCapacity> Capacity { get; init; }

    public string? Roles { get; init; }

    public string? Singletons { get; init; }

    public string? Unmeasured { get; init; }

    /// <summary>What to tell a user before a member is drained or evicted, by its id.</summary>
    public required Dictionary<string, string> Warnings { get; init; }

    public static PageSummary From(ClusterView view)
    {
        var summary = new ClusterSummary(view);
        return new PageSummary
        {
            Cluster = view.Last.Cluster,
            Environment = view.Last.Environment,
            Text = summary.Calls is { } calls ? $"{calls}. {summary.Members}" : summary.Members,
            Problems = summary.Problems,
            Capacity = summary.Capacity,
            Roles = summary.RoleCounts,
            Singletons = summary.Holders,
            Unmeasured = summary.Unmeasured,
            Warnings = summary.Roles.Where(static r => r.FindLast() is not null)
                .ToDictionary(static r => r.FindLast()!.Id, static r => r.WarnOfLoss(r.FindLast()!), StringComparer.Ordinal),
        };
    }
}
