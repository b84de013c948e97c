using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Unary calls.</summary>
internal sealed partial class ClientConnection
{
    /// <summary>Starts a unary call if possible.</summary>
    /// <returns>
    /// False if the caller has to wait for a slot or for room in a lane (<see cref="WaitForCapacityAsync"/>).
    /// </returns>
    /// <param name="tookSlot">Whether the call counts against the limit of small calls.</param>
    public bool TryStart<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        in TRequest request,
        in CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken,
        out ValueTask<TResponse> response,
        out bool tookSlot)
    {
        response = default;
        tookSlot = false;
        if (Parameters.NeedsProbe(method) || RequestWriter.IsLarge(this, setup))
        {
            response = StreamAttempt.UnaryAsync(this, method, request, serialized: null, setup, cancellationToken);
            return true;
        }

        var lane = PickLane();
        if (!lane.Writer.HasRoom || !_calls.TryRent(out var slot))
        {
            return false;
        }

        // Checked after renting the slot: a connection that retires at the same moment either sees the slot in use or is noticed here.
        if (!IsReady)
        {
            ReturnSlot(slot);
            return false;
        }

        var buffer = Scratch.Rent();
        LaneAttempt<TRequest, TResponse>? call = null;
        var ticket = FrameTicket.None;
        try
        {
            var serializer = SerializerOf(method);
            Extension.Write(buffer, setup, timeout, serializer, method, isInLane: true, joinsBatch: lane.Writer.HasBatch);
            var extensionLength = buffer.Count;
            var (payloadLength, flags) =
                RequestWriter.Write(this, method, method.Request, request, setup, buffer, Math.Max(MessageLimit.Bytes, MaxInlineBytes));
            tookSlot = payloadLength <= MaxInlineBytes;
            if (!tookSlot || (_laneChoice.ShouldAvoidLanes() && HasSpareStreams))
            {
                // The stream refuses a request that the server wouldn't accept.
                SerializedMessage? message = payloadLength > MessageLimit.Bytes
                    ? null
                    : new SerializedMessage(buffer, extensionLength, flags).Detach();
                response = StreamAttempt.UnaryAsync(this, method, request, message, setup, cancellationToken);
                if (tookSlot)
                {
                    response = KeepSlotAsync(slot, response);
                }
                else
                {
                    ReturnSlot(slot);
                }

                return true;
            }

            flags |= Parameters.FlagsOf(method) | setup.Flags;
            payloadLength = buffer.Count - extensionLength;
            var methodId = lane.GetMethodId(method);
            call = LaneAttempt<TRequest, TResponse>.Rent(method);
            var deadline = setup.Deadline.On(_time);
            call.Attach(this, lane, setup, deadline, cancellationToken);
            _calls.Activate(slot, call, deadline);
            var header = FrameHeader.Create(
                FrameType.Request, flags, extensionLength, payloadLength, call.CallId, methodId);
            var span = buffer.WrittenSpan;
            var appended = lane.Writer.Append(
                header, span[..extensionLength], span[extensionLength..], inline: _calls.Used <= 2, out ticket);
            call.Ticket = ticket;
            if (!appended || _failure is not null)
            {
                FailStarted(call);
            }

            OnStarted(setup);
            _deadlines.Arm(deadline);
            call.RegisterCancellation();
            response = call.Task;
            return true;
        }
        catch (OutOfMemoryException e) when (call is not null && ticket == FrameTicket.None)
        {
            FailUnsent(call, e);
            response = call.Task;
            return true;
        }
        catch when (call is null)
        {
            ReturnSlot(slot);
            throw;
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    // The limit on small calls is the same whether or not they avoid the lanes.
    private async ValueTask<TResponse> KeepSlotAsync<TResponse>(int slot, ValueTask<TResponse> response)
    {
        Interlocked.Increment(ref _slotsOnStreams);
        try
        {
            return await response.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _slotsOnStreams);
            ReturnSlot(slot);
        }
    }

    /// <summary>
    /// Waits until a call may be able to start. If the caller then doesn't take a slot, it must call <see cref="WakeNextWaiter"/> to wake the
    /// next waiter.
    /// </summary>
    public async ValueTask WaitForCapacityAsync(CancellationToken cancellationToken)
    {
        var lane = PickLane();
        if (!lane.Writer.HasRoom)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Streams.Interrupted);
            await lane.Writer.WaitForRoomAsync().WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            return;
        }

        MakeRoom();
        var waiter = _roomWaiters.Add();
        if (!IsReady || _calls.Used < _calls.Capacity)
        {
            // A slot has become free in the meantime.
            CancelWait(waiter);
            return;
        }

        try
        {
            await waiter.Value.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            CancelWait(waiter);
            throw;
        }
    }

    // This waiter no longer needs its wake-up, so the next one gets it.
    private void CancelWait(LinkedListNode<TaskCompletionSource> waiter)
    {
        if (!_roomWaiters.Remove(waiter))
        {
            _roomWaiters.WakeNext();
        }
    }

    public bool TryTake(LaneAttempt call, uint callId, long generation)
    {
        if (_calls.TryTake(callId, generation))
        {
            return true;
        }

        lock (_largeGate)
        {
            if (!_largeResponses.TryGetValue(callId, out var large) || !ReferenceEquals(large, call))
            {
                return false;
            }

            _largeResponses.Remove(callId);
        }

        OnCallEnded();
        return true;
    }

    /// <summary>Withdraws a request: removes it if it's unsent, otherwise cancels it at the server.</summary>
    /// <returns>Whether the request was removed before it was sent.</returns>
    public bool Withdraw(LaneAttempt call, uint reason)
    {
        if (call.Lane.Writer.TryWithdraw(call.Ticket))
        {
            ReleaseSlot(call.CallId);
            return true;
        }

        call.Lane.Writer.AppendUrgent(FrameHeader.Create(FrameType.Cancel, FrameFlags.None, 0, 0, call.CallId, reason));
        return false;
    }

    /// <summary>Ends the calls that a filter chooses with Unavailable, and cancels them at the server. The connection stays open.</summary>
    public void Recall(Func<ICallOwner, bool> filter, string message)
    {
        var calls = _calls.Take(IsChosen);
        KeyValuePair<uint, LaneAttempt>[] large;
        lock (_largeGate)
        {
            large = [.. _largeResponses];
        }

        calls.AddRange(large.Where(l => IsChosen(l.Value)).Select(l => TakeLarge(l.Key)).OfType<LaneAttempt>());
        foreach (var call in calls)
        {
            call.CompleteWith(Faults.Unavailable(message, mayHaveExecuted: !Withdraw(call, CancelReason.Cancelled)));
        }

        Streams.Recall(filter, message);
        OnCallEnded();

        bool IsChosen(LaneAttempt call) => call.Owner is { } owner && filter(owner);
    }

    /// <summary>Notes a call that may have to yield. On an additional connection, no call does.</summary>
    public void OnStarted(in CallSetup setup)
    {
        if (setup is { Owner.Yields: true, HasPlace: false })
        {
            Volatile.Write(ref _mayHaveYieldingCalls, true);
        }
    }

    /// <summary>Ends the calls that yield, if the connection is full.</summary>
    private void MakeRoom()
    {
        if (Math.Max(_calls.Used + 1, Volatile.Read(ref _streamCalls)) > _calls.Capacity && Volatile.Read(ref _mayHaveYieldingCalls))
        {
            Volatile.Write(ref _mayHaveYieldingCalls, false);
            Recall(static call => call.Yields, "The application's calls need the connection.");
        }
    }

    private void WakeAllWaiters()
    {
        Streams.Interrupt();
        while (_roomWaiters.WakeNext())
        {
        }
    }

    // A small call must never wait for a stream, nor take the last ones from streaming calls. The server allows a new stream
    // only a round trip after a call has ended, so each call can account for two.
    private bool HasSpareStreams => Volatile.Read(ref _streamCalls) < _calls.Capacity * 3 / 8;

    private ClientLane PickLane()
    {
        var lanes = _lanes;
        var best = lanes[0];
        var bytes = best.Writer.QueuedBytes;
        for (var i = 1; i < lanes.Length && bytes > 0; i++)
        {
            var queued = lanes[i].Writer.QueuedBytes;
            if (queued < bytes)
            {
                best = lanes[i];
                bytes = queued;
            }
        }

        return best;
    }

    /// <summary>The connection failed while this call was starting. The party that takes the call completes it.</summary>
    private void FailStarted(LaneAttempt call)
    {
        if (_calls.TryTake(call.CallId) is not null)
        {
            var failure = _failure;
            CompleteFailed(call, failure ?? Faults.Unavailable($"The connection to {_options.EndPoint} was lost.", mayHaveExecuted: true));
        }
    }

    /// <summary>No terminal frame will come for the call, so its slot is freed even if another party has taken it.</summary>
    private void FailUnsent(LaneAttempt call, OutOfMemoryException cause)
    {
        var taken = _calls.TryTake(call.CallId);
        ReleaseSlot(call.CallId);
        taken?.CompleteWith(Faults.RequestFailure(call.Method, cause));
    }

    private void OnLaneFrame(in Frame frame, long receivedAt)
    {
        var callId = frame.Header.CallId;
        switch (frame.Header.Type)
        {
            case FrameType.Response:
            case FrameType.Fault:
                var call = _calls.TryTake(callId);
                ReleaseSlot(callId);
                if (call is null)
                {
                    CountLateFrame();
                }
                else
                {
                    call.CompleteWith(frame, receivedAt);
                }

                break;
            case FrameType.Headers:
                // A call that has ended in the meantime may already be another one.
                if (_calls.Peek(callId)?.Received?.OnEarly is { } onEarly && _calls.IsActive(callId))
                {
                    onEarly(FrameExtension.Read(frame.Extension).Metadata ?? RpcMetadata.Empty);
                }

                break;
            case FrameType.ResponseOnStream:
                lock (_largeGate)
                {
                    if (_calls.TryTake(callId) is { } awaiting)
                    {
                        _largeResponses[callId] = awaiting;
                    }
                }

                ReleaseSlot(callId);
                break;
        }
    }

    private async Task ReadLargeResponseAsync(ITransportStream stream, FrameReader reader)
    {
        using var memory = new CallMemory().Open(Memory);
        reader.Memory = memory;
        uint? named = null;
        LaneAttempt? call = null;
        try
        {
            var id = await reader.ReadVarIntAsync(CancellationToken.None).ConfigureAwait(false)
                ?? throw new RpcProtocolException("A response stream ended before its call id.");
            var callId = id <= uint.MaxValue ? (uint)id : throw new RpcProtocolException($"A response stream has the invalid call id {id}.");
            named = ClaimResponse(callId, stream) ? callId : null;
            if (named is not null)
            {
                var frame = await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false)
                    ?? throw new RpcProtocolException("A response stream ended before its frame.");
                call = TakeLarge(callId);
                if (call is not null)
                {
                    call.CompleteWith(frame, _time.GetTimestamp(), reader);
                    OnCallEnded();
                    return;
                }
            }

            CountLateFrame();
            stream.AbortRead(RpcErrorCode.NoError);
        }
        catch (Exception e) when (e.IsOutOfMemory() && named is { } callId)
        {
            // Only this call is lost. Before its id is known, the connection must end, or the call would wait forever.
            (call ?? TakeLarge(callId))?.CompleteWith(Faults.OutOfMemory(atServer: false, e));
            OnCallEnded();
            stream.AbortRead(RpcErrorCode.NoError);
        }
        catch (TransportException e) when (e.Error == TransportError.StreamAborted)
        {
            // A server that abandons a response reports it on the lane. If it had already announced the response there, the response is
            // lost.
            lock (_largeGate)
            {
                if (named is not { } callId || !_largeResponses.Remove(callId, out var broken))
                {
                    return;
                }

                broken.CompleteWith(new RpcFaultException(RpcStatusCode.Internal, "The server aborted the response.", innerException: e));
            }

            OnCallEnded();
        }
        catch (TransportException e) when (e.Error == TransportError.Disposed && named is { } callId && !IsAwaited(callId))
        {
            CountLateFrame();
        }
        finally
        {
            lock (_largeGate)
            {
                _ = named is { } callId && _responseStreams.Remove(callId);
            }
        }
    }

    /// <summary>Allows one stream for each waiting call, and stops the streams of ended calls. Each can hold a whole message.</summary>
    private bool ClaimResponse(uint callId, ITransportStream stream)
    {
        List<ITransportStream>? abandoned = null;
        bool isClaimed;
        lock (_largeGate)
        {
            foreach (var (id, other) in _responseStreams)
            {
                abandoned = IsAwaited(id) ? abandoned : [.. abandoned ?? [], other];
            }

            isClaimed = IsAwaited(callId) && _responseStreams.TryAdd(callId, stream);
        }

        abandoned?.ForEach(static other => other.AbortRead(RpcErrorCode.NoError));
        return isClaimed;
    }

    private bool IsAwaited(uint callId)
    {
        lock (_largeGate)
        {
            return _largeResponses.ContainsKey(callId) || _calls.IsActive(callId);
        }
    }

    private LaneAttempt? TakeLarge(uint callId)
    {
        lock (_largeGate)
        {
            return _largeResponses.Remove(callId, out var call) ? call : _calls.TryTake(callId);
        }
    }

    private void CountLateFrame()
    {
        Interlocked.Increment(ref _lateFrames);
        RpcTelemetry.LateFrame(_logger);
    }

    private void ReleaseSlot(uint callId)
    {
        if (_calls.TryRelease(callId))
        {
            _roomWaiters.WakeNext();
            OnCallEnded();
        }
    }

    private void ReturnSlot(int slot)
    {
        _calls.ReturnUnused(slot);
        _roomWaiters.WakeNext();
        OnCallEnded();
    }

    /// <summary>Wakes the next waiter if a slot is free.</summary>
    public void WakeNextWaiter()
    {
        if (_calls.Used < _calls.Capacity)
        {
            _roomWaiters.WakeNext();
        }
    }

    private long Expire(long now)
    {
        var next = _calls.TakeDue(now, call =>
        {
            var unsent = Withdraw(call, CancelReason.DeadlineExceeded);
            call.CompleteWith(Faults.DeadlineExceeded(call.Method, mayHaveExecuted: !unsent));
        });
        lock (_largeGate)
        {
            foreach (var (callId, call) in _largeResponses)
            {
                if (call.Deadline > now)
                {
                    next = Math.Min(next, call.Deadline);
                }
                else
                {
                    _largeResponses.Remove(callId);
                    call.CompleteWith(Faults.DeadlineExceeded(call.Method));
                }
            }
        }

        // This includes the calls that were answered in time, but have had no thread since.
        Dispatch.Hurry(_stalls);
        OnCallEnded();
        return next;
    }
}
