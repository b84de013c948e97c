using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What the page says about the whole cluster. <see cref="ClusterSummary"/> words it.</summary>
internal sealed class PageSummary(ClusterView view)
{
    private readonly ClusterSummary _summary = new(view);

    public string? Cluster { get; } = view.Last.Cluster;

    public string? Environment { get; } = view.Last.Environment;

    public string Text => _summary.Calls is { } calls ? $"{calls}. {_summary.Members}" : _summary.Members;

    public IEnumerable<string> Problems => _summary.Problems;

    public IEnumerable<MethodCapacity> Capacity => _summary.Capacity;

    public IEnumerable<CanarySide> Canary => _summary.Canary;

    public string? Oldest => _summary.Oldest;

    public string? Roles => _summary.RoleCounts;

    public string? Singletons => _summary.Holders;

    public string? Unmeasured => _summary.Unmeasured;

    public string? Unlisted => _summary.Unlisted;

    /// <summary>What to tell a user before a member is drained or evicted, by its id.</summary>
    public Dictionary<string, string> Warnings => _summary.Roles.Where(static r => r.FindLast() is not null)
        .ToDictionary(static r => r.FindLast()!.Id, static r => r.WarnOfLoss(r.FindLast()!), StringComparer.Ordinal);
}
