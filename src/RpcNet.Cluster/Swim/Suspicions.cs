using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// The running suspicions and how long each lasts: Lifeguard's timeout, which shrinks with every independent confirmation.
/// </summary>
/// <remarks>
/// Called by <see cref="MemberStates"/>, which changes the member table. Sets timers and has no other effects. A suspicion that a
/// refutation ends just disappears; see <see cref="Refutation"/> for the accused node's side.
/// </remarks>
internal sealed class Suspicions(LocalNode node, Interruptions interruptions)
{
    /// <summary>
    /// For this long, a member gets twice as much time to refute. A process is slow at first, and often others start on the same machine.
    /// To a node that has just started, all members are new. So that time isn't given once another node reports the failure.
    /// </summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<NodeId, Suspicion> _running = [];

    public int Count => _running.Count;

    public Dictionary<NodeId, Suspicion>.ValueCollection All => _running.Values;

    /// <summary>min = mult · max(1, log10 N) · ProbeInterval.</summary>
    public static TimeSpan MinTimeout(int multiplier, int members, TimeSpan probeInterval) =>
        multiplier * Math.Max(1, Math.Log10(members)) * probeInterval;

    /// <summary>
    /// k, how many confirmations shorten the timeout to its minimum: mult − 2, or 0 when so few others could confirm.
    /// </summary>
    public static int ExpectedConfirmations(int multiplier, int members)
    {
        var k = Math.Max(0, multiplier - 2);
        return members - 2 < k ? 0 : k;
    }

    /// <summary>
    /// Lifeguard's timeout: max(min, max − (max − min) · ln(C + 1) / ln(k + 1)) with C confirmations besides the first accuser's,
    /// and min when k = 0.
    /// </summary>
    public static TimeSpan Timeout(TimeSpan min, TimeSpan max, int confirmations, int expected)
    {
        if (expected == 0)
        {
            return min;
        }

        var timeout = max - ((max - min) * (Math.Log(confirmations + 1) / Math.Log(expected + 1)));
        return timeout < min ? min : timeout;
    }

    public Suspicion? Find(NodeId id) => _running.TryGetValue(id, out var suspicion) ? suspicion : null;

    /// <summary>Who accused a suspect first.</summary>
    public NodeId AccuserOf(MemberEntry suspect) => _running.TryGetValue(suspect.Id, out var suspicion) ? suspicion.FirstAccuser : node.Id;

    /// <summary>Whether an accuser of a suspect is known. Those that come after enough others aren't.</summary>
    public bool IsAccusedBy(MemberEntry suspect, NodeId accuser) => Find(suspect.Id)?.IsAccusedBy(accuser) == true;

    /// <summary>Begins a suspicion, in place of an earlier one of this member.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="suspect">The member.</param>
    /// <param name="accuser">Who accuses it.</param>
    /// <param name="isShort">Whether it lasts for the minimum only.</param>
    public void Begin(TimeSpan now, MemberEntry suspect, NodeId accuser, bool isShort)
    {
        var settings = node.Settings;
        var patience = !isShort && now - suspect.Joined < StartTime ? 2 : 1;
        var min = MinTimeout(settings.SuspicionMultiplier, node.LiveCount, settings.ProbeInterval);
        var expected = isShort ? 0 : ExpectedConfirmations(settings.SuspicionMultiplier, node.LiveCount);
        var suspicion = new Suspicion(suspect, accuser, now, min, expected) { Patience = patience };
        _running[suspect.Id] = suspicion;
        SetTimer(suspicion);
        SetCheck(now, suspicion);
    }

    /// <summary>Counts a further accuser.</summary>
    /// <returns>
    /// The suspicion, or null when this changes nothing: the accuser isn't new, or enough others have confirmed already.
    /// </returns>
    public Suspicion? Confirm(MemberEntry suspect, NodeId accuser)
    {
        if (!_running.TryGetValue(suspect.Id, out var suspicion) || !suspicion.Confirm(accuser))
        {
            return null;
        }

        SetTimer(suspicion);
        return suspicion;
    }

