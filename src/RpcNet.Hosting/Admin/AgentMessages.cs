using Nerdbank.MessagePack;

namespace RpcNet.Hosting.Admin;

/// <summary>The agents that are new or have changed, the ids of those that have gone, and why the list may be incomplete.</summary>
internal sealed record AgentUpdate(
    [property: Key(0)] List<AgentInfo> Changed, [property: Key(1)] List<string> Removed, [property: Key(2)] string? Problem)
{
    /// <summary>All agents that are away; null if they haven't changed.</summary>
    [Key(3)]
    public List<KnownAgent>? Away { get; init; }
}

/// <summary>One process of an agent. While it moves between members, it has no member, address or time.</summary>
internal sealed record AgentInfo(
    [property: Key(0)] string Id,
    [property: Key(1)] string Name,
    [property: Key(2)] string? Member,
    [property: Key(3)] string? Address,
    [property: Key(4)] DateTimeOffset? Since,
    [property: Key(5)] Dictionary<string, string> Tags)
{
    public string State => Member is null ? "absent" : "connected";

    /// <summary>Null while the agent is absent.</summary>
    [Key(6)]
    public DateTimeOffset? CertificateExpires { get; init; }

    /// <summary>When the renewal of the certificate becomes overdue.</summary>
    [Key(7)]
    public DateTimeOffset? RenewBy { get; init; }
}

/// <summary>An agent as it was when it was last seen. It's away if none of its processes is connected.</summary>
internal sealed record KnownAgent
{
    /// <summary>In front of a name, it tells the agent from a member with the same name.</summary>
    public const string Prefix = "agents:name=";

    /// <summary>The agent's name, or a key of AllowedTags for which no agent has been seen.</summary>
    [Key(0)]
    public required string Name { get; init; }

    /// <summary>Whether somebody should look for it. Otherwise it has stopped, and nobody expects it.</summary>
    [Key(1)]
    public bool IsMissing { get; init; }

    /// <summary>Whether it has said that it stops.</summary>
    [Key(2)]
    public bool HasStopped { get; init; }

    /// <summary>Null while it's connected, and if no running member has seen it.</summary>
    [Key(3)]
    public DateTimeOffset? LastSeen { get; init; }

    [Key(4)]
    public string? Member { get; init; }

    [Key(5)]
    public string? Address { get; init; }

    [Key(6)]
    public Dictionary<string, string>? Tags { get; init; }

    [Key(7)]
    public DateTimeOffset? CertificateExpires { get; init; }

    /// <summary>Why a member has refused it since.</summary>
    [Key(8)]
    public string? Refusal { get; init; }

    /// <summary>Whether it has relied on a key of AllowedTags. Removing that key takes it off the list.</summary>
    [Key(9)]
    public bool HadKey { get; init; }

    public string State => IsMissing ? "missing" : "stopped";
}

/// <summary>The agents that one member knows to be away. The version grows with each change.</summary>
internal sealed record AwayList([property: Key(0)] long Version, [property: Key(1)] List<KnownAgent> Agents);
