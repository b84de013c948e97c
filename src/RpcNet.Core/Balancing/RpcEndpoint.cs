using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using RpcNet.Resolvers;
using RpcNet.Threading;

namespace RpcNet.Balancing;

/// <summary>
/// One server that a channel can send calls to. The object stays the same while the server's state, tags and load change. All members may
/// be read at any time.
/// </summary>
public class RpcEndpoint
{
    private volatile ResolvedEndpoint _resolved;
    private volatile RpcEndpointState _state;
    private int _load;
    private int _reportedByOthers;
    private int _expectedOfOthers;
    private double _meanOfOthers;
    private long _reportedAt;
    private int _handedOver;
    private double _capacity = 1;
    private double _reportedCapacity;

    /// <summary>Creates the endpoint.</summary>
    protected internal RpcEndpoint(ResolvedEndpoint resolved)
    {
        ArgumentNullException.ThrowIfNull(resolved);
        _resolved = resolved;
        Hash = ConsistentHashBalancer.HashOf(resolved.Expected?.NodeId ?? resolved.Route?.ToString() ?? resolved.Id);
        UpdateCapacity();
    }

    /// <summary>The display name: a worker's label, or the address.</summary>
    public string Name => _resolved.Name ?? _resolved.Id;

    /// <summary>The address that the server listens at; 0.0.0.0:0 behind a URL.</summary>
    public IPEndPoint Address => _resolved.Address;

    /// <summary>The tags that the server reports.</summary>
    public FrozenDictionary<string, string> Tags => _resolved.Tags;

    /// <summary>Whether the server gets calls, and if not, why. Ejected means that at least one target has ejected it.</summary>
    public RpcEndpointState State => _state;

    /// <summary>
    /// Calls in progress at the server from all callers: the number from its last report, with this process's own calls kept up to date.
    /// </summary>
    public virtual int InFlight => Math.Max(0, Volatile.Read(ref _load) - Volatile.Read(ref _expectedOfOthers) + Volatile.Read(ref _reportedByOthers));

    /// <summary>Calls in progress from this process.</summary>
    public int LocalInFlight => Math.Max(0, Volatile.Read(ref _load) - Volatile.Read(ref _expectedOfOthers));

    /// <summary>
    /// The server's capacity relative to the others, from its report or its tag "capacity"; 1 if it has neither. Always positive.
    /// </summary>
    public double Capacity => Volatile.Read(ref _capacity);

    /// <summary>The smoothed duration of this process's calls, including a penalty for failures. Zero before the first call.</summary>
    public TimeSpan Latency => TimeSpan.FromMilliseconds(Ewma.Milliseconds);

    internal ResolvedEndpoint Resolved => _resolved;

    internal string EndpointId => _resolved.Id;

    internal ulong Hash { get; }

    /// <summary>The capacity that all callers agree on, whether they get the server's reports or not.</summary>
    internal double TaggedCapacity { get; private set; }

    internal PeakEwma Ewma { get; } = new();

    /// <summary>The calls of this process that a late report may still include; null for a fixed address.</summary>
    internal RecentPeak? OwnPeak { get; set; }

    /// <inheritdoc cref="EndpointPool.LoadChanged"/>
    internal Signal? LoadChanged { get; set; }

    /// <summary>The state according to the resolver and the server itself: never Ejected.</summary>
    internal RpcEndpointState ListedState { get; private set; }

    /// <summary>Of the ejections that are in force in any target, the one that ends last; usually null.</summary>
    internal EndpointEjection? Ejection { get; private set; }

    /// <summary>Whether a health check of the server fails. A member says so with a tag, even before it's called.</summary>
    internal bool IsUnhealthy => HasUnhealthyConnection || Tags.ContainsKey(StateTags.Unhealthy);

    /// <summary>Whether a server has said on its open connections that it's unhealthy. Set under the pool's lock.</summary>
    internal bool HasUnhealthyConnection { get; set; }

    internal CallHistory History { get; } = new();

    /// <inheritdoc cref="CallHistory.HasAnswered"/>
    internal bool HasAnswered => History.HasAnswered;

    /// <summary>The calls in progress that load balancing uses. May be negative for a moment.</summary>
    internal int Load => Volatile.Read(ref _load);

    /// <summary>The timestamp at which the server appeared or finished starting; null if it was ready on the first list.</summary>
    internal long? ReadySince { get; set; }

    /// <summary>Whether changes of its state are logged. The membership logs those of members that serve no calls.</summary>
    internal virtual bool IsLogged => HasAddress;

    internal bool HasAddress => !Address.Equals(WebSocketResolver.NoAddress);

    /// <summary>Whether the server has reported its load.</summary>
    internal bool HasReported => _reportedAt != 0;

    /// <summary>The average number of calls from other processes. The caller serializes access.</summary>
    internal double MeanOfOthers => _meanOfOthers;

    /// <summary>The state that the server reported: Ready, Starting or Draining.</summary>
    internal ResolvedState ReportedState { get; private set; }

    /// <summary>
    /// Whether the server gets the calls that no other can take, although it isn't ready: its host is starting and makes callers wait, or
    /// it's the caller's own host, which is stopping.
    /// </summary>
    internal bool IsStandby => _state switch
    {
        RpcEndpointState.Starting => ReportedState == ResolvedState.Ready && Tags.GetValueOrDefault(StateTags.Starting) == StateTags.HoldsCalls,
        RpcEndpointState.Draining => _resolved.OwnHost is { IsStopping: true },
        _ => false,
    };

    /// <inheritdoc/>
    public override string ToString() => $"{Name} at {Address} ({State}, {InFlight} in flight)";

