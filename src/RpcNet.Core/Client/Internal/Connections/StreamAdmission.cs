using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Memory;

namespace RpcNet.Client.Internal;

/// <summary>Applies the memory budget to the streaming calls that a client's connection starts. Thread-safe.</summary>
internal sealed class StreamAdmission(TimeProvider time, ILogger logger)
{
    /// <summary>The calls of a method count together, through whichever channel they go.</summary>
    private static readonly ConditionalWeakTable<MemoryBudget, ConditionalWeakTable<RpcMethod, MethodMemory>> s_methods = [];

    private readonly MemoryGate _gate = new(time, logger);

    public static RpcFaultException CreateRefusal(MemoryBudget budget) => new(
        RpcStatusCode.ResourceExhausted,
        $"The client's memory budget of {budget.Limit} bytes is full. Make fewer large calls at a time, or give it more memory.",
        innerException: new MemoryExhaustedException())
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Local,
    };

    /// <summary>Whether the current code is part of a call that a server has admitted, and that must be able to finish.</summary>
    public static bool IsInHandler => RpcContextAccessor.Current is { HasEnded: false };

    /// <exception cref="RpcFaultException">ResourceExhausted: the budget is full.</exception>
    public async ValueTask EnterAsync(CallMemory call, RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        call.Add(CallMemory.StreamCallBytes);
        call.SetMethod(s_methods.GetValue(call.Budget, static _ => []).GetValue(method, static _ => new()));

        // A call has no snapshot of its arguments if a door has admitted it, or if it resumes a stream.
        var isExempt = setup.Arguments is null || IsInHandler || BuiltInServices.Contains(method);
        if (isExempt || method.Kind == RpcMethodKind.Unary)
        {
            return;
        }

        if (await _gate.EnterAsync(call, isStream: true, cancellationToken).ConfigureAwait(false) is not null)
        {
            throw CreateRefusal(call.Budget);
        }
    }
}
