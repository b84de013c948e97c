using Nerdbank.MessagePack;
using RpcNet.Cluster;
using RpcNet.Framing;
using RpcNet.Input;

namespace RpcNet.Hosting.Admin;

/// <summary>What somebody wants to watch, besides the members.</summary>
internal sealed record WatchRequest
{
    /// <summary>Whether the stream continues with changes. Otherwise it ends after the first message.</summary>
    [Key(0)]
    public bool Follow { get; init; }

    /// <summary>The shortest time between two messages.</summary>
    [Key(1)]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether to send what happened in the last hour, and then each new event.</summary>
    [Key(2)]
    public bool Events { get; init; }

    /// <summary>Whether to send the recent calls. The first message may have none yet, so this needs <see cref="Follow"/>.</summary>
    [Key(3)]
    public bool Traffic { get; init; }

    /// <summary>Whether to send the agents. There can be thousands.</summary>
    [Key(4)]
    public bool Agents { get; init; }

    /// <summary>The most running calls, and the most failures, to list with the <see cref="Traffic"/>.</summary>
    /// <remarks>With 0, as from the tool of 0.6, no row is a window, so that the watcher can add the rows up.</remarks>
    [Key(5)]
    public int Calls { get; init; }
}

/// <summary>
/// What is new since the last message. The first one has all members. <see cref="ClusterView"/> adds them up.
/// </summary>
internal sealed record ClusterUpdate
{
    [Key(0)]
    public DateTimeOffset Time { get; init; }

    /// <summary>The id of the member that answers.</summary>
    [Key(1)]
    public required string Observer { get; init; }

    /// <summary>Whether the observer's side of the cluster has the quorum.</summary>
    [Key(2)]
    public bool HasQuorum { get; init; }

    /// <summary>Members that are new or have changed.</summary>
    [Key(3)]
    public List<MemberInfo> Members { get; init; } = [];

    /// <summary>The ids of members that have left, or were forgotten.</summary>
    [Key(4)]
    public List<string> Removed { get; init; } = [];

    /// <summary>New events, in the order of their times.</summary>
    [Key(5)]
    public List<AdminEvent> Events { get; init; } = [];

    /// <summary>The recent calls; null if the members haven't been asked again since the last message.</summary>
    [Key(6)]
    public Traffic? Traffic { get; init; }

    /// <summary>The cluster's name.</summary>
    [Key(7)]
    public string? Cluster { get; init; }

    /// <summary>The observer's environment, such as Production.</summary>
    [Key(8)]
    public string? Environment { get; init; }

    /// <summary>The roles that have lost a member in the last hour. They may have none left.</summary>
    [Key(9)]
    public List<string>? FormerRoles { get; init; }

    /// <summary>Null if there's no news about agents.</summary>
    [Key(10)]
    public AgentUpdate? Agents { get; init; }

    /// <summary>Earlier events may be missing, because no member that was asked remembers them. Null from a member with 0.6.</summary>
    [Key(11)]
    public DateTimeOffset? EventsSince { get; init; }
}

/// <summary>A member. What only the member itself can tell is missing until it has answered the observer.</summary>
internal sealed record MemberInfo
{
    [Key(0)]
    public required string Id { get; init; }

    /// <summary>The name to display: the tag "label", or the id.</summary>
    [Key(1)]
    public required string Name { get; init; }

    /// <summary>Grows when the member's process restarts.</summary>
    [Key(2)]
    public ulong Generation { get; init; }

    /// <summary>Null if the member failed before the observer joined.</summary>
    [Key(3)]
    public string? Address { get; init; }

    [Key(4)]
    public MemberState State { get; init; }

    /// <summary>When the member got into <see cref="State"/>, or earlier; for a live one, when its process started.</summary>
    [Key(5)]
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether other members send it no new calls because it's draining.</summary>
    [Key(6)]
    public bool IsDraining { get; init; }