    /// <summary>Counts a call. The caller must call <see cref="Leave"/> when it ends.</summary>
    internal int Enter() => Interlocked.Increment(ref _load);

    /// <param name="wasSent">False if the call has only been counted.</param>
    internal void Leave(bool wasSent = true)
    {
        OwnPeak?.Add(wasSent ? LocalInFlight : 0);
        Interlocked.Decrement(ref _load);
        if (wasSent)
        {
            LoadChanged?.RaiseAfterBarrier();
        }
    }

    /// <summary>Counts a call that another process makes, until the next report, which includes the call if it's running.</summary>
    internal void HandOver() => Interlocked.Increment(ref _handedOver);

    internal void Update(ResolvedEndpoint resolved)
    {
        _resolved = resolved;
        UpdateCapacity();
    }

    internal void SetState(RpcEndpointState listed, EndpointEjection? ejection)
    {
        (ListedState, Ejection) = (listed, ejection);
        _state = StateWith(ejection);
    }

    internal RpcEndpointState StateWith(EndpointEjection? ejection) =>
        ejection is not null && ListedState is RpcEndpointState.Ready or RpcEndpointState.Suspect ? RpcEndpointState.Ejected : ListedState;

    /// <summary>Records what a call shows about the server as a whole, whatever its method.</summary>
    internal void Record(TimeSpan? duration, CallOutcome outcome, long now, long frequency)
    {
        // A fast failure must not count as a fast response. A penalty for being full would outlast the cause.
        var least = outcome == CallOutcome.Answered ? 0.001 : Math.Clamp(Ewma.Milliseconds * 4, 100, 60_000);
        if (outcome == CallOutcome.Answered ? duration is not null : outcome != CallOutcome.Busy)
        {
            Ewma.Observe(Math.Max(duration?.TotalMilliseconds ?? 0, least), now, PeakEwma.Decay.TotalSeconds * frequency);
        }

        History.Record(outcome, now);
    }

    /// <summary>
    /// Applies a load report. The calls of other processes are the reported total minus the local calls at this moment. A report is
    /// always late, so the only caller doesn't assume others while its own recent calls explain the total. The caller serializes access.
    /// </summary>
    /// <remarks>
    /// If all clients acted on the same report, they would all choose the endpoint that was least loaded a moment ago, and overload it
    /// until the next report. So a process that makes calls uses the average of the other processes' calls over the last second, rounded
    /// randomly so that clients get different numbers, and counts its own calls exactly. A process that makes no calls, such as a director,
    /// uses the report as it is.
    /// </remarks>
    /// <param name="report">The server's report.</param>
    /// <param name="now">The timestamp.</param>
    /// <param name="ticksOfMean">The time constant of the average, in timestamp units.</param>
    /// <param name="random">The source of random rounding.</param>
    internal void ApplyReport(in ServerLoad report, long now, double ticksOfMean, RandomSource random)
    {
        var isFirst = _reportedAt == 0;
        ReportedState = report.State;
        _reportedCapacity = report.Capacity;
        UpdateCapacity();
        var handedOver = Interlocked.Exchange(ref _handedOver, 0);
        var local = Volatile.Read(ref _load) - _expectedOfOthers - handedOver;
        var isOnlyCaller = _reportedByOthers == 0 && handedOver == 0 && report.InFlight <= OwnPeak?.Add(0);
        var others = isOnlyCaller ? 0 : Math.Max(0, report.InFlight - Math.Max(0, local));
        var weight = isFirst ? 1 : 1 - Math.Exp((_reportedAt - now) / ticksOfMean);
        _meanOfOthers += (others - _meanOfOthers) * weight;
        _reportedAt = now;
        var makesCalls = Ewma.Milliseconds > 0;
        SetOthers(others, makesCalls ? (int)(_meanOfOthers + random.NextDouble()) : others, handedOver);
    }

    /// <summary>
    /// Forgets the load of a server whose reports have stopped. Its reported state stays, because a server that drains also stops
    /// reporting. The caller serializes access.
    /// </summary>
    internal void ForgetReport()
    {
        _reportedCapacity = 0;
        _reportedAt = 0;
        UpdateCapacity();
        SetOthers(reported: 0, expected: 0, Interlocked.Exchange(ref _handedOver, 0));
    }

    /// <summary>
    /// Sets the expected number of other processes' calls at a server that doesn't report its load. The caller serializes access.
    /// </summary>
    internal void Estimate(double others, RandomSource random) =>
        SetOthers(reported: 0, (int)(others + random.NextDouble()), Interlocked.Exchange(ref _handedOver, 0));

    private void SetOthers(int reported, int expected, int handedOver)
    {
        var change = expected - _expectedOfOthers - handedOver;
        Volatile.Write(ref _reportedByOthers, reported);
        Volatile.Write(ref _expectedOfOthers, expected);
        if (change != 0)
        {
            Interlocked.Add(ref _load, change);
            LoadChanged?.RaiseAfterBarrier();
        }
    }

    private static double LimitCapacity(double capacity) =>
        double.IsFinite(capacity) && capacity > 0 ? Math.Clamp(capacity, 0.001, 1_000_000) : 1;

    private void UpdateCapacity()
    {
        var isTagged = double.TryParse(Tags.GetValueOrDefault("capacity"), NumberStyles.Float, CultureInfo.InvariantCulture, out var tag);
        TaggedCapacity = isTagged ? LimitCapacity(tag) : 1;
        Volatile.Write(ref _capacity, _reportedCapacity > 0 ? LimitCapacity(_reportedCapacity) : TaggedCapacity);
    }
}
