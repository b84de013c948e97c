namespace RpcNet.Cluster.Swim;

/// <summary>
/// Asks a process for its record when others tell of a new one: of a new member, a restart, other tags, or another address. What
/// the process says itself counts. If it doesn't answer, other members are asked, and the record counts when many of them have it,
/// since only the local node's way to the process may be cut.
/// </summary>
/// <remarks>
/// Called by <see cref="ReceivedUpdates"/>. Owns the records in question. Sends pings, asks for table rows, and has no other effects.
/// </remarks>
internal sealed class RecordRequests(LocalNode node)
{
    private const int MaxPending = 4096;

    /// <summary>How often a process is asked before others are.</summary>
    private const int MaxQuestions = 5;

    /// <summary>How many others are asked.</summary>
    private const int SampleSize = 16;

    /// <summary>One in this many live members has to tell of a record.</summary>
    private const int WitnessShare = 4;

    /// <summary>Limits what a flood of invented records costs.</summary>
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a node that has met its first member is a newcomer.</summary>
    private static readonly TimeSpan LearningTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NodeId, RecordRequest> _pending = [];
    private readonly List<MemberEntry> _sample = [];
    private TimeSpan _firstMember = TimeSpan.FromDays(-1);
    private TimeSpan _nextSample = TimeSpan.MinValue;

    /// <summary>A member tells of another one's record.</summary>
    /// <returns>Whether the record counts although its owner hasn't answered.</returns>
    public bool Ask(TimeSpan now, MemberRecord record, NodeId witness)
    {
        if (!_pending.TryGetValue(record.Id, out var request) || !request.IsAbout(record))
        {
            if (_pending.Count >= MaxPending)
            {
                _pending.Clear();
            }

            _pending[record.Id] = request = new RecordRequest(record, now);
        }

        request.Witnesses.Add(witness);
        if (now - request.Started >= 2 * node.Settings.ProbeInterval && WitnessShare * request.Witnesses.Count > node.LiveCount)
        {
            _pending.Remove(record.Id);
            return true;
        }

        if (request.Questions == 0)
        {
            AskAgain(now, request);
        }

        return false;
    }

    /// <summary>Handles <see cref="TimerKind.RecordRequest"/>: asks again, because messages may be lost.</summary>
    public void AskAgain(TimeSpan now, RecordRequest request)
    {
        var record = request.Record;
        if (!_pending.TryGetValue(record.Id, out var pending) || pending != request)
        {
            return;
        }

        if (request.Questions == MaxQuestions)
        {
            // The next one who tells of it starts again.
            request.Questions = 0;
            AskOthers(now, record);
            return;
        }

        request.Questions++;
        node.AskForRecord(record.Address, record.Id, node.NextSequence());
        node.Timers.Add(now + node.Settings.ProbeTimeout, TimerKind.RecordRequest, request);
    }

    /// <summary>Whether a process was asked that may not be a known member.</summary>
    public bool IsAsked(NodeId id) => _pending.ContainsKey(id);

    /// <summary>
    /// Whether the local node is still learning who the members are. It takes the others' word for that until they answer: if it left
    /// out those that it can't reach, it would take a minority for all.
    /// </summary>
    public bool IsNewcomer(TimeSpan now) => now - _firstMember < LearningTime;

    /// <summary>A process has told its record itself.</summary>
    public void OnAnswer(TimeSpan now, NodeId id)
    {
        _pending.Remove(id);
        if (node.Members.Live.Count == 0 && node.Members.Dead.Count == 0)
        {
            _firstMember = now;
        }
    }

    private void AskOthers(TimeSpan now, MemberRecord record)
    {
        if (now >= _nextSample)
        {
            _nextSample = now + SampleInterval;
            node.Members.PickLive(SampleSize, _sample);
            _sample.ForEach(member => node.SendRowRequest(member, record.Id));
        }
    }
}

/// <summary>A record that others tell of and that its owner hasn't confirmed.</summary>
internal sealed class RecordRequest(MemberRecord record, TimeSpan started)
{
    public MemberRecord Record { get; } = record;

    public TimeSpan Started { get; } = started;

    /// <summary>The members that tell of it.</summary>
    public HashSet<NodeId> Witnesses { get; } = [];

    public int Questions { get; set; }

    public bool IsAbout(MemberRecord other) =>
        Record.Generation == other.Generation && Record.Address.Equals(other.Address) && MemberRecord.HaveSameTags(Record.Tags, other.Tags);
}