    /// <summary>Who sends this member no calls for a while, and why; null if nobody does that.</summary>
    [Key(7)]
    public string? Ejected { get; init; }

    /// <summary>How likely it has failed. 0 up to 1, which is normal between two heartbeats; null where the observer doesn't monitor the member.</summary>
    [Key(8)]
    public double? Phi { get; init; }

    /// <summary>The calls in progress.</summary>
    [Key(9)]
    public int? InFlight { get; init; }

    /// <summary>The time between the observer's question and the answer.</summary>
    [Key(10)]
    public TimeSpan? RoundTrip { get; init; }

    [Key(11)]
    public Dictionary<string, string> Tags { get; init; } = [];

    /// <summary>The version of the application.</summary>
    [Key(12)]
    public string? Version { get; init; }

    [Key(13)]
    public string? RpcNetVersion { get; init; }

    /// <summary>Why the observer doesn't know what only the member can tell; null if it does, or hasn't asked yet.</summary>
    [Key(14)]
    public string? Problem { get; init; }

    /// <summary>When the member gets calls again after it was ejected.</summary>
    [Key(15)]
    public DateTimeOffset? EjectedUntil { get; init; }

    /// <summary>When the member was last drained or resumed; null if it never was, or nobody knows.</summary>
    [Key(16)]
    public DateTimeOffset? DrainChangedAt { get; init; }

    /// <summary>When the member was ejected; null if it isn't, or nobody knows.</summary>
    [Key(17)]
    public DateTimeOffset? EjectedSince { get; init; }

    /// <summary>The singletons that the member can run; null if there are none, or it hasn't answered.</summary>
    [Key(18)]
    public List<SingletonInfo>? Singletons { get; init; }

    /// <summary>Whether the member's server says which member it is.</summary>
    [Key(19)]
    public bool NamesItself { get; init; }

    /// <summary>What is wrong with a topic that the member reads; null if nothing is.</summary>
    [Key(20)]
    public string? TopicProblem { get; init; }

    /// <summary>The methods that are busy or have slots; null if there are none.</summary>
    [Key(21)]
    public List<LoadInfo>? Loads { get; init; }

    /// <summary>The roles that the member or its director's clients call, and whose members have gone.</summary>
    [Key(22)]
    public List<string>? MissedRoles { get; init; }

    /// <summary>How the member divides the calls that it makes.</summary>
    [Key(23)]
    public CanaryInfo? Canary { get; init; }

    /// <summary>Whether the member holds the connections of agents.</summary>
    [Key(24)]
    public bool? AcceptsAgents { get; init; }

    /// <summary>The tag "zone".</summary>
    public string? Zone => TagText.Find(Tags, "zone");

    public ExpectedMember Expect(string? cluster) => new(Id, cluster, NamesItself);

    /// <summary>Null unless calls are being measured.</summary>
    [Key(25)]
    public MemoryInfo? Memory { get; init; }
}

/// <summary>A method's <see cref="RpcNet.Server.Internal.MethodLoad"/> at one member.</summary>
internal sealed record LoadInfo(
    [property: Key(0)] string Method,
    [property: Key(1)] int InFlight,
    [property: Key(2)] int Waiting,
    [property: Key(3)] int? Slots,
    [property: Key(4)] bool IsOverloaded)
{
    /// <summary>The name of the stated limit. All methods with this name share its <see cref="Slots"/>.</summary>
    [Key(5)]
    public string? Limit { get; init; }
}

/// <summary>The use of a memory budget. Whole mebibytes keep small changes from causing updates.</summary>
internal sealed record MemoryInfo([property: Key(0)] long UsedMiB, [property: Key(1)] long BudgetMiB);

internal sealed record CanaryInfo([property: Key(0)] string Tags, [property: Key(1)] double Percent);

/// <summary>What a member says about a job that runs on one member.</summary>
internal sealed record SingletonInfo
{
    [Key(0)]
    public required string Name { get; init; }

