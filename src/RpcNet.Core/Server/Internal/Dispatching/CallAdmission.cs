using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>
/// Decides whether a call runs, for every door. It owns the order of the steps: wait for the cancellation of a stale
/// call, authorize the caller, ask the memory budget, receive the request, and pass the method's stated or measured limit.
/// </summary>
/// <remarks>
/// A call passes <see cref="BeginAsync"/>, <see cref="ReceiveAsync"/> and <see cref="EnterAsync"/>. Each returns null if the call
/// may go on, and can also refuse it by throwing. <see cref="Leave"/> follows in any case. These methods are separate and not
/// async, so that the handler sees the async-local values that the application sets while a call is authorized or read.
/// All members can be called concurrently, for different calls.
/// </remarks>
/// <param name="slots">Null if no method can have a stated limit.</param>
internal sealed class CallAdmission(MemoryGate memory, SlotGate? slots, TimeProvider time, ILogger logger) : ISlotOwner
{
    private readonly ServerWaits _waits = new(time, logger);

    /// <summary>Ends a call for which nobody waits any more.</summary>
    public ValueTask<RpcFaultException?> BeginAsync(IncomingCall call, long now)
    {
        call.Admission.IsStale = call.IsStale(now);

        // An overloaded method refuses at once, so only the calls that it admits wait.
        if (call.Admission.IsStale && call.Method.Overload is not { IsActive: true })
        {
            return CatchUpAndBeginAsync(call);
        }

        return new(Begin(call, now));
    }

    /// <summary>Authorizes a call that has its context, asks the memory budget, and waits for the request.</summary>
    public ValueTask<RpcFaultException?> ReceiveAsync(IncomingCall call)
    {
        call.Admission.TokenCaller = FindPasses(call)?.Find(call);
        var authorizing = call.Method.Guard?.CheckCaller(call.Context!) ?? ValueTask.CompletedTask;
        return ReceiveAfterAsync(authorizing, call);
    }

    /// <summary>Takes a received call through its method's limit. It then counts as running.</summary>
    public ValueTask<RpcFaultException?> EnterAsync(IncomingCall call)
    {
        call.Admission.Owner = this;
        call.Admission.Stage = AdmissionStage.Limited;
        return AdmitAfterAsync(EnterLimitAsync(call), call);
    }

    public async Task EnterLateAsync(IncomingCall call)
    {
        FreeSlot(call, fault: null);
        call.Admission.Stage = AdmissionStage.Limited;
        call.Progress = CallProgress.Admitting;
        if (await AdmitAfterAsync(EnterQueueAsync(SlotGate.FindQueue(call), call), call).ConfigureAwait(false) is { } fault)
        {
            throw fault;
        }

        call.Progress = CallProgress.Filtering;
    }

    public void FreeSlot(IncomingCall call, RpcFaultException? fault)
    {
        ref var state = ref call.Admission;
        if (state.Stage == AdmissionStage.Admitted)
        {
            state.Stage = AdmissionStage.Returned;
            call.Method.Load.Limit.AddRunning(state.Cohort!, -1, time);
        }

        if (state.Grant is not null)
        {
            slots!.Leave(call, fault);
            state.Grant = null;
        }
    }

    /// <summary>Gives back what the call has got.</summary>
    /// <param name="fault">Null if the handler has returned a result.</param>
    public void Leave(IncomingCall call, RpcFaultException? fault)
    {
        ref readonly var state = ref call.Admission;
        var method = call.Method;
        FindPasses(call)?.Leave(call, fault);
        FreeSlot(call, fault);

        // A call that ends while it's being authorized or received says nothing about the method.
        var isControlled = state.OverloadEntry is not null || method.Load.Slots is null;
        if (state.Stage != AdmissionStage.Arriving && isControlled)
        {
            method.Overload?.Leave(call, fault);
        }
    }

    private static RpcFaultException? FindCancellation(IncomingCall call) =>
        call.HasCallerLeft ? Faults.Cancelled(call.Method.Descriptor) : null;

    /// <summary>The fault of a call that must not start, because nobody waits for it.</summary>
    private RpcFaultException? FindAbandonment(IncomingCall call, long now)
    {
        if (now >= call.Deadline.On(time))
        {
            return Faults.DeadlineExceeded(call.Method.Descriptor, mayHaveExecuted: false);
        }

        return FindCancellation(call);
    }

    private CallerPasses? FindPasses(IncomingCall call) =>
        call.SlotTerms.Caller is { Pass: not SlotTickets.None } ? slots?.Passes : null;

    private async ValueTask<RpcFaultException?> CatchUpAndBeginAsync(IncomingCall call)
    {
        await call.CatchUpAsync().ConfigureAwait(false);
        call.Admission.IsStale = false;
        return Begin(call, time.GetTimestamp());
    }

