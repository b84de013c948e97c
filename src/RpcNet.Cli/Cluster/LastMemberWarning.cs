using RpcNet.Cli.Commands;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>Warns before a change takes the last member that takes calls out of its role.</summary>
internal static class LastMemberWarning
{
    /// <summary>The time that a person has to cancel. A question would stop scripts that run at a terminal.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Finds the member that the admin service would choose; null if there's none or several.</summary>
    public static MemberInfo? Find(ClusterView view, string text)
    {
        var named = view.Members.Values
            .Where(m => m.Name.Equals(text, StringComparison.OrdinalIgnoreCase) || m.Id.Equals(text, StringComparison.OrdinalIgnoreCase) || m.Address == text).ToList();
        var live = named.FindAll(static m => m.State != MemberState.Failed);
        return view.Members.GetValueOrDefault(text) ?? ((live.Count > 0 ? live : named) is [var member] ? member : null);
    }

    /// <summary>Whether a member stops taking the calls of its role when its tags change.</summary>
    public static bool LeavesRole(MemberInfo member, TagsRequest request)
    {
        var tags = member.Tags.Where(t => !request.Remove.Contains(t.Key) && !request.Set.ContainsKey(t.Key)).Concat(request.Set).ToDictionary();
        return !(member with { Tags = tags, IsDraining = MemberConditions.IsDraining(tags) }).TakesCalls()
            || (MemberConditions.RoleOf(member.Tags) is { } role && role != MemberConditions.RoleOf(tags));
    }

    /// <summary>Prints the warning if the member is the last one. At a terminal, waits for Ctrl+C for a moment.</summary>
    public static async Task WarnAsync(ClusterView view, MemberInfo member, ToolConsole console, CancellationToken cancellationToken)
    {
        if (ClusterRole.FindAll(view).Find(r => r.FindLast()?.Id == member.Id) is not { } role)
        {
            return;
        }

        await console.Error.WriteLineAsync($"rpcnet: warning: {role.WarnOfLoss(member)}.", CancellationToken.None).ConfigureAwait(false);
        if (console.IsErrorTerminal && console.IsTerminal)
        {
            await console.Error.WriteLineAsync($"Continuing in {Words.For(Grace)}. Press Ctrl+C to cancel.", CancellationToken.None)
                .ConfigureAwait(false);
            await Task.Delay(Grace, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }
}
