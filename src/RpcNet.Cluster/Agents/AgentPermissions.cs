using RpcNet.Input;

namespace RpcNet.Cluster.Agents;

/// <summary>Decides which tags an agent may claim.</summary>
/// <param name="allowedTags">The lists of tags by the names of agents.</param>
/// <param name="maxAgents">How many agents a member holds.</param>
/// <param name="isDevelopment">Whether an empty list allows all tags except "capacity". Otherwise it allows none.</param>
internal sealed class AgentPermissions(IDictionary<string, string> allowedTags, int maxAgents, bool isDevelopment = false)
{
    private const string Setting = "RpcNet:AcceptedAgents:AllowedTags";

    /// <summary>The key that matches all agents.</summary>
    public const string Everyone = "*";

    private readonly ILookup<string, string> _keys = allowedTags.Keys.ToLookup(static key => key, StringComparer.OrdinalIgnoreCase);

    public int MaxAgents => maxAgents;

    public bool IsDevelopment => isDevelopment;

    public IReadOnlyList<string> Keys { get; } = [.. allowedTags.Keys];

    /// <summary>Splits a list such as "gpu, zone=office" into names and values.</summary>
    public static IEnumerable<string[]> Split(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(static entry => entry.Split('=', 2, StringSplitOptions.TrimEntries));

    /// <summary>Returns the keys that apply to an agent. There can be thousands, so it doesn't try each.</summary>
    public IEnumerable<string> FindKeys(string name)
    {
        var patterns = Enumerable.Range(0, name.Length + 1).Select(length => $"{name.AsSpan(0, length)}*");
        return _keys.Count == 0 ? [] : patterns.Append(name).SelectMany(key => _keys[key]);
    }

    /// <returns>Why the agent may not have its tags; null if it may.</returns>
    public string? RefuseTags(AgentRecord agent) => RefuseTags(agent.Name, agent.Tags);

    /// <inheritdoc cref="RefuseTags(AgentRecord)"/>
    public string? RefuseTags(string name, IEnumerable<KeyValuePair<string, string>> tags)
    {
        // An application may change the dictionary itself.
        var allowed = allowedTags.Where(r => Matches(r.Key, name)).SelectMany(static r => Split(r.Value)).ToList();
        var isRestricted = !isDevelopment || allowedTags.Count > 0;
        foreach (var (tag, values) in tags)
        {
            var isAllowed = isRestricted ? values.Split(',').All(value => IsListed(tag, value)) : !IsSame(tag, "capacity");
            if (!isAllowed)
            {
                return $"'{name}' may not claim the tag {tag}={values}. If it should, add the tag to {Setting}:{name} "
                    + "on the members that accept agents";
            }
        }

        return null;

        bool IsListed(string tag, string value) => allowed.Exists(a => IsSame(a[0], tag) && (a is [_] || TagText.AreEqual(a[1], value)));
    }

    private static bool Matches(string key, string name) =>
        key.EndsWith('*') ? name.StartsWith(key.AsSpan(..^1), StringComparison.OrdinalIgnoreCase) : IsSame(key, name);

    private static bool IsSame(string tag, string other) => tag.Equals(other, StringComparison.OrdinalIgnoreCase);
}
