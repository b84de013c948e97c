namespace RpcNet.Client;

/// <summary>The state of a connection.</summary>
internal enum RpcChannelState
{
    /// <summary>Not connected; the next call connects.</summary>
    Idle,

    /// <summary>A connection is being established.</summary>
    Connecting,

    /// <summary>At least one connection is ready for calls.</summary>
    Ready,

    /// <summary>
    /// The last attempt to connect failed. Until the next attempt, calls fail immediately unless they wait for the connection.
    /// </summary>
    TransientFailure,
}

/// <summary>A change of state.</summary>
/// <param name="State">The new state.</param>
/// <param name="Reason">Why the state changed, in readable form; null when there's nothing to add.</param>
internal readonly record struct RpcChannelStateChange(RpcChannelState State, string? Reason);
