namespace RpcNet.Server.Internal;

internal enum OverloadState
{
    /// <summary>There's no limit.</summary>
    Off,

    /// <summary>New calls wait until the calls from before the limit have ended.</summary>
    Holding,

    /// <summary>The limit rises while calls are quick. Calls beyond it wait.</summary>
    Probing,

    /// <summary>A higher limit has only made calls slower. Calls beyond the limit are refused.</summary>
    Shedding,
}

/// <summary>Why a measured limit has changed.</summary>
internal enum LimitReason
{
    BacklogGone,
    CallsAreQuick,
    CallsAreSlow,
    CanariesAnswered,
    BacklogStays,
    StillSlow,
    NoQueue,
    NotReached,
    CheapCallsLost,
    Expired,
}

/// <param name="Latency">What the round has measured; null if no round has ended.</param>
internal readonly record struct LimitChange(OverloadState From, OverloadState To, LimitReason Reason, int Limit, TimeSpan? Latency);

/// <summary>Learns what overload control decides. It must not call the controller.</summary>
internal interface IOverloadObserver
{
    void OnTrial(OverloadEvidence evidence, int limit);

    void OnChanged(LimitChange change);

    /// <summary>Callers keep giving up, and the controller leaves that to the operator.</summary>
    void OnNoTrial(OverloadEvidence evidence, OverloadRules objections);
}
