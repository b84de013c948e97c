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

    /// <summary>The connections that aren't freed. Each has room for its timer, so setting one can't fail.</summary>
    public HashSet<LoopMember> Members { get; } = [];

    public ulong EarliestTimer => _timers.Earliest;

    public int Writes => _writes.Count;

    public bool HasCompletions => _completions.Count > 0;

    public void Add(LoopMember connection)
    {
        _timers.Reserve(Members.Count + 1);
        Members.Add(connection);
    }

    public void Remove(LoopMember connection)
    {
        _timers.Remove(connection);
        Members.Remove(connection);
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
