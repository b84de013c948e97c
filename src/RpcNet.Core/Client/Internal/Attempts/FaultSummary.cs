using RpcNet.Balancing;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Turns the faults of a call's attempts into the one fault that the caller sees.</summary>
internal sealed class FaultSummary(RpcMethod method)
{
    private const int Shown = 5;
    private const int ReachedRank = 3;

    private readonly List<RpcEndpoint> _failedAt = [];

    public bool MayHaveExecuted { get; set; }

    public FailedAttempt? MostTelling { get; private set; }

    /// <summary>Why connecting has failed, if the call has learned that without an attempt.</summary>
    public RpcFaultException? ConnectFailure { get; set; }

    /// <summary>Whether an attempt has failed at a server that was running and knew the method.</summary>
    public bool HasReachedServer => RankOf(MostTelling) == ReachedRank;

    public void Add(FailedAttempt attempt)
    {
        MayHaveExecuted |= attempt.Fault.MayHaveExecuted;
        MostTelling = RankOf(attempt) >= RankOf(MostTelling) ? attempt : MostTelling;
        if (_failedAt.Count < Shown && !_failedAt.Contains(attempt.Server))
        {
            _failedAt.Add(attempt.Server);
        }
    }

    /// <summary>Restates a fault for the whole call. An application's answer keeps its message; others name the servers.</summary>
    public RpcFaultException Conclude(RpcFaultException fault, RpcEndpoint? server)
    {
        var isAboutServers = AttemptRecorder.IsOutOfService(fault) || RetryPolicy.IsUnknownMethod(fault);
        var message = isAboutServers && _failedAt.Count > 1
            ? $"{method.FullName} failed at {string.Join(", ", _failedAt.Select(static e => e.Name))}: {fault.Message}"
            : server is null ? fault.Message : ServerHint.Add(fault, method, Describe(server));
        var isUnchanged = message == fault.Message && (fault.MayHaveExecuted || !MayHaveExecuted);
        return isUnchanged ? fault : fault.Restate(message, MayHaveExecuted);
    }

    /// <summary>Restates the fault of a call that has lost a server in each of its attempts.</summary>
    public static RpcFaultException BlameCall(RpcFaultException fault, int servers)
    {
        var blame = $"The call lost {servers} servers in a row, and may be what crashes them. It has reached MaxAttempts.";
        return new RpcFaultException(fault.Status, $"{fault.Message} {blame}", innerException: fault.InnerException ?? fault)
        {
            Origin = fault.Origin,
            PublicMessage = blame,

            // If a handler has made the call, its own caller would otherwise start it again.
            Trailers = new RpcMetadata { { Faults.RetryPushback, "-1" } },
        };
    }

    /// <summary>Creates the fault of a call whose deadline has passed between attempts. It says why the call waited.</summary>
    public RpcFaultException CreateDeadlineFault(List<RpcEndpoint> connecting, RpcFaultException? shortage)
    {
        var wait = connecting.Count == 0
            ? "waiting for a server"
            : $"connecting to {string.Join(", ", connecting.Take(Shown).Select(Describe))}";
        return Faults.DeadlineExceeded(method, MayHaveExecuted, wait, shortage ?? MostTelling?.Fault ?? ConnectFailure);
    }

    private static string Describe(RpcEndpoint server) =>
        !server.HasAddress || server.Name == server.Address.ToString() ? server.Name : $"{server.Name} at {server.Address}";

    /// <summary>A server that is down says more than one without the method, because the caller may try again.</summary>
    private static int RankOf(FailedAttempt? attempt) => attempt?.Fault switch
    {
        null => 0,
        { Origin: FaultOrigin.Connecting, InnerException: TransportException { Error: TransportError.AuthenticationFailed } } => 2,
        { Origin: FaultOrigin.Connecting } when !attempt.IsKnownServer => 0,
        { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false } => 1,
        { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false } => 2,
        _ => ReachedRank,
    };
}