    /// <summary>Ends a suspicion when it has lasted for its minimum.</summary>
    public void Shorten(Suspicion suspicion)
    {
        var deadline = suspicion.Started + suspicion.Min;
        if (deadline < suspicion.Deadline)
        {
            suspicion.Deadline = deadline;
            node.Timers.Add(deadline, TimerKind.SuspicionEnd, suspicion);
        }
    }

    /// <summary>Ends a suspicion whose time is over.</summary>
    /// <returns>
    /// Whether it ended; false when it has been refuted or replaced, has time left, or no verdict may be given now.
    /// </returns>
    public bool TryExpire(TimeSpan now, Suspicion suspicion)
    {
        if (Find(suspicion.Suspect.Id) != suspicion || now < suspicion.Deadline)
        {
            return false;
        }

        if (now < interruptions.NoVerdictsBefore)
        {
            suspicion.Deadline = interruptions.NoVerdictsBefore;
            node.Timers.Add(suspicion.Deadline, TimerKind.SuspicionEnd, suspicion);
            return false;
        }

        if (suspicion.IsAnswered(now))
        {
            // It runs and can be reached, so the refutation is still on its way.
            suspicion.Deadline = now + suspicion.Min;
            node.Timers.Add(suspicion.Deadline, TimerKind.SuspicionEnd, suspicion);
            SetCheck(now, suspicion);
            return false;
        }

        End(suspicion.Suspect);
        return true;
    }

    public void End(MemberEntry suspect) => _running.Remove(suspect.Id);

    /// <summary>Gives all suspects the time that this process was paused.</summary>
    public void Extend(TimeSpan lost)
    {
        foreach (var suspicion in _running.Values)
        {
            suspicion.Deadline += lost;
            suspicion.Started += lost;
            node.Timers.Add(suspicion.Deadline, TimerKind.SuspicionEnd, suspicion);
        }
    }

    public void Clear() => _running.Clear();

    /// <summary>
    /// Most refutations arrive within the first half of the minimum. A member that's still suspect then is asked.
    /// </summary>
    private void SetCheck(TimeSpan now, Suspicion suspicion) => node.Timers.Add(now + (suspicion.Min / 2), TimerKind.SuspicionCheck, suspicion);

    private void SetTimer(Suspicion suspicion)
    {
        var timeout = suspicion.Patience * Timeout(suspicion.Min, 6 * suspicion.Min, suspicion.Confirmations, suspicion.Expected);
        suspicion.Deadline = Min(suspicion.Deadline, suspicion.Started + timeout);
        node.Timers.Add(suspicion.Deadline, TimerKind.SuspicionEnd, suspicion);
    }
}

/// <summary>An accusation that the suspect has some time to refute.</summary>
internal sealed class Suspicion(MemberEntry suspect, NodeId accuser, TimeSpan started, TimeSpan min, int expected)
{
    private readonly List<NodeId> _accusers = [accuser];

    public MemberEntry Suspect { get; } = suspect;

    public TimeSpan Started { get; set; } = started;

    /// <summary>The least time that it lasts.</summary>
    public TimeSpan Min { get; } = min;

    /// <summary>How many times as long it lasts, unless another node reports the failure.</summary>
    public int Patience { get; init; } = 1;

    /// <summary>k: as many confirmations shorten it to the minimum.</summary>
    public int Expected { get; } = expected;

    public TimeSpan Deadline { get; set; } = TimeSpan.MaxValue;

    /// <summary>When the suspect has answered the local node.</summary>
    public TimeSpan? LastAnswer { get; set; }

    /// <summary>C: accusers besides the first.</summary>
    public int Confirmations => _accusers.Count - 1;

    public NodeId FirstAccuser => _accusers[0];

    /// <summary>Whether the suspect has answered lately, so that it can't have failed.</summary>
    public bool IsAnswered(TimeSpan now) => now - LastAnswer < Min;

    public bool IsAccusedBy(NodeId accuser) => _accusers.Contains(accuser);

    /// <summary>Whether an accusation by this node would shorten the time.</summary>
    public bool Needs(NodeId accuser) => Confirmations < Expected && !IsAccusedBy(accuser);

    /// <returns>Whether the accuser is new and still shortens the time.</returns>
    public bool Confirm(NodeId accuser)
    {
        if (!Needs(accuser))
        {
            return false;
        }

        _accusers.Add(accuser);
        return true;
    }
}
