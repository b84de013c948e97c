using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Admin;

/// <summary>Counts calls by status and by duration. All members may be called concurrently.</summary>
internal sealed class CallCounts
{
    private const int MaxStatus = (int)RpcStatusCode.Unauthenticated;

    private readonly long[] _statuses = new long[MaxStatus + 1];
    private readonly DurationHistogram _durations = new();
    private long _refused;
    private long _cancelledByServer;

    public void Add(RpcStatusCode status, TimeSpan? duration, bool hasCallerLeft)
    {
        if (status == RpcStatusCode.Cancelled && !hasCallerLeft)
        {
            Interlocked.Increment(ref _cancelledByServer);
        }

        Interlocked.Increment(ref _statuses[Math.Clamp((int)status, 0, MaxStatus)]);
        if (duration is { } time)
        {
            _durations.Add(time);
        }
        else if (CallTotals.IsError(status))
        {
            Interlocked.Increment(ref _refused);
        }
    }

    public MethodTraffic Read(string member, string method) => new()
    {
        Member = member,
        Method = method,
        Refused = Volatile.Read(ref _refused),
        CancelledByServer = Volatile.Read(ref _cancelledByServer),
        Calls = _statuses.Index().Where(static c => c.Item > 0).ToDictionary(static c => (RpcStatusCode)c.Index, static c => c.Item),
        Durations = _durations.Buckets.ToDictionary(),
    };
}
