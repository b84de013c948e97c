using System.Collections.Frozen;
using System.Net;
using RpcNet.Input;

namespace RpcNet.Cluster;

/// <summary>A member of the cluster, as the local node knew it at one moment. Immutable.</summary>
public sealed record ClusterMember
{
    /// <summary>The tag that holds a node's human-readable name.</summary>
    public const string LabelTag = "label";

    /// <summary>The node's id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>Grows whenever the node's process restarts; see <see cref="NodeIdentity"/>.</summary>
    public required ulong Generation { get; init; }

    /// <summary>
    /// The version of <see cref="Tags"/> and <see cref="Address"/> within the generation. Only the node itself raises it: to
    /// refute an accusation or to publish new tags.
    /// </summary>
    public required ulong Incarnation { get; init; }

    /// <summary>The node's address. Calls and gossip use the same port.</summary>
    public required IPEndPoint Address { get; init; }

    /// <summary>What the node says about itself. Names are found in any case, unless two of them differ only in case.</summary>
    public FrozenDictionary<string, string> Tags { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The member's state, as far as the local node knows.</summary>
    public MemberState State { get; init; }

    /// <summary>Whether this is the local node.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Id and generation together.</summary>
    public NodeIdentity Identity => new(Id, Generation);

    /// <summary>The name to display: the tag <see cref="LabelTag"/> if the node has one, otherwise its id.</summary>
    public string Name => Tags.TryGetValue(LabelTag, out var label) ? label : Id.Value;

    /// <summary>Whether the node says who it is in SETTINGS, and serves links. A node without a host doesn't.</summary>
    internal bool NamesItself { get; init; }

    internal bool AcceptsAgents { get; init; }

    /// <summary>Null if the application has created this object.</summary>
    internal string? ClusterName { get; init; }

    /// <summary>The value of a tag, or null when the node has no such tag.</summary>
    public string? GetTag(string key) => Tags.GetValueOrDefault(key);

    /// <summary>Whether the node has the tag with this value. Case counts, except in true and false.</summary>
    public bool HasTag(string key, string value) =>
        Tags.TryGetValue(key, out var actual) && value is not null && TagText.AreEqual(actual, value);

    /// <inheritdoc/>
    public override string ToString() => $"{Name} ({Identity} at {Address}, {State})";
}
