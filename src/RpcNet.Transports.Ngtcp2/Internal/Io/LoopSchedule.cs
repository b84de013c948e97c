using RpcNet.Threading;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// What a loop has yet to do for its connections. It owns their timers, the connections that must write, and the
/// operations to complete. Guarded by the loop's lock.
/// </summary>
internal sealed unsafe class LoopSchedule
{
    private readonly TimerHeap _timers = new();
    private readonly Queue<LoopMember> _writes = new();
    private readonly List<ICompletion> _completions = [];

    /// <summary>The number of connections on the loop. Each has room for its timer, so setting one can't fail.</summary>
    public int Connections { get; private set; }

    public ulong EarliestTimer => _timers.Earliest;

    public int Writes => _writes.Count;

    public bool HasCompletions => _completions.Count > 0;

    public void Add(LoopMember connection)
    {
        _timers.Reserve(Connections + 1);
        connection.Shard.Members.Add(connection);
        Connections++;
    }

    public void Remove(LoopMember connection)
    {
        _timers.Remove(connection);
        connection.Shard.Members.Remove(connection);
        Connections--;
    }

    /// <summary>Takes over the timers of a shard that arrives, and has its connections write.</summary>
    /// <returns>False if there's no memory for that. Nothing has changed then.</returns>
    public bool TryAdopt(Shard shard)
    {
        try
        {
            _timers.Reserve(Connections + shard.Members.Count);
            _writes.EnsureCapacity(_writes.Count + shard.Members.Count);
        }
        catch (OutOfMemoryException)
        {
            return false;
        }

        Connections += shard.Members.Count;
        foreach (var member in shard.Members)
        {
            _timers.Set(member, member.Deadline);
            AddWrite(member);
        }

        return true;
    }

    /// <summary>Forgets the writes and timers of a shard that leaves. Its connections keep their deadlines.</summary>
    public void Release(Shard shard)
    {
        for (var count = _writes.Count; count > 0; count--)
        {
            var member = _writes.Dequeue();
            if (member.Shard == shard)
            {
                member.WriteScheduled = false;
            }
            else
            {
                _writes.Enqueue(member);
            }
        }

        foreach (var member in shard.Members)
        {
            _timers.Remove(member);
        }

        Connections -= shard.Members.Count;
    }

    public void SetTimer(TimerEntry entry, ulong deadline) => _timers.Set(entry, deadline);

    public void AddWrite(LoopMember connection)
    {
        if (!connection.WriteScheduled)
        {
            _writes.Enqueue(connection);
            connection.WriteScheduled = true;
        }
    }

    public void AddCompletion(ICompletion completion) => _completions.Add(completion);

    public void ExpireTimers(ulong now)
    {
        while (_timers.Earliest <= now)
        {
            var connection = (LoopMember)_timers.First;
            _timers.Remove(connection);
            connection.Deadline = ulong.MaxValue;
            connection.RunOrAbort(&OnTimer, connection);
        }

        static void OnTimer(LoopMember connection) => connection.OnTimer();
    }

    public void FlushCompletions()
    {
        for (var i = 0; i < _completions.Count; i++)
        {
            _completions[i].Owner.RunOrAbort(&Complete, _completions[i]);
        }

        _completions.Clear();

        static void Complete(ICompletion completion) => completion.Complete();
    }

    public void WriteConnections()
    {
        // Connections with more to send continue in the next turn, after received packets and other connections.
        for (var count = _writes.Count; count > 0; count--)
        {
            var connection = _writes.Dequeue();
            connection.WriteScheduled = false;
            connection.RunOrAbort(&Write, connection);
        }

        static void Write(LoopMember connection) => connection.Write();
    }
}
