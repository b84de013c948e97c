using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Who runs a singleton, by what all members say.</summary>
/// <param name="Name">The singleton's name.</param>
/// <param name="Holders">The members that run it. More than one is a fault, or a report from before a handover.</param>
/// <param name="FencingNumber">The highest of the holders; null if there's none.</param>
/// <param name="Problem">Why nobody runs it, or what else needs action; null if nothing does.</param>
internal sealed record SingletonSummary(string Name, IReadOnlyList<MemberInfo> Holders, long? FencingNumber, string? Problem)
{
    /// <summary>The singletons in the order of their names.</summary>
    public static List<SingletonSummary> FindAll(ClusterView view) =>
    [
        .. view.Members.Values.OrderBy(static m => m.Name, StringComparer.Ordinal)
            .SelectMany(static m => m.Singletons ?? [], static (member, job) => (Member: member, Job: job))
            .GroupBy(static c => c.Job.Name, StringComparer.Ordinal).OrderBy(static g => g.Key, StringComparer.Ordinal)
            .Select(static g => Create(g.Key, [.. g.Where(static c => c.Member.State != MemberState.Failed)])),
    ];

    /// <summary>Such as "NightlyJob on worker-a".</summary>
    public string Describe() => $"{Name} on {(Holders.Count == 0 ? "no member" : Wording.List(Holders.Select(static m => m.Name)))}";

    private static SingletonSummary Create(string name, List<(MemberInfo Member, SingletonInfo Job)> candidates)
    {
        // The last report of a member that no longer answers counts only while nobody else has taken over.
        var holders = candidates.FindAll(static c => c.Job.FencingNumber is not null);
        var fence = holders.Max(static c => c.Job.FencingNumber);
        holders.RemoveAll(c => c.Member.Problem is not null && c.Job.FencingNumber < fence);
        var reasons = candidates.Select(c => (c.Member.Name, Text: holders.Count == 0 ? c.Job.Obstacle : c.Job.Problem)).Where(static r => r.Text is not null)
            .DistinctBy(static r => r.Text).Take(3).Select(static r => $"{r.Name}: {r.Text}").ToList();
        var problem = (holders.Count, reasons.Count) switch
        {
            (0, 0) => $"No member runs the singleton {name}. {(candidates.Count == 0 ? "All members that have it have failed" : "None has taken the lease yet")}",
            (0, _) => $"No member runs the singleton {name}. {string.Join("; ", reasons)}",
            (_, 0) => null,
            _ => $"The singleton {name} has a problem. {string.Join("; ", reasons)}",
        };
        return new SingletonSummary(name, holders.ConvertAll(static c => c.Member), fence, problem);
    }
}
