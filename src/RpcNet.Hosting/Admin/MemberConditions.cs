using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Input;

namespace RpcNet.Hosting.Admin;

/// <summary>The one state that displays show for a member: the first that applies.</summary>
internal enum MemberCondition
{
    Failed,
    Suspect,
    Draining,
    Unhealthy,
    Ejected,
    Starting,
    Alive,
}

/// <summary>What a member's state and tags mean.</summary>
internal static class MemberConditions
{
    public static MemberCondition GetCondition(this MemberInfo member) => member switch
    {
        { State: MemberState.Failed } => MemberCondition.Failed,
        { State: MemberState.Suspect } => MemberCondition.Suspect,
        { IsDraining: true } => MemberCondition.Draining,
        _ when FailingChecksOf(member.Tags) is not null => MemberCondition.Unhealthy,
        { Ejected: not null } => MemberCondition.Ejected,
        _ when StateTags.IsSet(member.Tags, StateTags.Starting) => MemberCondition.Starting,
        _ => MemberCondition.Alive,
    };

    /// <summary>When the member got into its condition; null if nobody knows.</summary>
    public static DateTimeOffset? GetConditionSince(this MemberInfo member) => member.GetCondition() switch
    {
        MemberCondition.Draining => member.DrainChangedAt,
        MemberCondition.Unhealthy => null,
        MemberCondition.Ejected => member.EjectedSince,
        MemberCondition.Alive when member.DrainChangedAt > member.Since => member.DrainChangedAt,
        _ => member.Since,
    };

    /// <summary>Whether balancing can choose the member. It chooses a suspect, unhealthy or ejected one if there's no other.</summary>
    public static bool TakesCalls(this MemberInfo member) =>
        member is { State: not MemberState.Failed, IsDraining: false } && !StateTags.IsSet(member.Tags, StateTags.Starting);

    public static string ToWord(this MemberCondition condition) => condition.ToString().ToLowerInvariant();

    public static bool IsDraining(IReadOnlyDictionary<string, string> tags) => StateTags.IsSet(tags, StateTags.Draining);

    /// <summary>The names of the member's failing health checks, such as "db, redis"; null if it's healthy.</summary>
    public static string? FailingChecksOf(IReadOnlyDictionary<string, string> tags) => tags.GetValueOrDefault(StateTags.Unhealthy);

    /// <summary>Continues a sentence that begins with the name of an unhealthy server.</summary>
    public static string DescribeFailing(string checks) => $"is unhealthy (failing health checks: {checks})";

    /// <summary>The tag "role"; null if there's none.</summary>
    public static string? RoleOf(IReadOnlyDictionary<string, string> tags) => TypedText.Clean(TagText.Find(tags, "role") ?? "") is { Length: > 0 } role ? role : null;
}
