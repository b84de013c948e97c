using System.Diagnostics.CodeAnalysis;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// All members except the local one: by id, the live ones, and the dead ones, which have failed or left.
/// </summary>
/// <remarks>
/// A table that starts from a <see cref="CommonView"/> creates the <see cref="MemberEntry"/> of a member when it's first asked
/// for. These rows have the numbers of the view.
/// </remarks>
internal sealed partial class MemberTable
{
    private readonly Dictionary<NodeId, MemberEntry> _byId = [];
    private readonly List<MemberEntry?> _rows = [];
    private readonly Stack<int> _freeRows = [];
    private readonly MemberRows _live;
    private readonly MemberRows _dead;
    private readonly Random _random;
    private uint _turn;

    public MemberTable(Random random)
    {
        _random = random;
        _live = new MemberRows(this);
        _dead = new MemberRows(this);
    }

    public MemberRows Live => _live;

    public MemberRows Dead => _dead;

    /// <summary>The XOR of the fingerprints of all live rows.</summary>
    public ulong Fingerprint { get; private set; }

    /// <summary>Grows whenever a member becomes live, fails or leaves.</summary>
    public long Version { get; private set; }

    /// <summary>How the live members have changed since a mark.</summary>
    public LiveChanges Changes { get; } = new();

    /// <summary>The row with this number.</summary>
    public MemberEntry this[int number] => number < _viewCount ? OwnRowOf(number)! : _rows[number - _viewCount]!;

    public bool TryGet(NodeId id, [NotNullWhen(true)] out MemberEntry? entry)
    {
        if (_byId.TryGetValue(id, out entry))
        {
            return true;
        }

        entry = _view is not null && _view.TryGetNumber(id, out var number) ? OwnRowOf(number) : null;
        return entry is not null;
    }

    public void Add(MemberEntry entry)
    {
        _byId.Add(entry.Id, entry);
        if (_freeRows.TryPop(out var free))
        {
            _rows[free] = entry;
            entry.Number = _viewCount + free;
        }
        else
        {
            entry.Number = _viewCount + _rows.Count;
            _rows.Add(entry);
        }

        Attach(entry);
    }

    /// <summary>Changes a row. Nothing else sets its generation, incarnation, state and record.</summary>
    public void Update(MemberEntry entry, ulong generation, ulong incarnation, MemberState state, MemberRecord? record, TimeSpan now)
    {
        var wasLive = entry.IsLive;
        var isLive = state <= MemberState.Suspect;
        if (wasLive)
        {
            Fingerprint ^= entry.Record!.Fingerprint;
        }

        if (wasLive != isLive)
        {
            Detach(entry);
        }

        if (entry.State != state || entry.Generation != generation)
        {
            entry.StateSince = now;
        }

        if (entry.Generation != generation)
        {
            entry.Joined = now;
            entry.PreviousGeneration = entry.Generation;
        }

        entry.IsReplaced &= !isLive;
        entry.Announced = isLive ? null : entry.Announced;
        entry.Generation = generation;
        entry.Incarnation = incarnation;
        entry.State = state;
        entry.Record = record;
        if (wasLive != isLive)
        {
            Attach(entry);
        }
        else if (isLive)
        {
            Fingerprint ^= record!.Fingerprint;
        }
    }

    public void Remove(MemberEntry entry)
    {
        if (entry.IsLive)
        {
            Fingerprint ^= entry.Record!.Fingerprint;
        }

        Detach(entry);
        if (entry.Number < _viewCount)
        {
            _ownRows[entry.Number] = null;
        }
        else
        {
            _byId.Remove(entry.Id);
            _rows[entry.Number - _viewCount] = null;
            _freeRows.Push(entry.Number - _viewCount);
        }
    }

    /// <summary>Picks up to <paramref name="count"/> live rows other than <paramref name="excluded"/>: at random, or in turn when there are few.</summary>
    public void PickLive(int count, List<MemberEntry> into, MemberEntry? excluded = null)
    {
        into.Clear();
        var eligible = _live.Count - (excluded is { IsLive: true } ? 1 : 0);
        count = Math.Min(count, eligible);
        if (count * 2 >= eligible)
        {
            // Among few members a random choice would often repeat some and leave others out.
            for (var i = 0; i < _live.Count && into.Count < count; i++)
            {
                var entry = _live[(int)(_turn++ % (uint)_live.Count)];
                if (entry != excluded)
                {
                    into.Add(entry);
                }
            }

            return;
        }

        while (into.Count < count)
        {
            var entry = _live[_random.Next(_live.Count)];
            if (entry != excluded && !into.Contains(entry))
            {
                into.Add(entry);
            }
        }
    }

    private void Attach(MemberEntry entry)
    {
        if (!entry.IsLive)
        {
            _dead.Add(entry.Number);
            return;
        }

        Fingerprint ^= entry.Record!.Fingerprint;
        Changes.Enter(entry.Id);
        AttachLive(entry.Number);
    }

    private void AttachLive(int number)
    {
        Version++;
        _live.Add(number);
    }

    private void Detach(MemberEntry entry)
    {
        if (!entry.IsLive)
        {
            _dead.RemoveAt(_dead.IndexOf(entry));
            return;
        }

        Version++;
        Changes.Leave(entry.Record!);
        _live.RemoveAt(_live.IndexOf(entry));
    }
}
