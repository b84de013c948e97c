using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using RpcNet.Statistics;

namespace RpcNet.Server.Internal;

/// <summary>Keeps what operators see of a server's calls: those that go on, the counts of each method, and the last failures.</summary>
/// <remarks>It always runs, because an operator arrives after the trouble. All members can be called concurrently.</remarks>
internal sealed class CallMonitor
{
    /// <summary>For each method and status. A few traces explain a failure, and the counts say how many there are.</summary>
    private const int FailuresOfAKind = 20;

    /// <summary>An odd factor gives each number another id, and a mistyped id is then no neighbor's.</summary>
    private const uint IdFactor = 0x9E3779B1;

    private static readonly TimeSpan FailureRetention = TimeSpan.FromHours(1);
    private static readonly TimeSpan StormTime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(ServerMethod Method, RpcStatusCode Status), Queue<CallRecord>> _failures = new();
    private readonly TimeProvider _time;

    // It starts at random, so that an id doesn't name another call after a restart.
    private uint _lastId = (uint)RandomNumberGenerator.GetInt32(int.MaxValue);

    public CallMonitor(TimeProvider time)
    {
        _time = time;
        Active = new ActiveCalls(CreateId);
    }

    public ActiveCalls Active { get; }

    /// <summary>Counts a call that has ended. It doesn't throw.</summary>
    /// <param name="startedAt">A timestamp; null if the call was refused.</param>
    /// <param name="hasCallerLeft">Whether the caller has cancelled the call.</param>
    public void OnEnded(ServerMethod method, IncomingCall call, long? startedAt, RpcStatusCode status, bool hasCallerLeft)
    {
        try
        {
            var duration = method.Load.GetEnded(_time).Add(startedAt, status, hasCallerLeft);
            var isCancelledHere = status == RpcStatusCode.Cancelled && !hasCallerLeft;
            if (status.IsError() || isCancelledHere)
            {
                AddFailure(method, call, status, duration);
            }
        }
        catch (OutOfMemoryException)
        {
            // The caller needs its outcome more than the operator needs this call.
        }
    }

    /// <summary>Returns the last failures of each method and status, newest first.</summary>
    public List<CallRecord> ReadFailures(int most)
    {
        List<CallRecord> all = [];
        foreach (var (_, failures) in _failures)
        {
            lock (failures)
            {
                all.AddRange(failures.Reverse());
            }
        }

        var recent = all.Where(f => _time.GetElapsedTime(f.At) < FailureRetention).OrderByDescending(static f => f.At);
        return FairSample.Take(recent, static f => (f.Method, f.Status), most);
    }

    private void AddFailure(ServerMethod method, IncomingCall call, RpcStatusCode status, TimeSpan? duration)
    {
        var failures = _failures.GetOrAdd((method, status), static _ => []);
        lock (failures)
        {
            if (failures.Count == FailuresOfAKind)
            {
                // Refusing must stay cheap under overload, so a storm replaces the records only once a second.
                if (_time.GetElapsedTime(failures.Peek().At) < StormTime)
                {
                    return;
                }

                failures.Dequeue();
            }

            var record = CallRecord.Of(call, call.Listing.Id ?? CreateId(), method.Descriptor.FullName, _time.GetTimestamp());
            failures.Enqueue(record with { Status = status, Duration = duration });
        }
    }

    private string CreateId() => (Interlocked.Increment(ref _lastId) * IdFactor).ToString("x8", CultureInfo.InvariantCulture);
}
