namespace RpcNet.Hosting.Admin;

/// <summary>The members with the same tag "role".</summary>
/// <param name="Name">The tag's value; null stands for all members of a cluster without roles.</param>
/// <param name="Members">The members, including failed ones. Empty if the last one has gone.</param>
/// <param name="IsMissed">Whether callers need the role if it has no members. Other roles can go for good, as a job does.</param>
internal sealed record ClusterRole(string? Name, IReadOnlyList<MemberInfo> Members, bool IsMissed = false)
{
    /// <summary>The role that directors and the registry call by default. It counts as missed even if nobody reports that.</summary>
    private const string Worker = "worker";

    /// <summary>Unhealthy members count only if no healthy member takes calls.</summary>
    public int TakingCalls
    {
        get
        {
            var healthy = Members.Count(static m => m.TakesCalls() && MemberConditions.FailingChecksOf(m.Tags) is null);
            return healthy > 0 ? healthy : Members.Count(static m => m.TakesCalls());
        }
    }

    /// <summary>Whether the role's calls fail until somebody acts.</summary>
    public bool NeedsAction => TakingCalls == 0
        && (Members.Count == 0 ? IsMissed : Members.All(static m => m.GetCondition() != MemberCondition.Starting));

    private string Subject => Name is null ? "member" : $"member with the role {Name}";

    /// <summary>The roles in the order of their names.</summary>
    public static List<ClusterRole> FindAll(ClusterView view)
    {
        var members = view.Members.Values.ToLookup(static m => MemberConditions.RoleOf(m.Tags), StringComparer.Ordinal);
        var missed = view.Members.Values.SelectMany(static m => m.MissedRoles ?? []).ToHashSet(StringComparer.Ordinal);
        List<ClusterRole> roles =
        [
            .. members.Select(static g => g.Key).Union(view.Last.FormerRoles ?? []).Union(missed)
                .OfType<string>().Order(StringComparer.Ordinal)
                .Select(name => new ClusterRole(name, [.. members[name]], name == Worker || missed.Contains(name))),
        ];
        return roles.Count > 0 || view.Members.IsEmpty ? roles : [new ClusterRole(null, [.. view.Members.Values])];
    }

    /// <summary>Says what happens without the member that <see cref="FindLast"/> returned.</summary>
    public string WarnOfLoss(MemberInfo last) =>
        $"{last.Name} is the last {Subject} that takes calls. Without it, calls to {(Name is null ? "the cluster" : "this role")} fail";

    /// <summary>The only member that takes calls; null if there are several or none.</summary>
    public MemberInfo? FindLast() => Members.Where(static m => m.TakesCalls()).Take(2).ToList() is [var last] ? last : null;

    /// <summary>Says why the role takes no calls.</summary>
    public string DescribeShortage() => Members.Count == 0
        ? $"No {Subject} is left"
        : $"No {Subject} takes calls: {Wording.List(Members.OrderBy(static m => m.Name, StringComparer.Ordinal).Select(DescribeMember))}";

    private static string DescribeMember(MemberInfo member) =>
        member.GetCondition() == MemberCondition.Failed ? $"{member.Name} has failed" : $"{member.Name} is {(member.IsDraining ? "draining" : "starting")}";
}
