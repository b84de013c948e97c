using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>
/// Starts the unary calls of a connection, and owns the choice between a lane and a stream for each. It keeps nothing about a
/// call, so any thread may use it.
/// </summary>
internal sealed class UnarySender(
    ClientLanes lanes, LaneRoom room, LaneCalls laneCalls, StreamCalls streamCalls,
    NegotiatedSettings settings, RequestWriter requests, ResponseReader responses)
{
    // A small call must never wait for a stream, nor take the last ones from streaming calls. The server allows a new stream
    // only a round trip after a call has ended, so each call can account for two.
    private bool HasSpareStreams => streamCalls.Count < settings.CallCapacity * 3 / 8;

    /// <summary>Starts a unary call if possible.</summary>
    /// <returns>
    /// False if the caller has to wait for a slot or for room in a lane (<see cref="WaitForCapacityAsync"/>).
    /// </returns>
    /// <param name="tookSlot">Whether the call counts against the limit of small calls.</param>
    public bool TryStart<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        in TRequest request,
        in CallSetup setup,
        IStreamPool pool,
        TimeSpan? timeout,
        CancellationToken cancellationToken,
        out ValueTask<AttemptResult<TResponse>> response,
        out bool tookSlot)
    {
        response = default;
        tookSlot = false;
        if (requests.IsLarge(setup) || (room.IsHalfFull && IsGuest(method, setup)))
        {
            response = StreamAttempt.UnaryAsync(streamCalls, pool, method, request, serialized: null, setup, cancellationToken);
            return true;
        }

        var lane = lanes.Pick();
        if (!lane.Writer.HasRoom || !room.TryRent(out var slot))
        {
            return false;
        }

        var buffer = Scratch.Rent();
        LaneAttempt<TRequest, TResponse>? call = null;
        try
        {
            var serializer = requests.SerializerOf(method);
            var slotFlags = requests.Extension.Write(
                buffer, setup, timeout, serializer, method, isInLane: true, joinsBatch: lane.Writer.HasBatch);
            var extensionLength = buffer.Count;
            var maxBytes = Math.Max(settings.MessageLimit.Bytes, settings.MaxInlineBytes);
            var (payloadLength, flags) = requests.Write(method, method.Request, request, setup, buffer, maxBytes);
            tookSlot = payloadLength <= settings.MaxInlineBytes;
            if (!tookSlot || (lanes.ShouldBeAvoided() && HasSpareStreams))
            {
                // The stream refuses a request that the server wouldn't accept.
                SerializedMessage? message = payloadLength > settings.MessageLimit.Bytes
                    ? null
                    : new SerializedMessage(buffer, extensionLength, flags).Detach();
                response = StreamAttempt.UnaryAsync(streamCalls, pool, method, request, message, setup, cancellationToken);
                if (tookSlot)
                {
                    response = room.KeepAsync(slot, response);
                }
                else
                {
                    room.ReturnUnused(slot);
                }

                return true;
            }

            flags |= requests.StateForm(method) | slotFlags;
            var methodId = lane.GetMethodId(method);
            call = LaneAttempt<TRequest, TResponse>.Rent(method);
            call.Attach(laneCalls, responses, lane, setup, cancellationToken);
            var span = buffer.WrittenSpan;
            laneCalls.Send(call, slot, setup, flags, methodId, span[..extensionLength], span[extensionLength..]);
            response = call.Task;
            return true;
        }
        catch when (call is null)
        {
            room.ReturnUnused(slot);
            throw;
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    /// <summary>
    /// Waits until a call may be able to start. If the caller then doesn't take a slot, it must wake the next waiter
    /// (<see cref="LaneRoom.WakeNextWaiter"/>).
    /// </summary>
    public ValueTask WaitForCapacityAsync(CancellationToken cancellationToken)
    {
        var lane = lanes.Pick();
        if (!lane.Writer.HasRoom)
        {
            return WaitForLaneAsync(lane, cancellationToken);
        }

        return room.WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Small calls wait when the lanes are full, but streams never run out. So calls that aren't the application's leave half of
    /// the lanes to it, and then take streams. Neither kind waits for the other.
    /// </summary>
    private static bool IsGuest(RpcMethod method, in CallSetup setup) => setup.IsForwarded || BuiltInServices.Contains(method);

    private async ValueTask WaitForLaneAsync(ClientLane lane, CancellationToken cancellationToken)
    {
        await streamCalls.WaitWhileReadyAsync(lane.Writer.WaitForRoomAsync(), cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
