using System.Text.Json.Serialization;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What is new for the page. Times are milliseconds since 1970, and durations are milliseconds.</summary>
internal sealed record PageUpdate
{
    /// <summary>Whether this replaces what the page knows. Otherwise it adds to it.</summary>
    public bool IsComplete { get; init; }

    public long Time { get; init; }

    /// <summary>The id of the member that answers.</summary>
    public string? Observer { get; init; }

    public bool HasQuorum { get; init; }

    /// <summary>Why there's no news; null if all is well.</summary>
    public string? Problem { get; init; }

    public IEnumerable<PageMember>? Members { get; init; }

    public IEnumerable<string>? Removed { get; init; }

    public IEnumerable<PageEvent>? Events { get; init; }

    public PageTraffic? Traffic { get; init; }

    public PageSummary? Summary { get; init; }
}

/// <summary>A member, with what a row shows.</summary>
internal sealed record PageMember
{
    public required string Id { get; init; }

    public required string Name { get; init; }

    /// <summary>A <see cref="MemberCondition"/> in lower case.</summary>
    public required string State { get; init; }

    /// <summary>When the member got into <see cref="State"/>; null if nobody knows.</summary>
    public long? StateSince { get; init; }

    /// <summary>When its process started, unless it's failed or suspect.</summary>
    public long Since { get; init; }

    public string? Address { get; init; }

    public bool IsDraining { get; init; }

    public string? Ejected { get; init; }

    public long? EjectedUntil { get; init; }

    public double? Phi { get; init; }

    public int? InFlight { get; init; }

    public double? RoundTrip { get; init; }

    public string? Version { get; init; }

    public string? RpcNetVersion { get; init; }

    public string? Problem { get; init; }

    public required Dictionary<string, string> Tags { get; init; }

    public static PageMember From(MemberInfo member) => new()
    {
        Id = member.Id,
        Name = member.Name,
        State = member.GetCondition().ToWord(),
        StateSince = member.GetConditionSince()?.ToUnixTimeMilliseconds(),
        Since = member.Since.ToUnixTimeMilliseconds(),
        Address = member.Address,
        IsDraining = member.IsDraining,
        Ejected = member.Ejected,
        EjectedUntil = member.EjectedUntil?.ToUnixTimeMilliseconds(),
        Phi = member.Phi,
        InFlight = member.InFlight,
        RoundTrip = member.RoundTrip?.TotalMilliseconds,
        Version = member.Version,
        RpcNetVersion = member.RpcNetVersion,
        Problem = member.Problem,
        Tags = member.Tags,
    };
}

/// <summary>An event of the timeline.</summary>
internal sealed record PageEvent
{
    public long Time { get; init; }

    /// <summary>An <see cref="AdminEventKind"/> in lower case.</summary>
    public required string Kind { get; init; }

    public string? Member { get; init; }

    public required string Observer { get; init; }

    public required string Text { get; init; }

    /// <summary>The member's tags until then.</summary>
    public Dictionary<string, string>? Tags { get; init; }

    public static PageEvent From(AdminEvent e) => new()
    {
        Time = e.Time.ToUnixTimeMilliseconds(),
        Kind = e.Kind.ToString().ToLowerInvariant(),
        Member = e.Member,
        Observer = e.Observer,
        Text = e.Text,
        Tags = e.Tags,
    };
}

/// <summary>The answer to a change of a member, or why it failed.</summary>
internal sealed record PageResult(string Text);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(PrintableConverter)])]
[JsonSerializable(typeof(PageUpdate))]
[JsonSerializable(typeof(PageResult))]
[JsonSerializable(typeof(PageAction))]
internal sealed partial class PageJson : JsonSerializerContext;
