using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.AspNetCore.Problems;

/// <summary>Logs the faults whose messages an HTTP caller doesn't get. Thread-safe.</summary>
internal sealed partial class ProblemLog(ILogger logger, TimeProvider time)
{
    // An outage or an overload hits many requests at once.
    private readonly Dictionary<RpcStatusCode, LogLimiter> _limiters = new()
    {
        [RpcStatusCode.Unavailable] = LogLimiter.ForCalls(time),
        [RpcStatusCode.ResourceExhausted] = LogLimiter.ForCalls(time),
        [RpcStatusCode.DeadlineExceeded] = LogLimiter.ForCalls(time),
        [RpcStatusCode.Cancelled] = LogLimiter.ForCalls(time),
    };

    public void Write(RpcFaultException fault)
    {
        var suppressed = 0L;
        if (_limiters.GetValueOrDefault(fault.Status)?.ShouldLog(out suppressed) == false)
        {
            return;
        }

        if (FaultProblems.HttpStatusOf(fault.Status) >= StatusCodes.Status500InternalServerError)
        {
            LogFailed(logger, fault.Status, suppressed, fault);
        }
        else
        {
            LogRefused(logger, fault.Status, fault.Message, suppressed);
        }
    }

    [LoggerMessage(6000, LogLevel.Error,
        "An HTTP request failed because a call ended with {Status} ({Suppressed} similar messages suppressed)")]
    private static partial void LogFailed(ILogger logger, RpcStatusCode status, long suppressed, Exception exception);

    [LoggerMessage(6001, LogLevel.Information,
        "An HTTP request was refused because a call ended with {Status}: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogRefused(ILogger logger, RpcStatusCode status, string reason, long suppressed);
}
