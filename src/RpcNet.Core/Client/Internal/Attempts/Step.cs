using RpcNet.Queues;

namespace RpcNet.Client.Internal;

internal enum StepKind
{
    /// <summary>Ask the picker for a candidate.</summary>
    Pick,

    /// <summary>As <see cref="Pick"/>, and report when connecting to the present candidate has ended.</summary>
    PassOver,

    /// <summary>Send the call to the candidate.</summary>
    Send,

    /// <summary>As <see cref="Send"/>, but without a connection the attempt fails at once.</summary>
    SendIfConnected,

    /// <summary>Keep the candidate, and wait until connecting to it has ended.</summary>
    WaitForCandidate,

    /// <summary>Wait until connecting has ended at any server that the call has passed over.</summary>
    WaitForConnection,

    /// <summary>Get a candidate through the <see cref="CallLine"/>.</summary>
    WaitInLine,

    /// <summary>Wait for the target's first list of servers.</summary>
    WaitForResolver,

    /// <summary>Wait for a turn in the call's <see cref="SlotLine"/>.</summary>
    WaitForSlot,

    /// <summary>Wait until any of the channel's connections changes, so that all waiting calls return together.</summary>
    WaitForRestart,
    Pause,
    Fail,
}

/// <summary>What <see cref="Failover"/> tells a call to do next.</summary>
/// <param name="Reason">Why, as the end of a sentence.</param>
/// <param name="Duration">The length of a pause, or the limit of a wait.</param>
internal readonly record struct Step(StepKind Kind, string Reason, TimeSpan Duration = default)
{
    /// <summary>With <see cref="StepKind.Fail"/>: what the caller gets.</summary>
    public RpcFaultException? Fault { get; init; }

    /// <summary>The server's metadata that came with <see cref="Fault"/>.</summary>
    public ReceivedMetadata? Received { get; init; }

    /// <summary>With <see cref="StepKind.Send"/>: what the request says about the call's wait for a slot.</summary>
    public SlotRequest? Slot { get; init; }

    /// <summary>With <see cref="StepKind.WaitForSlot"/>: what the call brings into the line.</summary>
    public LineEntry? Entry { get; init; }

    /// <summary>With <see cref="StepKind.Fail"/>: whether only this run ends, and leaves a hedged call to the other run.</summary>
    public bool Yields { get; init; }

    /// <summary>Whether the call has found the target without a working server.</summary>
    public bool IsOutage { get; init; }
}
