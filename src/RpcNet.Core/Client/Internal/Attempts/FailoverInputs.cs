using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>What <see cref="Failover"/> knows about a call from its start.</summary>
internal readonly record struct CallTraits(RpcMethod Method, TimeSpan? Timeout, int MaxAttempts, bool WaitsForReady)
{
    public bool WaitsWhenFull { get; init; }

    /// <summary>Whether the call can take a slot of any server of its route.</summary>
    public bool WaitsAnywhere { get; init; }

    /// <summary>Whether the caller has chosen the server.</summary>
    public bool HasChosenServer { get; init; }

    /// <summary>How long a call that has waited for a slot waits for a server to come back.</summary>
    public TimeSpan RestartTimeout { get; init; }

    /// <summary>Tells whether the memory budget of the handler's own server is full; null unless a handler makes the call.</summary>
    public Func<bool>? IsOwnServerFull { get; init; }

    public CallRoute Route { get; init; }

    public IRetryAdvisor? Advisor { get; init; }
}

/// <summary>The time on any steady clock, and the time until the call's deadline if it has one.</summary>
internal readonly record struct CallTime(TimeSpan Time, TimeSpan? Remaining);

/// <summary>The state of the connection to a server.</summary>
internal enum Link
{
    Connected,
    Connecting,

    /// <summary>There's a connection, but the server has stopped answering.</summary>
    Silent,

    /// <summary>Connecting has failed, and the next try isn't due yet.</summary>
    Down,

    /// <summary>The target has just dropped the server.</summary>
    Removed,
}

/// <summary>The server that the picker offers for the next attempt.</summary>
/// <param name="Since">When connecting started.</param>
/// <param name="LastFailure">Why the try before this one couldn't connect, if it couldn't.</param>
internal readonly record struct Candidate(
    RpcEndpoint Server, Link Link, TimeSpan Since = default, RpcFaultException? LastFailure = null);

/// <summary>An attempt that is running at a silent or failed server.</summary>
/// <param name="IsCommitted">See <see cref="RetryState.IsCommitted"/>.</param>
/// <param name="KeyOwner">The attempt's server if the call has a sticky key; otherwise null.</param>
internal readonly record struct StuckAttempt(RpcMethod Method, bool IsCommitted, bool HasAttemptsLeft, RpcEndpoint? KeyOwner)
{
    /// <summary>Whether the attempt only asks for a ticket, so that it can't have run.</summary>
    public bool OnlyAsks { get; init; }
}

/// <summary>An attempt that has ended with a fault.</summary>
/// <param name="IsKnownServer">False for an address that may never have had a server, such as ::1 of "localhost".</param>
internal sealed record FailedAttempt(
    RpcEndpoint Server, RpcFaultException Fault, ReceivedMetadata? Received = null, bool IsKnownServer = true);
