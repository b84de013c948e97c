using System.Collections.Frozen;
using RpcNet.Balancing;
using RpcNet.Cluster.Swim;
using RpcNet.Input;

namespace RpcNet.Cluster.Membership;

/// <summary>The tag that lists a member's failing health checks. Like <see cref="StartingTag"/>, it belongs to the host.</summary>
internal static class UnhealthyTag
{
    /// <summary>Adds as many names as there's room for. Returns the same tags if none fails, or if not even the key fits.</summary>
    public static FrozenDictionary<string, string> AddTo(FrozenDictionary<string, string> tags, string[] failing, int maxBytes)
    {
        if (failing.Length == 0)
        {
            return tags;
        }

        for (var count = failing.Length; count >= 0; count--)
        {
            string[] names = count == failing.Length ? failing : [.. failing[..count], "..."];
            var marked = TagText.Freeze(new Dictionary<string, string>(tags) { [StateTags.Unhealthy] = string.Join(", ", names) });
            if (SwimCodec.MeasureTags(marked) <= maxBytes)
            {
                return marked;
            }
        }

        return tags;
    }
}
