namespace RpcNet.Server.Internal;

/// <summary>The rules of overload control. Tests switch off one at a time, to show that a workload misses it.</summary>
[Flags]
internal enum OverloadRules
{
    None = 0,

    /// <summary>No trial for long-lived streams.</summary>
    LongStreams = 1 << 0,

    /// <summary>No trial unless more calls arrive than the method has answered.</summary>
    WithinCapacity = 1 << 1,

    /// <summary>No trial at a load that hasn't cost answers before.</summary>
    ToleratedLoad = 1 << 2,

    /// <summary>No trial unless the answers have fallen.</summary>
    AnswersHoldUp = 1 << 3,

    /// <summary>No trial unless most calls fail.</summary>
    MuchToLose = 1 << 4,

    /// <summary>No trial for a method that has never been quick.</summary>
    SlowWork = 1 << 5,

    /// <summary>No late trial unless it could double the answers.</summary>
    LittleToGain = 1 << 6,

    /// <summary>Without a surge, no early trial, and none for handlers that ignore their token.</summary>
    UsualLoad = 1 << 7,

    /// <summary>A trial that hasn't helped is repeated less and less often.</summary>
    Backoff = 1 << 8,

    /// <summary>Trials are repeated at round times, so that the users of one resource try together.</summary>
    RoundTimes = 1 << 9,

    /// <summary>A few calls start during a drain, and end the trial if they're answered.</summary>
    Canaries = 1 << 10,

    /// <summary>A call whose deadline outlasts the queue isn't limited.</summary>
    PatientCalls = 1 << 11,

    /// <summary>The limit doubles if the last raise hasn't made calls slower.</summary>
    FastRaise = 1 << 12,

    /// <summary>A limit outlasts a short lull.</summary>
    Lulls = 1 << 13,

    /// <summary>A limit is removed if it refuses more cheap calls than it saves others.</summary>
    CheapCalls = 1 << 14,

    /// <summary>Even a limit that helps is removed from time to time.</summary>
    Expiry = 1 << 15,

    /// <summary>While work waits for the thread pool, that wait counts as latency, and a trial goes on.</summary>
    ThreadWaits = 1 << 16,

    All = ~0,
}
