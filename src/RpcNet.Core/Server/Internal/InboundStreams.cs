using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>
/// Serves the streams that a client opens: its control stream, its lanes and its calls. It owns the wait for the client's
/// SETTINGS, without which no call starts.
/// </summary>
/// <remarks>Streams are served concurrently.</remarks>
/// <param name="negotiate">Called once, when the client's SETTINGS arrive.</param>
internal sealed class InboundStreams(
    ITransportConnection transport,
    RpcLimits limits,
    ConnectionMemory memory,
    ServerLanes lanes,
    ConnectionErrors errors,
    Func<PeerSettings, ConnectionParts> negotiate,
    TimeSpan pauseTimeout,
    TimeProvider time)
{
    private readonly TaskCompletionSource<ConnectionParts> _parts = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasControl;

    /// <summary>Serves one stream to its end, and disposes it. It doesn't throw.</summary>
    public async Task ServeAsync(ITransportStream stream, CancellationToken callsEnded, CancellationToken cancellationToken)
    {
        await using (stream.ConfigureAwait(false))
        {
            try
            {
                using var reader = new FrameReader(stream, limits.MetadataBytes, PeerSettings.MaxBytes) { Memory = memory.Account };
                switch (await ReadStreamTypeAsync(stream, reader, callsEnded, cancellationToken).ConfigureAwait(false))
                {
                    case (StreamType.Control, _):
                        await ReadControlAsync(reader, cancellationToken).ConfigureAwait(false);
                        break;
                    case (StreamType.Lane, var laneId):
                        await lanes.ServeAsync(_parts.Task.Result, reader, laneId, cancellationToken).ConfigureAwait(false);
                        break;
                    case (StreamType.Call, _):
                        await ServeCallAsync(_parts.Task.Result, stream, reader).ConfigureAwait(false);
                        break;
                    default:
                        stream.AbortRead(RpcErrorCode.NoError);
                        break;
                }
            }
            catch (Exception e) when (stream.CanWrite)
            {
                await errors.OnCallFailedAsync(stream, e).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                await errors.OnReadFailedAsync(e).ConfigureAwait(false);
            }
        }
    }

    /// <summary>SETTINGS that arrive after this start nothing.</summary>
    public void OnConnectionEnded() => _parts.TrySetCanceled();

    private static async Task ServeCallAsync(ConnectionParts parts, ITransportStream stream, FrameReader reader)
    {
        await parts.Calls.WaitForStreamAsync(stream).ConfigureAwait(false);
        try
        {
            using var memory = new CallMemory().Open(parts.Memory.Account);
            memory.Add(CallMemory.StreamCallBytes);
            reader.Memory = memory;
            await ServerStreamCall.ServeAsync(parts, stream, reader, memory).ConfigureAwait(false);
        }
        finally
        {
            parts.Calls.ReleaseStream();
        }
    }

    /// <summary>Reads the stream's type. For a lane or a call, it also waits for the SETTINGS.</summary>
    /// <exception cref="RpcProtocolException">LIMIT_EXCEEDED: the client took too long.</exception>
    private async ValueTask<(long? Type, long LaneId)> ReadStreamTypeAsync(
        ITransportStream stream, FrameReader reader, CancellationToken callsEnded, CancellationToken cancellationToken)
    {
        callsEnded.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource();
        var reading = ReadBeginningAsync(stream, reader, limit.Token);

        // The beginning usually arrives with the stream, and then needs no timer.
        if (reading.IsCompleted)
        {
            return await reading.ConfigureAwait(false);
        }

        using var onStop = cancellationToken.UnsafeRegister(Cancel, limit);
        using var onEnd = callsEnded.UnsafeRegister(Cancel, limit);
        using var timer = new PeerTimeout(PauseAllowance.For(transport, pauseTimeout), ServerTimeouts.StreamType, time, limit);
        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && !callsEnded.IsCancellationRequested)
        {
            throw new RpcProtocolException(
                $"The type of a stream or the SETTINGS did not arrive within {ServerTimeouts.StreamType.TotalSeconds:0} s.",
                RpcErrorCode.LimitExceeded);
        }

        static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();
    }

    private async ValueTask<(long? Type, long LaneId)> ReadBeginningAsync(
        ITransportStream stream, FrameReader reader, CancellationToken cancellationToken)
    {
        try
        {
            var type = await reader.ReadVarIntAsync(cancellationToken).ConfigureAwait(false);
            switch (type, stream.CanWrite)
            {
                case (StreamType.Control, false):
                    return (type, 0);
                case (StreamType.Lane, false):
                    var laneId = await reader.ReadVarIntAsync(cancellationToken).ConfigureAwait(false)
                        ?? throw new RpcProtocolException("A lane ended before its id.");

                    // SETTINGS come on another stream, and they hold the client's limits on responses.
                    await _parts.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
                    return (type, laneId);
                case (StreamType.Call, true):
                    reader.MaxPayloadBytes = limits.MessageBytes;
                    reader.Arrivals = memory.Arrivals;
                    if (!await reader.WaitForHeaderAsync(cancellationToken).ConfigureAwait(false))
                    {
                        throw new RpcProtocolException("A call's stream ended before its request.");
                    }

                    await _parts.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
                    return (type, 0);
                default:
                    return (null, 0);
            }
        }
        catch (TransportException e) when (stream.CanWrite && e.IsOutOfMemory() && _parts.Task.IsCompletedSuccessfully)
        {
            // The engine has dropped the request. Reading it fails again, and the call is refused as not run.
            return (StreamType.Call, 0);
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
            else if (!_parts.Task.IsCompleted)
            {
                throw new RpcProtocolException($"The control stream begins with a frame of type {frame.Header.Type} instead of SETTINGS.");
            }
        }

        throw new RpcProtocolException("The client ended its control stream.");
    }

    private void OnSettings(PeerSettings settings)
    {
        if (_parts.Task.IsCompleted)
        {
            throw new RpcProtocolException("The client sent SETTINGS twice.");
        }

        _parts.TrySetResult(negotiate(settings));
    }
}
