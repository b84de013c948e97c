using RpcNet.Balancing;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The attempts of a call that have failed, and the fault that the caller gets if no other succeeds.</summary>
/// <remarks>A call whose first attempt succeeds needs none. The attempts of a hedged call use it concurrently.</remarks>
internal sealed class CallHistory
{
    private const int Shown = 5;
    private const int ReachedRank = 3;

    private readonly Lock _gate = new();
    private readonly List<RpcEndpoint> _failedAt = [];
    private int _rank;
    private TimeSpan? _pause;

    public TriedServers Servers { get; } = new();

    /// <summary>The attempts that count against <see cref="RpcRetryOptions.MaxAttempts"/>, without the current one.</summary>
    public int Attempts { get; set; }

    /// <summary>How often the call has returned to a server that it had tried.</summary>
    public int Returns { get; set; }

    /// <summary>Whether the call has tried all servers, and now waits for one to come.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>The start of the <see cref="Outage"/> that the call waits out.</summary>
    public long? AwaitedOutage { get; set; }

    /// <summary>Whether an attempt has failed at a server that was running and knew the method.</summary>
    public bool HasReachedServer => _rank == ReachedRank;

    /// <summary>The most telling fault so far.</summary>
    public RpcFaultException? Fault { get; private set; }

    /// <summary>The server's metadata that came with <see cref="Fault"/>.</summary>
    public ReceivedMetadata? Received { get; private set; }

    /// <param name="attempt">The attempt that failed.</param>
    /// <param name="fault">Its fault.</param>
    /// <param name="isKnownServer">False for an address at which there may never have been a server, such as ::1 of "localhost".</param>
    public void Add(in Attempt attempt, RpcFaultException fault, bool isKnownServer)
    {
        // A server that is down may have the method, so its fault says more than that of a server without it: the caller may try again.
        var rank = fault switch
        {
            { Origin: FaultOrigin.Connecting, InnerException: TransportException { Error: TransportError.AuthenticationFailed } } => 2,
            { Origin: FaultOrigin.Connecting } when !isKnownServer => 0,
            { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false } => 1,
            { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false } => 2,
            _ => ReachedRank,
        };
        lock (_gate)
        {
            if (rank >= _rank)
            {
                (Fault, Received, _rank) = (fault, attempt.Received, rank);
            }

            if (_failedAt.Count < Shown && !_failedAt.Contains(attempt.Endpoint))
            {
                _failedAt.Add(attempt.Endpoint);
            }
        }
    }

    /// <summary>Notes how long a busy server wants the call to stay away.</summary>
    public void AddPause(TimeSpan pause)
    {
        lock (_gate)
        {
            _pause = _pause < pause ? _pause : pause;
        }
    }

    /// <summary>Returns the time until the first of the busy servers wants the call again, and forgets it.</summary>
    public TimeSpan TakePause()
    {
        lock (_gate)
        {
            (var pause, _pause) = (_pause, null);
            return pause.GetValueOrDefault();
        }
    }

    /// <summary>Returns a fault's message with the names of the servers, if the call has failed at several.</summary>
    public string Describe(RpcMethod method, RpcFaultException fault)
    {
        lock (_gate)
        {
            return _failedAt.Count < 2
                ? fault.Message
                : $"{method.FullName} failed at {string.Join(", ", _failedAt.Select(static e => e.Name))}: {fault.Message}";
        }
    }
}
