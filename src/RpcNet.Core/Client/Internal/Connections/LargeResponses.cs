using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns the lane calls whose response comes on a stream of its own, and those streams. The stream can arrive before or after the lane has
/// announced it, so its call is either here or still in the <see cref="CallTable"/>. Any thread may use it.
/// </summary>
internal sealed class LargeResponses(
    CallTable table, MemoryAccount memory, DrainWatch drain, LateFrameCounter lateFrames, TimeProvider time)
{
    /// <summary>Guards both dictionaries. A call also leaves the table under it, so that it's never missing from both places.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, LaneAttempt> _announced = [];
    private readonly Dictionary<uint, ITransportStream> _streams = [];

    /// <summary>Whether no call waits for an announced response.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _announced.Count == 0;
            }
        }
    }

    /// <summary>Whether any lane call waits for its response, announced or not.</summary>
    public bool HasWaitingCalls()
    {
        lock (_gate)
        {
            return _announced.Count > 0 || table.HasActive;
        }
    }

    /// <summary>Takes over a call from the table, because its lane says that the response comes on a stream.</summary>
    public void OnAnnounced(uint callId)
    {
        lock (_gate)
        {
            if (table.TryTake(callId) is { } call)
            {
                _announced[callId] = call;
            }
        }
    }

    /// <summary>Takes this call, if it waits for an announced response.</summary>
    public bool TryTake(LaneAttempt call)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_announced.GetValueOrDefault(call.CallId), call))
            {
                return false;
            }

            _announced.Remove(call.CallId);
        }

        drain.OnCallEnded();
        return true;
    }

    /// <summary>Takes the calls that a filter chooses. The filter runs outside the lock, so it may see calls that have just ended.</summary>
    public List<LaneAttempt> Take(Func<LaneAttempt, bool> filter)
    {
        KeyValuePair<uint, LaneAttempt>[] calls;
        lock (_gate)
        {
            calls = [.. _announced];
        }

        return [.. calls.Where(c => filter(c.Value)).Select(c => TakeAwaiting(c.Key)).OfType<LaneAttempt>()];
    }

    /// <summary>Takes every call after the connection has ended.</summary>
    public List<LaneAttempt> TakeAll()
    {
        lock (_gate)
        {
            List<LaneAttempt> calls = [.. _announced.Values];
            _announced.Clear();
            return calls;
        }
    }

    /// <summary>Ends the calls whose deadline has passed, and returns the earliest remaining deadline.</summary>
    public long Expire(long now)
    {
        var next = long.MaxValue;
        lock (_gate)
        {
            foreach (var (callId, call) in _announced)
            {
                if (call.Deadline > now)
                {
                    next = Math.Min(next, call.Deadline);
                }
                else
                {
                    _announced.Remove(callId);
                    call.CompleteWith(Faults.DeadlineExceeded(call.Method));
                }
            }
        }

        return next;
    }

    /// <summary>Reads a response stream after its type, and completes its call. Whatever it throws must end the connection.</summary>
    public async Task ReadAsync(ITransportStream stream, FrameReader reader)
    {
        using var callMemory = new CallMemory().Open(memory);
        reader.Memory = callMemory;
        uint? named = null;
        LaneAttempt? call = null;
        try
        {
            var id = await reader.ReadVarIntAsync(CancellationToken.None).ConfigureAwait(false)
                ?? throw new RpcProtocolException("A response stream ended before its call id.");
            var callId = id <= uint.MaxValue ? (uint)id : throw new RpcProtocolException($"A response stream has the invalid call id {id}.");
            named = TryClaim(callId, stream) ? callId : null;
            if (named is not null)
            {
                var frame = await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false)
                    ?? throw new RpcProtocolException("A response stream ended before its frame.");
                call = TakeAwaiting(callId);
                if (call is not null)
                {
                    call.CompleteWith(frame, time.GetTimestamp(), reader);
                    drain.OnCallEnded();
                    return;
                }
            }

            lateFrames.Add();
            stream.AbortRead(RpcErrorCode.NoError);
        }
        catch (Exception e) when (e.IsOutOfMemory() && named is { } callId)
        {
            // Only this call is lost. Before its id is known, the connection must end, or the call would wait forever.
            (call ?? TakeAwaiting(callId))?.CompleteWith(e);
            drain.OnCallEnded();
            stream.AbortRead(RpcErrorCode.NoError);
        }
        catch (TransportException e) when (e.Error == TransportError.StreamAborted)
        {
            // A server that abandons a response reports it on the lane. If it had already announced the response there, the response is
            // lost.
            lock (_gate)
            {
                if (named is not { } callId || !_announced.Remove(callId, out var broken))
                {
                    return;
                }

                broken.CompleteWith(new RpcFaultException(RpcStatusCode.Internal, "The server aborted the response.", innerException: e));
            }

            drain.OnCallEnded();
        }
        catch (TransportException e) when (e.Error == TransportError.Disposed && named is { } callId && !IsAwaited(callId))
        {
            lateFrames.Add();
        }
        finally
        {
            lock (_gate)
            {
                if (named is { } callId)
                {
                    _streams.Remove(callId);
                }
            }
        }
    }

    /// <summary>Allows one stream for each waiting call, and stops the streams of ended calls. Each can hold a whole message.</summary>
    private bool TryClaim(uint callId, ITransportStream stream)
    {
        List<ITransportStream>? abandoned = null;
        bool isClaimed;
        lock (_gate)
        {
            foreach (var (id, other) in _streams)
            {
                abandoned = IsAwaited(id) ? abandoned : [.. abandoned ?? [], other];
            }

            isClaimed = IsAwaited(callId) && _streams.TryAdd(callId, stream);
        }

        abandoned?.ForEach(static other => other.AbortRead(RpcErrorCode.NoError));
        return isClaimed;
    }

    private bool IsAwaited(uint callId)
    {
        lock (_gate)
        {
            return _announced.ContainsKey(callId) || table.IsActive(callId);
        }
    }

    private LaneAttempt? TakeAwaiting(uint callId)
    {
        lock (_gate)
        {
            return _announced.Remove(callId, out var call) ? call : table.TryTake(callId);
        }
    }
}
