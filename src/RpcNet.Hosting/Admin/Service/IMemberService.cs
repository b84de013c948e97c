using Nerdbank.MessagePack;

namespace RpcNet.Hosting.Admin;

/// <summary>What members tell and ask each other to answer for the whole cluster. Only members can call it.</summary>
[RpcService("rpcnet.Member")]
internal interface IMemberService
{
    /// <summary>Returns what only this member knows.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<MemberReport> ReportAsync(ReportRequest request, CancellationToken cancellationToken = default);

    /// <summary>Changes this member, for somebody who has asked another one.</summary>
    ValueTask<ActionResult> ApplyAsync(MemberAction action, CancellationToken cancellationToken = default);
}

/// <summary>What to report.</summary>
internal sealed record ReportRequest
{
    /// <summary>Whether to report the calls.</summary>
    [Key(0)]
    public bool Traffic { get; init; }

    /// <summary>Where the last report's events ended.</summary>
    [Key(1)]
    public long EventCursor { get; init; }

    /// <summary>Asks a member of 0.6 for no samples.</summary>
    [Key(2)]
    public long SampleCursor { get; init; } = long.MaxValue;

    /// <summary>Whether to report what the member knows of others as well, for an observer that joined later.</summary>
    [Key(3)]
    public bool History { get; init; }

    /// <summary>The version of <see cref="MemberReport.Away"/> that the asker has, or 0; null if it doesn't want the list.</summary>
    [Key(4)]
    public long? AwayVersion { get; init; }

    /// <summary>Whether to report <see cref="MemberReport.Recent"/>.</summary>
    [Key(5)]
    public bool Recent { get; init; }

    /// <summary>Whether nobody needs the counts since the start, which 0.6 subtracts. A member of 0.6 sends them anyway.</summary>
    [Key(6)]
    public bool SkipsTotals { get; init; }
}

/// <summary>What a member says about itself.</summary>
internal sealed record MemberReport
{
    [Key(0)]
    public DateTimeOffset StartedAt { get; init; }

    [Key(1)]
    public int InFlight { get; init; }

    /// <summary>The version of the application.</summary>
    [Key(2)]
    public string? Version { get; init; }

    [Key(3)]
    public string? RpcNetVersion { get; init; }

    [Key(4)]
    public List<AdminEvent> Events { get; init; } = [];

    [Key(5)]
    public long EventCursor { get; init; }

    /// <summary>All calls since the process started; null unless the request asks for them.</summary>
    [Key(6)]
    public List<MethodTraffic>? Methods { get; init; }

    /// <inheritdoc cref="CallSample"/>
    [Key(7)]
    public List<CallSample> Samples { get; init; } = [];

    /// <inheritdoc cref="CallSample"/>
    [Key(8)]
    public long SampleCursor { get; init; }

    /// <summary>The members to which this one sends no calls at the moment because too many failed or took too long.</summary>
    [Key(9)]
    public List<Ejection> Ejections { get; init; } = [];

    /// <summary>How long ago other members failed, by their ids. Only if the request asks for the history.</summary>
    [Key(10)]
    public Dictionary<string, TimeSpan> Failures { get; init; } = [];

    /// <summary>Like <see cref="Methods"/>, for the calls that the member made.</summary>
    [Key(11)]
    public List<MethodTraffic>? OwnCalls { get; init; }

    [Key(12)]
    public DrainReport? Drain { get; init; }

    /// <summary>The last tags of failed members, by their ids. Only if the request asks for the history.</summary>
    [Key(13)]
    public Dictionary<string, Dictionary<string, string>>? FailedTags { get; init; }

    /// <summary>The singletons that the member can run; null if there are none.</summary>
    [Key(14)]
    public List<SingletonInfo>? Singletons { get; init; }

    /// <inheritdoc cref="MemberInfo.TopicProblem"/>
    [Key(15)]
    public string? TopicProblem { get; init; }

    [Key(16)]
    public List<LoadInfo>? Loads { get; init; }

    [Key(17)]
    public List<string>? MissedRoles { get; init; }

    [Key(18)]
    public CanaryInfo? Canary { get; init; }

    /// <inheritdoc cref="MemberInfo.Memory"/>
    [Key(19)]
    public MemoryInfo? Memory { get; init; }

    /// <summary>Null if the asker has the list, or the member accepts no agents.</summary>
    [Key(20)]
    public AwayList? Away { get; init; }

    /// <summary>Null unless the request asks for recent calls, and if the member has 0.6.</summary>
    [Key(21)]
    public Traffic? Recent { get; init; }
}

/// <summary>Whether a member is draining. The observer may hear that from the member before gossip brings it.</summary>
internal sealed record DrainReport
{
    [Key(0)]
    public bool IsDraining { get; init; }

    /// <summary>When the member was last drained or resumed; null if it's still as it started.</summary>
    [Key(1)]
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>The version of the member's tags.</summary>
    [Key(2)]
    public ulong Incarnation { get; init; }
}

/// <summary>A decision to send no calls to a member for a while.</summary>
internal sealed record Ejection
{
    /// <summary>The id of the member that gets no calls.</summary>
    [Key(0)]
    public required string Member { get; init; }

    [Key(1)]
    public required string Reason { get; init; }

    [Key(2)]
    public DateTimeOffset Until { get; init; }

    [Key(3)]
    public DateTimeOffset? Since { get; init; }
}

/// <summary>A change to a member.</summary>
internal sealed record MemberAction
{
    [Key(0)]
    public MemberActionKind Kind { get; init; }

    /// <summary>Who wants it, for the log.</summary>
    [Key(1)]
    public required string By { get; init; }

    [Key(2)]
    public Dictionary<string, string> SetTags { get; init; } = [];

    [Key(3)]
    public List<string> RemoveTags { get; init; } = [];

    /// <summary>The name of the agent to forget.</summary>
    [Key(4)]
    public string? Agent { get; init; }

    /// <summary>The id of the call to cancel.</summary>
    [Key(5)]
    public string? Call { get; init; }
}

internal enum MemberActionKind
{
    Drain = 1,
    Resume = 2,
    Evict = 3,
    SetTags = 4,
    ForgetAgent = 5,
    CancelCall = 6,
}
