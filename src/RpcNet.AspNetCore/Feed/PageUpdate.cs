using System.Text.Json.Serialization;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>What is new for the page. Times are milliseconds since 1970, and durations are milliseconds.</summary>
internal sealed record PageUpdate
{
    /// <summary>Whether this replaces what the page knows. Otherwise it adds to it.</summary>
    public bool IsComplete { get; init; }

    public long Time { get; init; }

    /// <summary>How long this server has had the data. A browser that connects later must not take it for new.</summary>
    public long Age { get; init; }

    /// <inheritdoc cref="ClusterUpdate.EventsSince"/>
    public long EventsSince { get; init; }

    /// <summary>The id of the member that answers.</summary>
    public string? Observer { get; init; }

    public bool HasQuorum { get; init; }

    /// <summary>Why there's no news; null if all is well.</summary>
    public string? Problem { get; init; }

    public IEnumerable<PageMember>? Members { get; init; }

    public IEnumerable<string>? Removed { get; init; }

    public IEnumerable<PageEvent>? Events { get; init; }

    /// <summary>Their times are in ISO 8601.</summary>
    public AgentUpdate? Agents { get; init; }

    public PageTraffic? Traffic { get; init; }

    public PageSummary? Summary { get; init; }
}

/// <summary>A member, with what a row shows.</summary>
internal sealed class PageMember(MemberInfo member)
{
    public string Id => member.Id;

    public string Name => member.Name;

    /// <summary>A <see cref="MemberCondition"/> in lower case.</summary>
    public string State => member.GetCondition().ToWord();

    /// <summary>When the member got into <see cref="State"/>; null if nobody knows.</summary>
    public long? StateSince => member.GetConditionSince()?.ToUnixTimeMilliseconds();

    /// <summary>When its process started, unless it's failed or suspect.</summary>
    public long Since => member.Since.ToUnixTimeMilliseconds();

    public string? Address => member.Address;

    public bool IsDraining => member.IsDraining;

    public string? Ejected => member.Ejected;

    public long? EjectedUntil => member.EjectedUntil?.ToUnixTimeMilliseconds();

    public double? Phi => member.Phi;

    public int? InFlight => member.InFlight;

    public double? RoundTrip => member.RoundTrip?.TotalMilliseconds;

    public string? Version => member.Version;

    public string? RpcNetVersion => member.RpcNetVersion;

    public string? Problem => member.Problem;

    public Dictionary<string, string> Tags => member.Tags;
}

/// <summary>An event of the timeline.</summary>
internal sealed class PageEvent(AdminEvent e)
{
    public long Time => e.Time.ToUnixTimeMilliseconds();

    /// <summary>An <see cref="AdminEventKind"/> in lower case.</summary>
    public string Kind => e.Kind.ToString().ToLowerInvariant();

    public string? Member => e.Member;

    public string Observer => e.Observer;

    public string Text => e.Text;

    /// <summary>The member's tags until then.</summary>
    public Dictionary<string, string>? Tags => e.Tags;
}

/// <summary>The answer to a change of a member, or why it failed.</summary>
internal sealed record PageResult(string Text);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(PrintableConverter)])]
[JsonSerializable(typeof(PageUpdate))]
[JsonSerializable(typeof(PageResult))]
[JsonSerializable(typeof(PageAction))]
internal sealed partial class PageJson : JsonSerializerContext;
