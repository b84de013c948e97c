using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Memory;

/// <summary>Applies the memory budget to the new calls of a server, a door or a client. Thread-safe.</summary>
internal sealed partial class MemoryGate(TimeProvider time, ILogger logger)
{
    /// <summary>A transfer shows its size within a few round trips.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Bounds the harm to streams that stay quiet.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    private readonly LogLimiter _log = LogLimiter.ForCalls(time);

    /// <summary>Returns why a new call can't start, or null. It runs no user code.</summary>
    public RpcFaultException? FindRefusal(CallMemory call) => call.IsAdmissible ? null : Refuse(call.Budget);

    /// <summary>
    /// As <see cref="FindRefusal"/>, but a burst of calls that may be large starts in groups. A call holds almost nothing at
    /// first, so thousands could otherwise be admitted before the first one fills its buffers.
    /// </summary>
    public ValueTask<RpcFaultException?> EnterAsync(CallMemory call, bool isStream, CancellationToken cancellationToken)
    {
        if (isStream || call.IsOfLargeMethod)
        {
            return EnterInGroupsAsync(call, isStream, cancellationToken);
        }

        call.Start();
        return new(FindRefusal(call));
    }

    private async ValueTask<RpcFaultException?> EnterInGroupsAsync(CallMemory call, bool isStream, CancellationToken cancellationToken)
    {
        var arrived = time.GetTimestamp();
        var largeCalls = call.LargeCallsOfMethod;
        while (call.IsAdmissible)
        {
            var hasStarted = call.TryStart(round: 1 + (long)(time.GetElapsedTime(startingTimestamp: 0) / Round), isStream);
            if (hasStarted)
            {
                return null;
            }

            if (time.GetElapsedTime(arrived) >= LongestWait)
            {
                // An old size may delay a call. A refusal needs evidence from this burst.
                var isStillLarge = call.IsOfLargeMethod && call.LargeCallsOfMethod > largeCalls;
                return isStillLarge ? Refuse(call.Budget) : null;
            }

            await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
        }

        return Refuse(call.Budget);
    }

    private RpcFaultException Refuse(MemoryBudget budget)
    {
        if (_log.ShouldLog(out var suppressed))
        {
            _ = LogAsync(budget.Used, budget.Limit, suppressed);
        }

        return new RpcFaultException(RpcStatusCode.ResourceExhausted, "The server's memory budget is full. Try again later.")
        {
            MayHaveExecuted = false,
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
