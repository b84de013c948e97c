using System.Collections.Concurrent;
using System.Net;
using RpcNet.Diagnostics;
using RpcNet.Lifetime;
using RpcNet.Server;

namespace RpcNet.Hosting.Admin;

/// <summary>
/// Counts the calls that this process serves and makes while somebody asks for the numbers. The counts only grow, so several can ask and each subtracts
/// what it got before.
/// </summary>
internal sealed class CallMeter(LocalHost host, TimeProvider time) : ICallObserver, IDisposable
{
    /// <summary>How long it measures after the last question. Observers of large clusters ask every few seconds.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    private const int MaxSamples = 64;

    private readonly ConcurrentDictionary<RpcMethod, CallCounts> _methods = new(ReferenceEqualityComparer.Instance);
    private readonly RecentItems<(DateTimeOffset Time, RpcMethod Method, IPEndPoint Caller, TimeSpan Duration, RpcStatusCode Status)> _samples = new(MaxSamples);
    private readonly List<OverloadEvents> _overloads = [];
    private readonly OutgoingCallMeter _outgoing = new();
    private readonly Lock _gate = new();
    private RpcServer? _server;
    private ITimer? _end;
    private long _sampledAt;

    public int InFlight => _server?.CallsInFlight ?? 0;

    public void Attach(RpcServer server, Journal journal)
    {
        _server = server;
        _overloads.AddRange(server.Services.Methods.Select(method => new OverloadEvents(method, journal, time)));
    }

    /// <summary>Measures for a while.</summary>
    public void Keep()
    {
        lock (_gate)
        {
            _server?.Dispatcher.Observer = this;
            host.OutgoingCalls = _outgoing;
            _end ??= time.CreateTimer(static meter => ((CallMeter)meter!).Stop(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _end.Change(Lease, Timeout.InfiniteTimeSpan);
        }
    }

    public void OnCallEnded(RpcMethod method, IPEndPoint caller, TimeSpan? duration, RpcStatusCode status, bool hasCallerLeft)
    {
        _methods.GetOrAdd(method, static _ => new CallCounts()).Add(status, duration, hasCallerLeft);

        // Failed calls are rarer and more interesting. A storm of them must not cost more than a moment of each interval.
        var interval = CallTotals.IsError(status) ? SampleInterval / 10 : SampleInterval;
        var last = Volatile.Read(ref _sampledAt);
        if (time.GetElapsedTime(last) >= interval && Interlocked.CompareExchange(ref _sampledAt, time.GetTimestamp(), last) == last)
        {
            _samples.Add((time.GetUtcNow(), method, caller, duration ?? TimeSpan.Zero, status));
        }
    }

    /// <summary>The calls of each method since the process started, as far as they were measured.</summary>
    public List<MethodTraffic> Read(string member) => Join(
        _methods.Select(m => m.Value.Read(member, m.Key.FullName)),
        (_server?.Services.Methods ?? []).Where(static m => !m.IsBuiltIn).Select(m => new MethodTraffic
        {
            Member = member,
            Method = m.Descriptor.FullName,
            Running = m.Load.Limit.Running,
            Waiting = m.Load.Waiting,
        }));

    /// <summary>As <see cref="Read"/>, for the calls that this process makes.</summary>
    public List<MethodTraffic> ReadOwn(string member) => Join(
        _outgoing.Read(member),
        (host.OpenCalls?.Rows ?? []).Select(row => new MethodTraffic
        {
            Member = member,
            Target = row.Target,
            Method = row.Method,
            Running = row.Running,
            Waiting = row.Waiting,
        }));

    public List<LoadInfo>? ReadLoads() => _server?.Services.Methods
        .Where(static m => !m.IsBuiltIn && m.Load is not { InFlight: 0, Waiting: 0, Slots: null, IsOverloaded: false })
        .Select(static m => new LoadInfo(m.Descriptor.FullName, m.Load.InFlight, m.Load.Waiting, m.Load.Slots, m.Load.IsOverloaded))
        .ToList();

    public List<CallSample> ReadSamples(string member, ref long cursor) => _samples.ReadAfter(ref cursor).ConvertAll(s => new CallSample
    {
        Time = s.Time,
        Member = member,
        Method = s.Method.FullName,
        Status = s.Status,
        Duration = s.Duration,
        Caller = PeerAddress.Format(s.Caller),
    });

    public void Dispose()
    {
        Stop();
        _end?.Dispose();
        _overloads.ForEach(static events => events.Dispose());
    }

    private static List<MethodTraffic> Join(IEnumerable<MethodTraffic> ended, IEnumerable<MethodTraffic> open)
    {
        var rows = ended.ToDictionary(static row => (row.Target, row.Method));
        foreach (var row in open.Where(static row => row.Running + row.Waiting > 0))
        {
            var key = (row.Target, row.Method);
            rows[key] = rows.GetValueOrDefault(key, row) with { Running = row.Running, Waiting = row.Waiting };
        }

        return [.. rows.Values];
    }

    private void Stop()
    {
        lock (_gate)
        {
            _server?.Dispatcher.Observer = null;
            host.OutgoingCalls = null;
        }
    }
}
