namespace RpcNet.Server.Internal;

/// <summary>What a call has got on its way through admission, and must give back at its end.</summary>
/// <remarks>
/// It's a field of the call, so that it costs no allocation. Don't copy it. Only the flow that runs the call changes it.
/// </remarks>
internal struct AdmissionState
{
    public AdmissionStage Stage;

    /// <summary>Null until the call has reached its method's limit.</summary>
    public ISlotOwner? Owner;

    /// <summary>Whether the call has gone on without a slot, because its arguments are invalid.</summary>
    public bool HasPassedQueue;

    /// <summary>The wait of such a call, if it reaches its handler all the same.</summary>
    public Task? LateEntry;

    /// <summary>Whether the call's cancellation may still be unread.</summary>
    public bool IsStale;

    /// <summary>Whether the call asks for a ticket without its arguments.</summary>
    public bool LacksArguments;

    /// <summary><see cref="MethodLoad.Answers"/> when the call arrived.</summary>
    public long AnswersBefore;

    /// <summary>The caller of the request's pass, until its token is accepted. Null without <see cref="SlotTerms.Caller"/>.</summary>
    public TokenCaller? TokenCaller;

    /// <summary>The stated limit under which the call runs. Null until the call has looked for its queue.</summary>
    public MethodSlots.Cohort? Cohort;

    /// <summary>The call's slot of a stated limit.</summary>
    public SlotGrant? Grant;

    /// <summary>The call's place at a measured limit.</summary>
    public OverloadEntry? OverloadEntry;

    /// <inheritdoc cref="RpcCallContext.HeldLimits"/>
    public long[]? HeldLimits;
}

/// <summary>The step of admission that a call has reached.</summary>
internal enum AdmissionStage : byte
{
    /// <summary>The call waits for a thread, or for its cancellation.</summary>
    Queued,

    /// <summary>The caller is being authorized, or the request is being received.</summary>
    Arriving,

    /// <summary>The call is at its method's limit.</summary>
    Limited,

    /// <summary>The call counts as running.</summary>
    Admitted,

    /// <summary>The handler has returned, and the call has given back its slot.</summary>
    Returned,
}
