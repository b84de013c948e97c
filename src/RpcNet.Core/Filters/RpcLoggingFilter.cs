using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Filters;

/// <summary>Logs every call with its duration and outcome, on either side: failures as warnings, results and declared errors at Debug.</summary>
/// <remarks>A streaming call is logged when its stream has ended. Arguments and results aren't logged.</remarks>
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
        var started = _time.GetTimestamp();
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Log(context, started, e);
            throw;
        }

        if (context is { Side: RpcCallSide.Client, Method.Kind: RpcMethodKind.ServerStreaming or RpcMethodKind.Bidirectional })
        {
            LogAtEnd(context, started);
        }
        else
        {
            Log(context, started, error: null);
        }
    }

    private void LogAtEnd(RpcCallContext context, long started) => context.OnCompleted(error => Log(context, started, error));

    private void Log(RpcCallContext context, long started, Exception? error)
    {
        var (side, method, elapsed) = (context.Side, context.Method.FullName, _time.GetElapsedTime(started));
        if (error is null)
        {
            LogDone(_logger, side, method, context.RemoteEndPoint, elapsed);
        }
        else if ((DeclaredErrors.Find(context.Method, error)?.Name ?? RpcFaultException.Of(error)?.ErrorName) is { } declared)
        {
            LogDeclaredError(_logger, side, method, context.RemoteEndPoint, declared, elapsed);
        }
        else
        {
            LogFailed(_logger, side, method, context.RemoteEndPoint, elapsed, StatusOf(error), error.Message);
        }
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
