using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>The streams that the client opens.</summary>
internal sealed partial class ServerConnection
{
    private bool _hasControl;

    private async Task ServeStreamAsync(ITransportStream stream, CancellationToken cancellationToken)
    {
        await using (stream.ConfigureAwait(false))
        {
            try
            {
                using var reader = new FrameReader(stream, Limits.MetadataBytes, PeerSettings.MaxBytes) { Memory = Memory };
                switch (await ReadStreamTypeAsync(stream, reader, cancellationToken).ConfigureAwait(false))
                {
                    case (StreamType.Control, _):
                        await ReadControlAsync(reader, cancellationToken).ConfigureAwait(false);
                        break;
                    case (StreamType.Lane, var laneId):
                        await ServeLaneAsync(reader, laneId, cancellationToken).ConfigureAwait(false);
                        break;
                    case (StreamType.Call, _):
                        await ServeCallAsync(stream, reader).ConfigureAwait(false);
                        break;
                    default:
                        stream.AbortRead(RpcErrorCode.NoError);
                        break;
                }
            }
            catch (Exception e) when (stream.CanWrite && e.IsOutOfMemory())
            {
                // Only this call is lost, not its connection.
                Server.Dispatcher.LogOutOfMemory(e);
                stream.AbortRead(RpcErrorCode.LimitExceeded);
                stream.AbortWrite(RpcErrorCode.LimitExceeded);
            }
            catch (Exception e) when (e.IsOutOfMemory())
            {
                await CloseForLackOfMemoryAsync(e).ConfigureAwait(false);
            }
            catch (RpcProtocolException e) when (stream.CanWrite)
            {
                if (Server.ViolationLog.ShouldLog(out var suppressed))
                {
                    LogStreamViolation(Logger, Transport.RemoteEndPoint, e.Message, suppressed);
                }

                stream.AbortRead(e.ErrorCode);
                stream.AbortWrite(e.ErrorCode);
            }
            catch (RpcProtocolException e)
            {
                await FailAsync(e).ConfigureAwait(false);
            }
            catch (TransportException e) when (StreamMemory.IsDroppedByPeer(e) && !stream.CanWrite)
            {
                await Transport.CloseAsync(RpcErrorCode.LimitExceeded, CancellationToken.None).ConfigureAwait(false);
            }
            catch (TransportException e) when (e.Error == TransportError.StreamAborted && !stream.CanWrite)
            {
                await FailAsync(new RpcProtocolException("The client reset a lane or its control stream.")).ConfigureAwait(false);
            }
            catch (TransportException)
            {
                // The call or the connection has ended. The accept loop handles the end of the connection.
            }
            catch (OperationCanceledException)
            {
                // The connection has ended, or the client cancelled a call that waited for its stream.
            }
            catch (Exception e)
            {
                LogStreamFailed(Logger, Transport.RemoteEndPoint, e);
                await Transport.CloseAsync(RpcErrorCode.InternalError, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reads the stream's type, and waits until the stream can be served.</summary>
    /// <exception cref="RpcProtocolException">LIMIT_EXCEEDED: the client took too long.</exception>
    private async ValueTask<(long? Type, long LaneId)> ReadStreamTypeAsync(
        ITransportStream stream, FrameReader reader, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, CallsEnded);
        using var timer = new PeerTimeout(PauseAllowance.For(Transport, Server.Options.PauseTimeout), ServerTimeouts.StreamType, Time, limit);
        try
        {
            var type = await reader.ReadVarIntAsync(limit.Token).ConfigureAwait(false);
            switch (type, stream.CanWrite)
            {
                case (StreamType.Control, false):
                    return (type, 0);
                case (StreamType.Lane, false):
                    var laneId = await reader.ReadVarIntAsync(limit.Token).ConfigureAwait(false)
                        ?? throw new RpcProtocolException("A lane ended before its id.");

                    // SETTINGS come on another stream, and they hold the client's limits on responses.
                    await _peerSettings.Task.WaitAsync(limit.Token).ConfigureAwait(false);
                    return (type, laneId);
                case (StreamType.Call, true):
                    reader.MaxPayloadBytes = Limits.MessageBytes;
                    reader.Arrivals = _arrivals;
                    if (!await reader.WaitForHeaderAsync(limit.Token).ConfigureAwait(false))
                    {
                        throw new RpcProtocolException("A call's stream ended before its request.");
                    }

                    await _peerSettings.Task.WaitAsync(limit.Token).ConfigureAwait(false);
                    return (type, 0);
                default:
                    return (null, 0);
            }
        }
        catch (TransportException e) when (stream.CanWrite && e.IsOutOfMemory() && _peerSettings.Task.IsCompletedSuccessfully)
        {
            // The engine has dropped the request. Reading it fails again, and the call is refused as not run.
            return (StreamType.Call, 0);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && !CallsEnded.IsCancellationRequested)
        {
            throw new RpcProtocolException(
                $"The type of a stream or the SETTINGS did not arrive within {ServerTimeouts.StreamType.TotalSeconds:0} s.",
                RpcErrorCode.LimitExceeded);
        }
    }

    private async Task ReadControlAsync(FrameReader reader, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _hasControl, true))
        {
            throw new RpcProtocolException("The client opened a second control stream.");
        }

        while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false) is { } frame)
        {
            if (frame.Header.Type == FrameType.Settings)
            {
                OnSettings(PeerSettings.Read(frame.Payload));
            }
            else if (!_peerSettings.Task.IsCompleted)
            {
                throw new RpcProtocolException($"The control stream begins with a frame of type {frame.Header.Type} instead of SETTINGS.");
            }
        }

