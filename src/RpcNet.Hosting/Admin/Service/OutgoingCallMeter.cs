using System.Collections.Concurrent;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Admin;

/// <summary>Counts the calls that this process makes, including those that never reach a server. The counts only grow.</summary>
internal sealed class OutgoingCallMeter : IOutgoingCallObserver
{
    /// <summary>An application can create any number of targets and method names. The rest shares one row.</summary>
    private const int MaxRows = 256;

    private const int MaxReasonLength = 300;

    private readonly ConcurrentDictionary<(string Target, string Method), Row> _rows = new();
    private int _count;

    public void OnCallEnded(string target, RpcMethod method, TimeSpan? duration, RpcStatusCode status, Exception? error)
    {
        if (!_rows.TryGetValue((target, method.FullName), out var row))
        {
            var hasRoom = Volatile.Read(ref _count) < MaxRows && Interlocked.Increment(ref _count) <= MaxRows;
            row = _rows.GetOrAdd(hasRoom ? (target, method.FullName) : ("other targets", "other methods"), static _ => new Row());
        }

        if (CallTotals.NeedsAction(status))
        {
            // An application's own message can hold its users' data, which watchers may not read.
            row.Reason = Faults.HasOwnMessage(error) ? error!.Message : null;
        }

        row.Counts.Add(status, duration, hasCallerLeft: error is OperationCanceledException);
    }

    /// <summary>The calls to each target and method since the process started, as far as they were measured.</summary>
    public List<MethodTraffic> Read(string member) => [.. _rows.Select(r => r.Value.Counts.Read(member, r.Key.Method) with
    {
        Target = r.Key.Target,
        Reason = r.Value.Reason is { } reason ? OutputText.ToPrintable(reason, MaxReasonLength) : null,
    })];

    private sealed class Row
    {
        public CallCounts Counts { get; } = new();

        public string? Reason { get; set; }
    }
}