    private RpcFaultException? Begin(IncomingCall call, long now)
    {
        if (FindAbandonment(call, now) is { } fault)
        {
            return fault;
        }

        call.Admission.Stage = AdmissionStage.Arriving;
        return null;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> ReceiveAfterAsync(ValueTask authorizing, IncomingCall call)
    {
        await authorizing.ConfigureAwait(false);
        if (await EnterBudgetAsync(call).ConfigureAwait(false) is { } noMemory)
        {
            return noMemory;
        }

        await call.ReceiveRequestAsync().ConfigureAwait(false);
        return null;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> AdmitAfterAsync(ValueTask<RpcFaultException?> entering, IncomingCall call)
    {
        if (await entering.ConfigureAwait(false) is { } noSlot)
        {
            return noSlot;
        }

        if (call.Admission.IsStale)
        {
            await call.CatchUpAsync().ConfigureAwait(false);
        }

        return Admit(call);
    }

    private ValueTask<RpcFaultException?> EnterBudgetAsync(IncomingCall call)
    {
        if (call.Method.IsBuiltIn)
        {
            return default;
        }

        return call.HasSentInput
            ? memory.WaitForRoomAsync(call.Memory, arrivingBytes: 0, call.CancellationToken)
            : new(memory.FindRefusal(call.Memory));
    }

    /// <summary>Reads the request, and waits for the method's stated or measured limit.</summary>
    private ValueTask<RpcFaultException?> EnterLimitAsync(IncomingCall call)
    {
        if (call.SlotTerms.OnlyAsks && slots is null)
        {
            return new(new RpcFaultException(RpcStatusCode.InvalidArgument, "The server has no slots to ask for."));
        }

        call.Admission.LacksArguments = call.SlotTerms is { OnlyAsks: true, Mode: not SlotMode.AskWithArguments };
        if (!call.Admission.LacksArguments)
        {
            call.Method.ReadRequest(call.Context!);
        }

        var queue = SlotGate.FindQueue(call);
        var isUnchecked = call.SlotTerms.Ticket == SlotTickets.None && call.Method.Validator is { ChecksArguments: true };
        if (isUnchecked && queue is not null && !slots!.HasFreeSlot(queue))
        {
            return EnterQueueIfValidAsync(queue, call);
        }

        return EnterQueueAsync(queue, call);
    }

    /// <param name="queue">Null without a stated limit.</param>
    private ValueTask<RpcFaultException?> EnterQueueAsync(SlotQueue? queue, IncomingCall call)
    {
        if (call.SlotTerms.OnlyAsks)
        {
            return new(queue is null ? SlotGate.AskForRequest() : slots!.AnswerAsk(queue, call));
        }

        if (queue is not null)
        {
            return _waits.MeasureAsync(call, slots!.EnterAsync(queue, call));
        }

        return call.Method.Overload is { IsActive: true } gate ? _waits.MeasureAsync(call, EnterMeasuredLimitAsync(gate, call)) : default;
    }

    /// <summary>An invalid call goes on without a slot. Its filters then see it as usual, and its validation fails after them.</summary>
    private async ValueTask<RpcFaultException?> EnterQueueIfValidAsync(SlotQueue queue, IncomingCall call)
    {
        var mayBeInvalid = call.Admission.LacksArguments
            || await call.Method.Validator!.WouldRefuseAsync(call.Context!, call.Method.HasFilters).ConfigureAwait(false);
        if (!mayBeInvalid)
        {
            return await EnterQueueAsync(queue, call).ConfigureAwait(false);
        }

        if (call.SlotTerms.OnlyAsks)
        {
            return SlotGate.AskForRequest();
        }

        call.Admission.HasPassedQueue = true;
        return null;
    }

    private async ValueTask<RpcFaultException?> EnterMeasuredLimitAsync(OverloadGate gate, IncomingCall call)
    {
        var refusal = await gate.EnterAsync(call).ConfigureAwait(false);
        if (refusal is null && SlotGate.FindQueue(call) is { } queue)
        {
            // Somebody has stated a limit meanwhile.
            return await slots!.EnterAsync(queue, call, hasMoved: true).ConfigureAwait(false);
        }

        return refusal;
    }

    private RpcFaultException? Admit(IncomingCall call)
    {
        // Only a call that may have waited at a limit reads the clock again.
        ref var state = ref call.Admission;
        var mayHaveWaited = state.Grant is not null || state.OverloadEntry is not null;
        var fault = mayHaveWaited ? FindAbandonment(call, time.GetTimestamp()) : FindCancellation(call);
        if (fault is not null)
        {
            return fault;
        }

        FindPasses(call)?.Use(call);
        state.Stage = AdmissionStage.Admitted;
        call.Method.Load.Limit.AddRunning(state.Cohort!, 1, time);
        return null;
    }
}
