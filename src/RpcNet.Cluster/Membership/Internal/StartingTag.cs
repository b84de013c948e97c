using System.Collections.Frozen;
using RpcNet.Balancing;
using RpcNet.Cluster.Swim;
using RpcNet.Input;

namespace RpcNet.Cluster.Membership;

/// <summary>The tag of a member whose host is starting. It's kept apart from the application's tags, so that neither overwrites the other.</summary>
internal static class StartingTag
{
    /// <summary>Whether it's the host's tag, which an application may have copied from the local member.</summary>
    public static bool Matches(KeyValuePair<string, string> tag) => tag is { Key: StateTags.Starting, Value: StateTags.HoldsCalls };

    /// <summary>Adds the tag, unless the application has its own or there's no room. The server makes callers wait without it too.</summary>
    public static FrozenDictionary<string, string> AddTo(FrozenDictionary<string, string> tags, int maxBytes)
    {
        if (tags.ContainsKey(StateTags.Starting))
        {
            return tags;
        }

        var marked = TagText.Freeze(tags.Append(new(StateTags.Starting, StateTags.HoldsCalls)));
        return SwimCodec.MeasureTags(marked) <= maxBytes ? marked : tags;
    }
}
