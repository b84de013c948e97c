namespace RpcNet.Balancing;

/// <summary>Whether this process sends calls to an endpoint.</summary>
public enum RpcEndpointState
{
    /// <summary>Ready for calls.</summary>
    Ready,

    /// <summary>Not ready yet, according to its tag "starting" or its load report. Gets no calls.</summary>
    Starting,

    /// <summary>May have failed. Gets calls only while fewer than half of the endpoints are free of suspicion.</summary>
    Suspect,

    /// <summary>Shutting down, according to its tag "draining" or its load report. Gets no new calls.</summary>
    Draining,

    /// <summary>
    /// Ejected for a while because its calls failed or took far longer than those of the others. Gets calls only when no other endpoint is
    /// left.
    /// </summary>
    Ejected,

    /// <summary>Left or failed. The object isn't used again.</summary>
    Gone,
}

/// <summary>An endpoint was added or removed, or changed its state.</summary>
/// <param name="Endpoint">The endpoint.</param>
/// <param name="State">Its state after the change.</param>
/// <param name="Reason">The reason in readable form; null when there's nothing to add.</param>
internal readonly record struct RpcEndpointChange(RpcEndpoint Endpoint, RpcEndpointState State, string? Reason);
