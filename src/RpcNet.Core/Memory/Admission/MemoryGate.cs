using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;

namespace RpcNet.Memory;

/// <summary>Applies the memory budget to the new calls of a server or a door. Thread-safe.</summary>
internal sealed partial class MemoryGate(TimeProvider time, ILogger logger)
{
    /// <summary>A waiting call holds a window of 64 KiB. So all of them hold at most an eighth of the budget.</summary>
    private const int BudgetPerWaitingCall = 8 * (64 << 10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The calls that hold the memory may be waiting for this one.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    private readonly LogLimiter _log = LogLimiter.ForCalls(time);
    private int _waiting;

    /// <summary>Returns why a new call can't start, or null. It runs no user code.</summary>
    /// <inheritdoc cref="CallMemory.IsAdmissible"/>
    public RpcFaultException? FindRefusal(CallMemory call, long arrivingBytes = 0) =>
        call.IsAdmissible(arrivingBytes) ? null : Refuse(call.Budget);

    /// <summary>As <see cref="FindRefusal"/>, but it waits for room. That's for a call that its client can't send again.</summary>
    public async ValueTask<RpcFaultException?> WaitForRoomAsync(CallMemory call, long arrivingBytes, CancellationToken cancellationToken)
    {
        if (FindRefusal(call, arrivingBytes) is not { } refusal)
        {
            return null;
        }

        var began = time.GetTimestamp();
        var mayWait = Interlocked.Increment(ref _waiting) <= call.Budget.Limit / BudgetPerWaitingCall;
        try
        {
            while (mayWait && time.GetElapsedTime(began) < LongestWait)
            {
                await Task.Delay(CheckInterval, time, cancellationToken).ConfigureAwait(false);
                if (call.IsAdmissible(arrivingBytes))
                {
                    return null;
                }
            }

            return refusal;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Returns the fault that tells a client to send its call later.</summary>
    public RpcFaultException Refuse(MemoryBudget budget)
    {
        if (_log.ShouldLog(out var suppressed))
        {
            _ = LogAsync(budget.Used, budget.Limit, suppressed);
        }

        return new RpcFaultException(RpcStatusCode.ResourceExhausted, Faults.FullBudget)
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Backpressure,
        };
    }

    private async Task LogAsync(long used, long limit, long suppressed)
    {
        // A logger is user code, which must not run on an engine's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        LogMemoryFull(logger, used, limit, suppressed);
    }

    [LoggerMessage(1137, LogLevel.Warning,
        "Refused a call for lack of memory. Calls hold {Used} bytes of a budget of {Limit} (RpcNet:MemoryBudgetBytes). Look for slow "
        + "callers or handlers, or give the process more memory ({Suppressed} similar messages suppressed)")]
    private static partial void LogMemoryFull(ILogger logger, long used, long limit, long suppressed);
}