        throw new RpcProtocolException("The client ended its control stream.");
    }

    private void OnSettings(PeerSettings settings)
    {
        if (_peerSettings.Task.IsCompleted)
        {
            throw new RpcProtocolException("The client sent SETTINGS twice.");
        }

        MaxInlineBytes = Math.Min(Limits.InlinePayloadBytes, settings.MaxInlinePayloadBytes);
        MessageLimit = new MessageLimit(settings.MaxMessageBytes, OfServer: false);
        MaxMetadataBytes = Math.Min(settings.MaxMetadataBytes, ushort.MaxValue);
        Compression = PayloadCompression.Negotiate(Server.Options.Compression, settings, Logger);
        ResponseStreams.Allowed = WireLimits.MaxResponseStreams(settings.MaxCallsPerConnection);
        ClientClock = Stalls.IsEnabled ? new ClientClock(settings.Clock, Stalls, Dispatch) : null;
        _pauses!.Apply(settings.Pauses);
        _peerSettings.TrySetResult(settings);
    }

    private async Task ServeLaneAsync(FrameReader reader, long laneId, CancellationToken cancellationToken)
    {
        if (laneId >= Limits.Lanes)
        {
            throw new RpcProtocolException($"The lane id {laneId} exceeds the limit of {Limits.Lanes} lanes.", RpcErrorCode.LimitExceeded);
        }

        if (_lanes.ContainsKey(laneId))
        {
            throw new RpcProtocolException($"The lane id {laneId} is in use.");
        }

        reader.MaxPayloadBytes = Math.Max(Limits.InlinePayloadBytes, WireLimits.MethodNameBytes);
        var lane = await ServerLane.OpenAsync(this, laneId, cancellationToken).ConfigureAwait(false);
        if (!_lanes.TryAdd(laneId, lane))
        {
            await lane.DisposeAsync().ConfigureAwait(false);
            throw new RpcProtocolException($"The lane id {laneId} is in use.");
        }

        await lane.ReadAsync(reader, cancellationToken).ConfigureAwait(false);
        throw new RpcProtocolException("The client ended a lane.");
    }

    private async Task ServeCallAsync(ITransportStream stream, FrameReader reader)
    {
        await Calls.WaitForStreamAsync(stream, CallsEnded).ConfigureAwait(false);
        try
        {
            using var memory = new CallMemory().Open(Memory);
            memory.Add(CallMemory.StreamCallBytes);
            reader.Memory = memory;
            await ServerStreamCall.ServeAsync(this, stream, reader, memory).ConfigureAwait(false);
        }
        finally
        {
            Calls.ReleaseStream();
        }
    }

    private async Task FailAsync(RpcProtocolException e)
    {
        if (Server.ViolationLog.ShouldLog(out var suppressed))
        {
            LogProtocolViolation(Logger, Transport.RemoteEndPoint, e.Message, suppressed);
        }

        await Transport.CloseAsync(e.ErrorCode, CancellationToken.None).ConfigureAwait(false);
    }

    [LoggerMessage(1103, LogLevel.Warning,
        "Closed the connection from {RemoteEndPoint} after a protocol violation: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogProtocolViolation(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(1104, LogLevel.Warning,
        "Ended a call from {RemoteEndPoint} after a protocol violation: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogStreamViolation(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(1108, LogLevel.Error, "Closed the connection from {RemoteEndPoint} because one of its streams failed")]
    private static partial void LogStreamFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);
}
