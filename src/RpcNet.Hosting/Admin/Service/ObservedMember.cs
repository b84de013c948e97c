using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>What the observer knows of one process of a member. Changed only by the observer's loop, but for the answer to a question.</summary>
internal sealed class ObservedMember(ClusterMember member)
{
    /// <summary>A change of the round trip below this factor isn't worth a message.</summary>
    private const double RoundTripStep = 1.5;

    private static readonly TimeSpan ClockPrecision = TimeSpan.FromSeconds(1);

    private ClusterMember _member = member;

    public NodeIdentity Identity { get; } = member.Identity;

    /// <summary>The last answer, with when it came; null before the first.</summary>
    public Answer? Last { get; set; }

    public string? Problem { get; set; }

    public TimeSpan? RoundTrip { get; set; }

    /// <summary>Whether it has answered, or failed to.</summary>
    public bool WasAsked { get; set; }

    /// <summary>Whether a question is on its way.</summary>
    public Task Asking { get; set; } = Task.CompletedTask;

    /// <summary>The same object as long as nothing worth showing has changed, so that watchers can compare by reference.</summary>
    public MemberInfo Info { get; private set; } = new()
    {
        Id = member.Id.Value,
        Name = member.Name,
        State = member.State,
        Tags = member.Tags.ToDictionary(),
    };

    /// <param name="member">What gossip says.</param>
    /// <param name="since">When the member got into its state.</param>
    /// <param name="phi">Null unless the observer monitors the member.</param>
    /// <param name="ejections">Who has ejected it.</param>
    /// <param name="drainChangedAt">When the observer saw it being drained or resumed. The member's own report counts more.</param>
    public void Update(
        ClusterMember member, DateTimeOffset since, double? phi, IReadOnlyList<(string By, Ejection Ejection)> ejections, DateTimeOffset? drainChangedAt = null)
    {
        var tags = ReferenceEquals(member.Tags, _member.Tags) ? Info.Tags : member.Tags.ToDictionary();
        _member = member;
        var report = Last?.Report;
        since = member.State == MemberState.Alive && report is not null ? report.StartedAt : since;
        var live = member.State == MemberState.Failed ? null : report;
        var drain = report?.Drain;
        var isDraining = drain is not null && drain.Incarnation > member.Incarnation ? drain.IsDraining : MemberConditions.IsDraining(member.Tags);
        var info = Info with
        {
            Name = member.Name,
            Generation = member.Generation,
            NamesItself = member.NamesItself,
            AcceptsAgents = member.AcceptsAgents,
            Address = member.Address.Port == 0 ? null : member.Address.ToString(),
            State = member.State,
            Since = (since - Info.Since).Duration() < ClockPrecision ? Info.Since : since,
            IsDraining = isDraining,
            DrainChangedAt = drain?.IsDraining == isDraining ? drain.ChangedAt ?? (isDraining ? report!.StartedAt : null) : drainChangedAt,
            EjectedSince = ejections.Min(static e => e.Ejection.Since),
            Ejected = ejections.Count == 0 ? null : Describe(ejections),
            EjectedUntil = ejections.Count == 0 ? null : ejections.Max(static e => e.Ejection.Until),
            Phi = phi is { } value ? value <= 1 ? 0 : Math.Round(value, 1) : null,
            InFlight = report?.InFlight,
            RoundTrip = HasMoved(Info.RoundTrip, RoundTrip) ? RoundTrip : Info.RoundTrip,
            Tags = tags,
            Version = report?.Version,
            RpcNetVersion = report?.RpcNetVersion,
            Problem = Problem,
            Canary = live?.Canary,
            Memory = live?.Memory,
            TopicProblem = live?.TopicProblem,
            Singletons = KeepIfEqual(Info.Singletons, report?.Singletons),
            Loads = KeepIfEqual(Info.Loads, live?.Loads),
            MissedRoles = KeepIfEqual(Info.MissedRoles, live?.MissedRoles),
        };
        Info = info == Info ? Info : info;
    }

    private static List<T>? KeepIfEqual<T>(List<T>? shown, List<T>? current) =>
        (shown ?? []).SequenceEqual(current ?? []) ? shown : current;

    private static string Describe(IReadOnlyList<(string By, Ejection Ejection)> ejections) =>
        $"by {string.Join(", ", ejections.Take(3).Select(static e => e.By))}{(ejections.Count > 3 ? $" and {ejections.Count - 3} others" : "")}: {ejections[0].Ejection.Reason}";

    private static bool HasMoved(TimeSpan? shown, TimeSpan? current) =>
        shown is not { } old || current is not { } now || now > old * RoundTripStep || now < old / RoundTripStep;
}

/// <summary>A member's report, and when it came by a clock that is never set.</summary>
internal sealed record Answer(MemberReport Report, TimeSpan At);