    /// <summary>Null unless the member holds the lease.</summary>
    [Key(1)]
    public long? FencingNumber { get; init; }

    /// <summary>Why the member doesn't run the job, if it knows.</summary>
    [Key(2)]
    public string? Obstacle { get; init; }

    /// <summary>What is wrong with the job at this member, even if somebody holds the lease.</summary>
    [Key(3)]
    public string? Problem { get; init; }
}

/// <summary>The calls that have ended recently, and those that go on.</summary>
internal sealed record Traffic
{
    /// <summary>A row for each method of each member that was called.</summary>
    [Key(0)]
    public List<MethodTraffic> Methods { get; init; } = [];


    /// <inheritdoc cref="CallSample"/>
    [Key(1)]
    public List<CallSample> Samples { get; init; } = [];

    /// <summary>The calls that members made: a row for each caller, target and method.</summary>
    [Key(2)]
    public List<MethodTraffic> Callers { get; init; } = [];

    /// <summary>The ids of the live members whose own calls <see cref="Callers"/> lacks.</summary>
    [Key(3)]
    public List<string>? UnmeasuredCallers { get; init; }

    /// <summary>Null unless the watcher asks for them, and if the observer has 0.6.</summary>
    [Key(4)]
    public CallLists? Calls { get; init; }
}

/// <summary>The calls of one method at one member.</summary>
internal sealed record MethodTraffic
{
    /// <summary>The id of the member that served the calls, or that made them if the row has a <see cref="Target"/>.</summary>
    [Key(0)]
    public required string Member { get; init; }

    [Key(1)]
    public required string Method { get; init; }

    /// <summary>The time in which the calls ended. Each row has its own, which fits its rate.</summary>
    [Key(2)]
    public TimeSpan Interval { get; init; }

    /// <summary>The calls by their status, including OK.</summary>
    [Key(3)]
    public Dictionary<RpcStatusCode, long> Calls { get; init; } = [];

    /// <summary>The calls by their duration. The keys are the buckets of a <see cref="RpcNet.Statistics.DurationHistogram"/>.</summary>
    [Key(4)]
    public Dictionary<int, long> Durations { get; init; } = [];

    /// <summary>What the member called, such as "cluster:role=worker"; null for calls that it served.</summary>
    [Key(5)]
    public string? Target { get; init; }

    /// <summary>Why the last call failed that needs action, if the caller's side decided that.</summary>
    [Key(6)]
    public string? Reason { get; init; }

    /// <summary>How many of <see cref="Calls"/> were refused, so they have no duration.</summary>
    [Key(7)]
    public long Refused { get; init; }

    /// <summary>The calls that are running at the end of the interval.</summary>
    [Key(8)]
    public int Running { get; init; }

    /// <summary>The calls that haven't started yet.</summary>
    [Key(9)]
    public int Waiting { get; init; }

    /// <summary>How many calls got the status Cancelled although their callers still waited.</summary>
    [Key(10)]
    public long CancelledByServer { get; init; }

    /// <summary>Null if none of the calls has failed in a way that needs action. A server's refusals don't count.</summary>
    [Key(11)]
    public AlarmInfo? Alarm { get; init; }

    /// <summary><see cref="Refused"/> by status; null for none, and if the member has 0.6.</summary>
    [Key(12)]
    public Dictionary<RpcStatusCode, long>? Refusals { get; init; }

    /// <summary>Whether the row covers the method's recent calls. Otherwise it covers only the time since the previous message.</summary>
    [Key(13)]
    public bool IsWindow { get; init; }

    public bool HasCalls => Calls.Count + Running + Waiting > 0;

    /// <summary>Returns the row without its refused calls; null if nobody knows which those are.</summary>
    public MethodTraffic? WithoutRefusals()
    {
        if (Refusals is null)
        {
            return Refused == 0 ? this : null;
        }

        var calls = Calls.Select(c => KeyValuePair.Create(c.Key, c.Value - Refusals.GetValueOrDefault(c.Key))).Where(static c => c.Value > 0);
        return this with { Calls = calls.ToDictionary(), Refused = 0, Refusals = null };
    }
}

