using Nerdbank.MessagePack;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>Single calls that members handle. If there are many, each method of each member has its share of the lists.</summary>
internal sealed record CallLists
{
    /// <summary>Lists of this length fit into a message with the default limit.</summary>
    public const int MaxCalls = 2000;

    /// <summary>The calls that go on, oldest first.</summary>
    [Key(0)]
    public List<CallInfo> Running { get; init; } = [];

    /// <summary>The failures of the last hour, newest first.</summary>
    [Key(1)]
    public List<CallInfo> Failed { get; init; } = [];

    /// <summary>The number of all calls that go on.</summary>
    [Key(2)]
    public int RunningCount { get; init; }

    /// <summary>The ids of the live members whose calls are missing, because they don't answer or are too old to list them.</summary>
    [Key(3)]
    public List<string>? Unlisted { get; init; }

    /// <summary>Joins the lists of several members.</summary>
    /// <param name="most">The most calls in each list.</param>
    public static CallLists Join(IReadOnlyCollection<CallLists> lists, int most) => new()
    {
        Running = FairSample.Take(
            lists.SelectMany(static l => l.Running).OrderByDescending(static c => c.Age), static c => (c.Member, c.Method), most),
        Failed = FairSample.Take(
            lists.SelectMany(static l => l.Failed).OrderBy(static c => c.Age), static c => (c.Member, c.Method, c.Status), most),
        RunningCount = lists.Sum(static l => l.RunningCount),
    };

    public string DescribeRunning() => RunningCount switch
    {
        0 => "No call is in progress",
        _ when RunningCount > Running.Count => $"{Running.Count} of {RunningCount} calls in progress, the oldest of each method and member",
        _ => $"{Wording.Count(RunningCount, "call")} in progress, oldest first",
    };

    public string DescribeFailed() => Failed is [] ? "No call has failed in the last hour" : "Recent failures, newest first";
}

/// <summary>A call at a member, without its contents.</summary>
internal sealed record CallInfo
{
    /// <summary>Unique at its member.</summary>
    [Key(0)]
    public required string Id { get; init; }

    /// <summary>The id of the member that handles the call.</summary>
    [Key(1)]
    public required string Member { get; init; }

    [Key(2)]
    public required string Method { get; init; }

    /// <summary>The time since the call arrived, or since it failed. Unlike a time of day, it doesn't depend on the member's clock.</summary>
    [Key(3)]
    public TimeSpan Age { get; init; }

    [Key(4)]
    public string? User { get; init; }

    /// <summary>The calling member's id, or the caller's address.</summary>
    [Key(5)]
    public string? Caller { get; init; }

    /// <summary>Null if neither the caller nor the member traces the call.</summary>
    [Key(6)]
    public string? TraceId { get; init; }

    /// <summary>"waiting", "running" or "cancelled"; null for a failed call.</summary>
    [Key(7)]
    public string? State { get; init; }

    /// <summary>Null while the call goes on.</summary>
    [Key(8)]
    public RpcStatusCode? Status { get; init; }

    /// <summary>Null while the call goes on, and if it was refused.</summary>
    [Key(9)]
    public TimeSpan? Duration { get; init; }
}

/// <summary>Which call to cancel.</summary>
internal sealed record CancelRequest
{
    /// <summary>The member's id, name or address.</summary>
    [Key(0)]
    public required string Member { get; init; }

    /// <inheritdoc cref="ActionRequest.OnBehalfOf"/>
    [Key(1)]
    public string? OnBehalfOf { get; init; }

    /// <summary>The call's <see cref="CallInfo.Id"/>.</summary>
    [Key(2)]
    public required string Call { get; init; }
}
