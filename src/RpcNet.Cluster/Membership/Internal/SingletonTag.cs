using System.Collections.Frozen;
using System.Collections.Immutable;
using RpcNet.Cluster.Swim;
using RpcNet.Input;

namespace RpcNet.Cluster.Membership;

/// <summary>The tag that lists the singletons that a member runs. It's kept apart from the application's tags, like <see cref="StartingTag"/>.</summary>
internal static class SingletonTag
{
    public const string Key = "singleton";

    public static bool Lists(ClusterMember member, string name) => member.GetTag(Key)?.Split(',').Contains(name) == true;

    /// <summary>Whether a member's tags have room for a singleton.</summary>
    public static bool Fits(ClusterMember member, string name, int maxBytes) =>
        AddTo(member.Tags, ImmutableSortedDictionary<string, bool>.Empty.Add(name, true), maxBytes) != member.Tags;

    /// <summary>Adds the singletons that run, and removes those that don't: an application may have copied the tag from the local member.</summary>
    /// <returns>The same tags if there's no room.</returns>
    public static FrozenDictionary<string, string> AddTo(FrozenDictionary<string, string> tags, ImmutableSortedDictionary<string, bool> runs, int maxBytes)
    {
        if (runs.IsEmpty)
        {
            return tags;
        }

        var key = TagText.FindName(tags.Keys, Key) ?? Key;
        string[] values = [.. tags.GetValueOrDefault(key)?.Split(',').Except(runs.Keys) ?? [], .. runs.Keys.Where(name => runs[name])];
        var others = tags.Where(t => t.Key != key);
        var marked = TagText.Freeze(values.Length == 0 ? others : others.Append(new(key, string.Join(',', values))));
        return SwimCodec.MeasureTags(marked) <= maxBytes ? marked : tags;
    }
}
