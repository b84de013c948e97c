using System.Net;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns whether a connection takes calls, and the reason if it doesn't. It only records: the connection acts on each change.
/// Any thread may use it, without a lock.
/// </summary>
internal sealed class ConnectionStatus(EndPoint server, Silence silence, CancellationToken ended)
{
    private volatile string? _goAway;
    private volatile bool _lost;
    private volatile bool _hasAnswered;
    private RpcFaultException? _failure;
    private bool _hasTimedOut;

    /// <summary>Cancelled when the connection has ended.</summary>
    public CancellationToken Ended => ended;

    /// <summary>Why the connection has ended, or null.</summary>
    public RpcFaultException? Failure => Volatile.Read(ref _failure);

    /// <summary>The server's reason for GOAWAY, or null.</summary>
    public string? GoAwayReason => _goAway;

    /// <summary>Whether new calls may start on this connection, now or after a silence.</summary>
    public bool IsUsable => _goAway is null && !_lost && Failure is null;

    /// <summary>Whether new calls may start now.</summary>
    public bool IsReady => IsUsable && silence.Changed is null;

    /// <summary>Whether a connection that takes no more calls has ended without a notice or a silence before.</summary>
    public bool HasCrashed =>
        _goAway is null && !_hasTimedOut && _failure?.InnerException is not TransportException { Error: TransportError.ConnectionIdle };

    /// <summary>The number that the server's SETTINGS have for its process; 0 for none.</summary>
    public long ServerProcess { get; set; }

    public void GoAway(string reason)
    {
        // A connection that closes because it's idle can no longer show that its server is alive.
        _hasAnswered |= IsReady && reason == Faults.Idle;
        _goAway = reason;
    }

    /// <summary>Records the end of the connection. Returns false if it has already ended.</summary>
    public bool TryFail(RpcFaultException failure) => Interlocked.CompareExchange(ref _failure, failure, null) is null;

    /// <summary>
    /// Creates the fault of a call whose connection has ended. The message says why the connection ended, whatever error the call itself
    /// got.
    /// </summary>
    /// <param name="error">The error that the call got.</param>
    /// <param name="mayHaveExecuted">Whether the server may have received the call.</param>
    public RpcFaultException CreateLostFault(Exception? error, bool mayHaveExecuted)
    {
        _hasTimedOut |= error is TransportException { Error: TransportError.ConnectionIdle };

        // A stream may notice the loss first. If the caller retries immediately, it must not get this connection again.
        _lost |= error is TransportException
        {
            Error: TransportError.ConnectionIdle or TransportError.ConnectionAborted or TransportError.ProtocolViolation
        };

        // GOAWAY has turned this call away, even if the drained connection was closed before the call woke up.
        if (error is null && _goAway is { } reason)
        {
            return Faults.Unavailable($"The server at {server} isn't accepting calls: {reason}", mayHaveExecuted);
        }

        return CreateFault(Failure?.Message ?? DescribeLoss(error), mayHaveExecuted, error);
    }

    /// <summary>Creates the fault of a call that has lost this connection's server, or that leaves it.</summary>
    public RpcFaultException CreateFault(string message, bool mayHaveExecuted, Exception? error = null) =>
        new(RpcStatusCode.Unavailable, message, innerException: error)
        {
            MayHaveExecuted = mayHaveExecuted,
            Origin = FaultOrigin.Connection,
            Loss = new ServerLoss(ServerProcess, IsStopping(error), () => _hasAnswered || IsReady),
        };

    public string DescribeLoss(Exception? error) => error switch
    {
        not null when error.IsOutOfMemory() => $"The connection to {server} was closed: the client ran out of memory.",
        TransportException e => $"The connection to {server} was lost: {Faults.Describe(e)}.",
        null => $"The connection to {server} was lost.",
        _ => $"The connection to {server} failed: {error.Message}",
    };

    private bool IsStopping(Exception? error) =>
        _goAway == Faults.ShuttingDown || IsEndOfDrain(error) || IsEndOfDrain(Failure?.InnerException);

    /// <summary>The stop of a member that relays the connection is an inner exception.</summary>
    private static bool IsEndOfDrain(Exception? error) =>
        error is TransportException { ApplicationErrorCode: RpcErrorCode.Draining }
        || (error is not null && IsEndOfDrain(error.InnerException));
}
