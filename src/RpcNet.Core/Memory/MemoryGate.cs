using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Memory;

/// <summary>Applies the memory budget to the new calls of a server or a door. Thread-safe.</summary>
internal sealed partial class MemoryGate(TimeProvider time, ILogger logger)
{
    /// <summary>A transfer shows its size within a few round trips.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Bounds the harm to streams that stay quiet.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    private readonly LogLimiter _log = LogLimiter.ForCalls(time);
    private readonly long _created = time.GetTimestamp();

    /// <summary>Returns why a new call can't start, or null. It runs no user code.</summary>
    public RpcFaultException? FindRefusal(CallMemory call)
    {
        if (call.IsAdmissible)
        {
            return null;
        }

        if (_log.ShouldLog(out var suppressed))
        {
            _ = LogAsync(call.Budget.Used, call.Budget.Limit, suppressed);
        }

        return new RpcFaultException(RpcStatusCode.ResourceExhausted, "The server's memory budget is full. Try again later.")
        {
            MayHaveExecuted = false,
        };
    }

    /// <summary>
    /// As <see cref="FindRefusal"/>, but a burst of streams starts in groups. A stream holds almost nothing at first, so
    /// thousands could otherwise be admitted before the first one fills its buffers.
    /// </summary>
    public async ValueTask<RpcFaultException?> EnterStreamAsync(CallMemory call, CancellationToken cancellationToken)
    {
        var arrived = time.GetTimestamp();
        while (true)
        {
            if (FindRefusal(call) is { } refusal)
            {
                return refusal;
            }

            var hasStarted = call.TryStartStream(round: 1 + (long)(time.GetElapsedTime(_created) / Round));
            if (hasStarted || time.GetElapsedTime(arrived) >= LongestWait)
            {
                return null;
            }

            await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task LogAsync(long used, long limit, long suppressed)
    {
        // A logger is user code, which must not run on an engine's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        LogMemoryFull(logger, used, limit, suppressed);
    }

    [LoggerMessage(1137, LogLevel.Warning,
        "Refused a call because RpcNet holds {Used} bytes, and its memory budget is {Limit} (RpcNet:MemoryBudgetBytes). Look for slow "
        + "callers or handlers, or give the process more memory ({Suppressed} similar messages suppressed)")]
    private static partial void LogMemoryFull(ILogger logger, long used, long limit, long suppressed);
}
