using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Filters;

/// <summary>Logs every call with its duration and outcome, on either side: failures as warnings, results and declared errors at Debug.</summary>
/// <remarks>
/// A server logs a streaming call when its stream has ended. A client logs a call with a response stream when the stream is ready to be
/// read. Arguments and results aren't logged.
/// </remarks>
/// <param name="logger">Where to log.</param>
/// <param name="timeProvider">The clock; null takes the system's.</param>
public sealed partial class RpcLoggingFilter(ILogger<RpcLoggingFilter> logger, TimeProvider? timeProvider = null) : IRpcFilter
{
    private readonly ILogger _logger = new SafeLogger(logger);
    private readonly TimeProvider _time = timeProvider ?? TimeProvider.System;

    /// <inheritdoc/>
    public async ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(next);
        var (side, method, started) = (context.Side, context.Method.FullName, _time.GetTimestamp());
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception e) when ((DeclaredErrors.Find(context.Method, e)?.Name ?? RpcFaultException.Of(e)?.ErrorName) is { } error)
        {
            LogDeclaredError(_logger, side, method, context.RemoteEndPoint, error, _time.GetElapsedTime(started));
            throw;
        }
        catch (Exception e) when (e is not RpcFaultException { SlotTicket: not SlotTickets.None })
        {
            LogFailed(_logger, side, method, context.RemoteEndPoint, _time.GetElapsedTime(started), StatusOf(e), e.Message);
            throw;
        }

        LogDone(_logger, side, method, context.RemoteEndPoint, _time.GetElapsedTime(started));
    }

    private static RpcStatusCode StatusOf(Exception e) => e switch
    {
        RpcFaultException fault => fault.Status,
        OperationCanceledException => RpcStatusCode.Cancelled,
        _ => RpcStatusCode.Internal,
    };

    [LoggerMessage(1050, LogLevel.Debug, "{Side} {Method}, peer {Peer}: done in {Elapsed}")]
    private static partial void LogDone(ILogger logger, RpcCallSide side, string method, IPEndPoint? peer, TimeSpan elapsed);

    [LoggerMessage(1055, LogLevel.Debug, "{Side} {Method}, peer {Peer}: the error {Error} after {Elapsed}")]
    private static partial void LogDeclaredError(ILogger logger, RpcCallSide side, string method, IPEndPoint? peer, string error, TimeSpan elapsed);

    [LoggerMessage(1051, LogLevel.Warning, "{Side} {Method}, peer {Peer}: {Status} after {Elapsed}: {Reason}")]
    private static partial void LogFailed(
        ILogger logger, RpcCallSide side, string method, IPEndPoint? peer, TimeSpan elapsed, RpcStatusCode status, string reason);
}
