namespace RpcNet.Balancing;

/// <summary>The kinds of routing decisions.</summary>
internal enum RoutingDecisionKind
{
    /// <summary>A server was selected for a call.</summary>
    Selected,

    /// <summary>A server was ejected because its calls failed or took too long.</summary>
    Ejected,

    /// <summary>A call goes to another server because the given one couldn't be reached.</summary>
    FailedOver,

    /// <summary>A call is retried on another server because the given one failed.</summary>
    Retried,

    /// <summary>A call isn't retried because the retry budget is exhausted.</summary>
    RetryRefused,

    /// <summary>A call is also sent to a second server, the given one, because the first hasn't responded.</summary>
    Hedged,

    /// <summary>A call failed immediately because every server is at its limit of calls.</summary>
    Shed,
}

/// <summary>A decision about a call or a server.</summary>
/// <param name="Kind">The kind of decision.</param>
/// <param name="Endpoint">The server; null when the decision concerns all of them.</param>
/// <param name="Method">The method's full name; null when the decision doesn't concern a call.</param>
/// <param name="Reason">The reason in readable form; null when there's nothing to add.</param>
internal readonly record struct RoutingDecision(RoutingDecisionKind Kind, RpcEndpoint? Endpoint, string? Method, string? Reason);
