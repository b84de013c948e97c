using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.AspNetCore.Problems;

/// <summary>Logs the faults whose messages an HTTP caller doesn't get. Thread-safe.</summary>
internal sealed partial class ProblemLog(ILogger logger, TimeProvider time)
{
    private readonly LogLimiter _unavailable = new(time, TimeSpan.FromSeconds(1));
    private readonly LogLimiter _exhausted = new(time, TimeSpan.FromSeconds(1));

    public void Write(RpcFaultException fault)
    {
        // An outage or a limit hits many requests at once.
        var limiter = fault.Status switch
        {
            RpcStatusCode.Unavailable => _unavailable,
            RpcStatusCode.ResourceExhausted => _exhausted,
            _ => null,
        };
        var suppressed = 0L;
        if (limiter?.ShouldLog(out suppressed) == false)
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
