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

    /// <summary>Except at the start of a surge, no trial unless a complete window shows that it could double the answers.</summary>
    LittleToGain = 1 << 6,

    /// <summary>Without a surge, no trial unless the capacity has halved and the backlog is short.</summary>
    UsualLoad = 1 << 7,

    /// <summary>A trial that hasn't helped is repeated less and less often.</summary>
    Backoff = 1 << 8,

    /// <summary>A few calls start in spite of the backlog, and end the trial if they're answered.</summary>
    Canaries = 1 << 9,

    /// <summary>A call whose deadline outlasts the queue isn't limited.</summary>
    PatientCalls = 1 << 10,

    /// <summary>A limit outlasts a short lull.</summary>
    Lulls = 1 << 11,

    /// <summary>A limit is removed if it refuses more cheap calls than it saves others.</summary>
    CheapCalls = 1 << 12,

    /// <summary>Even a limit that helps is removed from time to time.</summary>
    Expiry = 1 << 13,

    /// <summary>While work waits for the thread pool, that wait counts as latency, and a trial goes on.</summary>
    ThreadWaits = 1 << 14,

    /// <summary>A limit is removed if more calls at a time bring more answers.</summary>
    FlatLatency = 1 << 15,

    /// <summary>All limits are raised at the same times of day.</summary>
    AlignedRaises = 1 << 16,

    All = ~0,
}
