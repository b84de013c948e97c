using System.Collections.Concurrent;

namespace RpcNet.Cluster.Topics;

/// <summary>A topic of this member, and the members that have the same name for another type.</summary>
/// <param name="value">The name on the wire.</param>
/// <param name="type">The type that the name was taken from; null if the application has chosen the name.</param>
internal sealed class TopicName(string value, string? type)
{
    public string Value => value;

    public string? Type => type;

    /// <summary>What <see cref="FindClash"/> has said to each feed that is linked to its member.</summary>
    public ConcurrentDictionary<object, string> Clashes { get; } = new();

    /// <returns>What is wrong, and what to do about it; null if nothing is. All members use the same words.</returns>
    public string? FindClash(string otherType) =>
        type is null || otherType == "" || otherType == type ? null : RpcText.ToPrintable(
            $"The topic {value} has two types, {string.Join(" and ", new[] { type, otherType }.Order(StringComparer.Ordinal))}; "
            + "pass a name to AddClusterTopic, the same for both if that's intended");
}