/// <summary>The last failure of a method that needs action.</summary>
/// <param name="HasRecovered">Whether a later call has succeeded.</param>
internal sealed record AlarmInfo(
    [property: Key(0)] RpcStatusCode Status, [property: Key(1)] TimeSpan Age, [property: Key(2)] bool HasRecovered);

/// <summary>Only 0.6 sends and reads samples. It can't read a message that lacks their list.</summary>
internal sealed record CallSample([property: Key(0)] DateTimeOffset Time);

/// <summary>Something that happened in the cluster.</summary>
internal sealed record AdminEvent
{
    [Key(0)]
    public DateTimeOffset Time { get; init; }

    [Key(1)]
    public AdminEventKind Kind { get; init; }

    /// <summary>The id of the member that it's about; null if it's about several.</summary>
    [Key(2)]
    public string? Member { get; init; }

    /// <summary>The id of the member that reports it.</summary>
    [Key(3)]
    public required string Observer { get; init; }

    /// <summary>What happened, as a sentence without a full stop.</summary>
    [Key(4)]
    public required string Text { get; init; }

    /// <summary>The member's tags until then, to show the cluster as it was; null if the event isn't about its membership.</summary>
    [Key(5)]
    public Dictionary<string, string>? Tags { get; init; }
}

/// <summary>The kinds of events. A display can give unknown ones a neutral look.</summary>
internal enum AdminEventKind
{
    Other = 0,
    Joined = 1,
    Left = 2,
    Failed = 3,
    Suspected = 4,
    Recovered = 5,
    TagsChanged = 6,
    Partition = 7,
    Quorum = 8,

    /// <summary>A member stopped to send calls to another one that failed too often or was too slow.</summary>
    Ejected = 9,

    /// <summary>A member sends calls to another one again.</summary>
    Returned = 10,

    /// <summary>Somebody drained, evicted or tagged a member, or cancelled one of its calls.</summary>
    Action = 11,

    /// <summary>A method of a member is overloaded, or has begun to refuse calls for lack of room.</summary>
    Overloaded = 12,

    /// <summary>The method has room again.</summary>
    Relieved = 13,

    /// <summary>Agents have connected, stopped, or renewed their certificates.</summary>
    Agent = 14,

    /// <summary>Agents have lost their connections, and haven't come back.</summary>
    AgentMissing = 15,

    /// <summary>An agent claims a tag that it may not have.</summary>
    AgentRefused = 16,
}

/// <summary>Which member to act on.</summary>
internal sealed record ActionRequest
{
    /// <summary>The member's id, name or address.</summary>
    [Key(0)]
    public required string Member { get; init; }

    /// <summary>The user for whom the caller acts, such as a dashboard's; null for the caller itself. It's only for the log.</summary>
    [Key(1)]
    public string? OnBehalfOf { get; init; }
}

/// <summary>Which tags to change.</summary>
internal sealed record TagsRequest
{
    /// <summary>The member's id, name or address.</summary>
    [Key(0)]
    public required string Member { get; init; }

    /// <summary>The user for whom the caller acts; see <see cref="ActionRequest.OnBehalfOf"/>.</summary>
    [Key(1)]
    public string? OnBehalfOf { get; init; }

    /// <summary>The tags to set.</summary>
    [Key(2)]
    public Dictionary<string, string> Set { get; init; } = [];

    /// <summary>The keys of the tags to remove.</summary>
    [Key(3)]
    public List<string> Remove { get; init; } = [];
}

/// <summary>What an action has done.</summary>
internal sealed record ActionResult
{
    /// <summary>The id of the member.</summary>
    [Key(0)]
    public required string Member { get; init; }

    /// <summary>What the member does now, as a sentence without a full stop.</summary>
    [Key(1)]
    public required string Text { get; init; }
}
