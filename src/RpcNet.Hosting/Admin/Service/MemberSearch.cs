using RpcNet.Cluster;
using RpcNet.Input;

namespace RpcNet.Hosting.Admin;

/// <summary>Finds the member that somebody means.</summary>
internal static class MemberSearch
{
    private const int MaxSuggestions = 5;

    /// <summary>Finds a member by its id, name or address. An id counts more than a name, and a live member more than a failed one.</summary>
    /// <exception cref="RpcFaultException">NotFound with similar names, or InvalidArgument if several members have the name.</exception>
    public static ClusterMember Find(IReadOnlyCollection<ClusterMember> members, string text)
    {
        if (members.FirstOrDefault(m => m.Id.Value == text) is { } exact)
        {
            return exact;
        }

        var named = members.Where(m => m.Name.Equals(text, StringComparison.OrdinalIgnoreCase) || m.Id.Value.Equals(text, StringComparison.OrdinalIgnoreCase) || m.Address.ToString() == text)
            .ToList();
        var live = named.FindAll(static m => m.State != MemberState.Failed);
        return (live.Count > 0 ? live : named) switch
        {
            [var member] => member,
            [] => throw new RpcFaultException(RpcStatusCode.NotFound, $"No member is called '{text}'. {Suggest(members, text)}"),
            var several => throw new RpcFaultException(
                RpcStatusCode.InvalidArgument, $"Several members are called '{text}'. Use an id: {string.Join(", ", several.Select(static m => m.Id))}"),
        };
    }

    private static string Suggest(IReadOnlyCollection<ClusterMember> members, string text)
    {
        // Callers choose the text, and the time grows with its length.
        var start = text.Length > NodeId.MaxLength ? text[..NodeId.MaxLength] : text;
        var names = members.Select(static m => m.Name).Concat(members.Select(static m => m.Id.Value)).Distinct(StringComparer.Ordinal)
            .Select(n => (Name: n, Distance: EditDistance.Between(n, start))).OrderBy(static n => n.Distance).ToList();
        var similar = names.FindAll(n => n.Distance <= Math.Max(2, text.Length / 3) || n.Name.Contains(text, StringComparison.OrdinalIgnoreCase));
        return similar.Count > 0
            ? $"Did you mean {string.Join(" or ", similar.Take(MaxSuggestions).Select(static n => n.Name))}?"
            : $"There are {members.Count} members, such as {string.Join(", ", members.Take(MaxSuggestions).Select(static m => m.Name))}.";
    }
}
