using System.Collections.Concurrent;
using RpcNet.Statistics;

namespace RpcNet.Lifetime;

/// <summary>Counts the calls that a member makes, by target and method: the open ones, and those that have just ended.</summary>
/// <remarks>It always counts, because a long job starts before somebody looks. All members may be called concurrently.</remarks>
internal sealed class OpenCalls(TimeProvider time)
{
    /// <summary>An application can create any number of targets and method names. The rest shares one row.</summary>
    private const int MaxRows = 4096;

    private readonly ConcurrentDictionary<(string Target, string Method), Row> _rows = new();
    private int _count;

    public TimeProvider Time => time;

    public IEnumerable<Row> Rows => _rows.Select(static row => row.Value);

    public Row GetRow(string target, string method)
    {
        if (_rows.TryGetValue((target, method), out var row))
        {
            return row;
        }

        var hasRoom = Volatile.Read(ref _count) < MaxRows && Interlocked.Increment(ref _count) <= MaxRows;
        var key = hasRoom ? (target, method) : ("other targets", "other methods");
        return _rows.GetOrAdd(key, static (key, time) => new Row(key.Target, key.Method, time), time);
    }

    internal sealed class Row(string target, string method, TimeProvider time)
    {
        private int _open;
        private int _waiting;

        public string Target => target;

        public string Method => method;

        /// <summary>The outcomes as the callers see them: one for all attempts.</summary>
        public CallWindow Ended { get; } = new(time, refusalsNeedAction: true);

        /// <summary>Why the last call failed that needs action, if the caller's side decided that.</summary>
        public string? Reason { get; set; }

        /// <summary>The calls that wait at this member: for a slot, a server or their next attempt.</summary>
        public int Waiting => Math.Max(0, Volatile.Read(ref _waiting));

        /// <summary>The calls that a server has.</summary>
        public int Running => Math.Max(0, Volatile.Read(ref _open) - Waiting);

        public void AddOpen(int calls) => Interlocked.Add(ref _open, calls);

        public void AddWaiting(int calls) => Interlocked.Add(ref _waiting, calls);
    }
}
