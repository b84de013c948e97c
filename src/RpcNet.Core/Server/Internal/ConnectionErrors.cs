using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>
/// Decides what the failure of a stream ends, one call or the whole connection, and with which code and log message.
/// </summary>
/// <remarks>It has no state of its own, so all members can be called concurrently.</remarks>
/// <param name="violations">The server's limiter, which all connections share.</param>
internal sealed partial class ConnectionErrors(ITransportConnection transport, Dispatcher dispatcher, LogLimiter violations)
{
    private ILogger Logger => dispatcher.Logger;

    /// <summary>Takes the failure of a call's stream.</summary>
    public async Task OnCallFailedAsync(ITransportStream stream, Exception error)
    {
        if (error.IsOutOfMemory())
        {
            // Only this call is lost, not its connection.
            dispatcher.LogOutOfMemory(error);
            Abort(stream, RpcErrorCode.LimitExceeded);
        }
        else if (error is RpcProtocolException violation)
        {
            if (violations.ShouldLog(out var suppressed))
            {
                LogStreamViolation(Logger, transport.RemoteEndPoint, violation.Message, suppressed);
            }

            Abort(stream, violation.ErrorCode);
        }
        else if (!HasEnded(error))
        {
            await CloseAsync(error).ConfigureAwait(false);
        }
    }

    /// <summary>Takes the failure of a lane or a control stream that the client has opened.</summary>
    public Task OnReadFailedAsync(Exception error) => error switch
    {
        _ when error.IsOutOfMemory() => CloseAsync(error),
        RpcProtocolException violation => CloseForViolationAsync(violation),
        TransportException e when StreamMemory.IsDroppedByPeer(e) => transport.CloseAsync(RpcErrorCode.LimitExceeded).AsTask(),
        TransportException { Error: TransportError.StreamAborted } =>
            CloseForViolationAsync(new RpcProtocolException("The client reset a lane or its control stream.")),
        _ when HasEnded(error) => Task.CompletedTask,
        _ => CloseAsync(error),
    };

    /// <summary>Takes the failure of a lane's writer.</summary>
    public void OnLaneFailed(Exception error)
    {
        if (error.IsOutOfMemory())
        {
            _ = CloseAsync(error);
            return;
        }

        if (error is not TransportException)
        {
            LogLaneFailed(Logger, transport.RemoteEndPoint, error);
        }

        _ = transport.CloseAsync(RpcErrorCode.InternalError).AsTask();
    }

    /// <summary>Closes the connection after a failure that no single call can take.</summary>
    public async Task CloseAsync(Exception error)
    {
        if (error.IsOutOfMemory())
        {
            // A lane or a control stream has lost data, and nobody knows which calls wait for it.
            await transport.CloseAsync(RpcErrorCode.LimitExceeded).ConfigureAwait(false);
            LogStreamFailed(Logger, transport.RemoteEndPoint, error);
            return;
        }

        if (error is not TransportException)
        {
            LogStreamFailed(Logger, transport.RemoteEndPoint, error);
        }

        await transport.CloseAsync(RpcErrorCode.InternalError).ConfigureAwait(false);
    }

    /// <summary>Whether the call or the connection has ended. The accept loop handles the end of the connection.</summary>
    private static bool HasEnded(Exception error) => error is TransportException or OperationCanceledException;

    private static void Abort(ITransportStream stream, long errorCode)
    {
        stream.AbortRead(errorCode);
        stream.AbortWrite(errorCode);
    }

    private async Task CloseForViolationAsync(RpcProtocolException violation)
    {
        if (violations.ShouldLog(out var suppressed))
        {
            LogProtocolViolation(Logger, transport.RemoteEndPoint, violation.Message, suppressed);
        }

        await transport.CloseAsync(violation.ErrorCode).ConfigureAwait(false);
    }

    [LoggerMessage(1103, LogLevel.Warning,
        "Closed the connection from {RemoteEndPoint} after a protocol violation: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogProtocolViolation(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(1104, LogLevel.Warning,
        "Ended a call from {RemoteEndPoint} after a protocol violation: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogStreamViolation(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(1106, LogLevel.Error, "A lane of the connection from {RemoteEndPoint} failed")]
    private static partial void LogLaneFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);

    [LoggerMessage(1108, LogLevel.Error, "Closed the connection from {RemoteEndPoint} because one of its streams failed")]
    private static partial void LogStreamFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);
}
