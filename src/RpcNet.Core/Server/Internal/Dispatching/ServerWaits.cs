using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Server.Internal;

/// <summary>Measures the calls that wait at the server, for a stated or a measured limit.</summary>
internal sealed class ServerWaits(TimeProvider time, ILogger logger)
{
    /// <param name="entering">The limit's decision. If that's known at once, the call doesn't wait here.</param>
    public ValueTask<RpcFaultException?> MeasureAsync(IncomingCall call, ValueTask<RpcFaultException?> entering)
    {
        if (entering.IsCompleted || !RpcTelemetry.IsWaitEnabled)
        {
            return entering;
        }

        return WaitAsync(call, entering);
    }

    private static string FindOutcome(IncomingCall call, RpcFaultException? fault) => fault switch
    {
        _ when call.Deadline.HasPassed => CallWait.DeadlineExceeded,
        _ when call.HasCallerLeft || call.CancellationToken.IsCancellationRequested => CallWait.Cancelled,
        null => CallWait.Admitted,
        { SlotTicket: not SlotTickets.None } => CallWait.Returned,
        _ => CallWait.Refused,
    };

    private async ValueTask<RpcFaultException?> WaitAsync(IncomingCall call, ValueTask<RpcFaultException?> entering)
    {
        var wait = new CallWait(call.Method.Descriptor, isAtClient: false, time, logger, call.Span.FindParentOfWait(call));
        RpcFaultException? fault = null;
        try
        {
            fault = await entering.ConfigureAwait(false);
            return fault;
        }
        finally
        {
            wait.End(FindOutcome(call, fault));
        }
    }
}
