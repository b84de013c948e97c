namespace RpcNet.Balancing;

/// <summary>Why an endpoint is ejected.</summary>
internal enum EjectionCause
{
    /// <summary>The application or a director's clients have reported it.</summary>
    Failing,

    /// <summary>Consecutive calls couldn't reach it, or lost their connection.</summary>
    Disconnected,

    /// <summary>It gives errors that the others don't.</summary>
    Errors,
    Slow,

    /// <summary>It can't be reached, and the resolver doesn't notice such things.</summary>
    Unreachable,
}

/// <summary>The latest ejection of an endpoint from one target.</summary>
/// <param name="Cause">The kind of reason.</param>
/// <param name="Reason">The reason in readable form.</param>
/// <param name="Until">The timestamp at which it ends, or has ended.</param>
/// <param name="Count">How many times the endpoint was ejected recently, including this time.</param>
/// <param name="IsOver">Whether the endpoint has returned.</param>
internal sealed record EndpointEjection(EjectionCause Cause, string Reason, long Until, int Count, bool IsOver = false);
