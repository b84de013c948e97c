using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>
/// Sends attempts to one server. It chooses a connection, and waits for one or for room on it. It owns
/// only the order in which the connections take turns.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
/// <param name="connectors">The connections that it chooses from.</param>
/// <param name="main">The channel's own connections to the server; the same array unless this sender's are additional.</param>
/// <param name="forwarded">The places of forwarded calls.</param>
/// <param name="builtIn">The places of RpcNet's own calls.</param>
/// <param name="overflow">Takes the calls that open streams would block.</param>
internal sealed class DirectSender(
    EndPoint endPoint, Connector[] connectors, Connector[] main, ForwardedCalls forwarded, ForwardedCalls builtIn,
    IStreamOverflow overflow, TimeProvider time)
{
    private uint _next;
    private uint _nextAwaited;

    private bool IsAdditional => connectors != main;

    public ValueTask<AttemptResult<TResponse>> SendUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        in CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken)
    {
        if (FindPlaces(method, setup) is { } places)
        {
            return SendUnaryInPlaceAsync(places, method, request, setup with { HasPlace = true }, cancellationToken);
        }

        var hasEnded = cancellationToken.IsCancellationRequested || timeout <= TimeSpan.Zero;
        if (!hasEnded && TryGetReady(method, setup.Slot) is { } connection && connection.TryWake(setup.Owner.Timeout))
        {
            try
            {
                if (TryStart(connection, method, request, setup, timeout, cancellationToken, out var response, out _))
                {
                    return response;
                }
            }
            catch (Exception e) when (e is RpcFaultException or RpcSerializationException || e.IsOutOfMemory())
            {
                // An ask that finds another server on the connection says nothing against the request. The call goes on.
                var hasLostServer = setup.Slot is { OnlyAsks: true } && e is RpcFaultException { Origin: FaultOrigin.Connection };
                return ValueTask.FromException<AttemptResult<TResponse>>(hasLostServer ? e : Faults.RequestFailure(method, e));
            }
        }

        return SendUnaryWhenReadyAsync(method, request, setup, cancellationToken);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async ValueTask<AttemptResult<TResponse>> SendUnaryInPlaceAsync<TRequest, TResponse>(
        ForwardedCalls places, RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CallSetup setup, CancellationToken token)
    {
        using var place = places.Enter();
        return await place.Sender.SendUnaryAsync(method, request, setup, setup.Deadline.Remaining, token).ConfigureAwait(false);
    }

    /// <summary>Sends a call that has to wait for a connection, for room in a lane or for a slot.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async ValueTask<AttemptResult<TResponse>> SendUnaryWhenReadyAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        using var scope = new DeadlineScope(method, setup.Deadline, cancellationToken);
        ClientConnection? awaited = null;
        var hasStarted = false;
        try
        {
            while (true)
            {
                var connection = await GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
                scope.ThrowIfEnded(mayHaveExecuted: false);
                var rest = setup.Deadline.Remaining;
                if (TryStart(connection, method, request, setup, rest, cancellationToken, out var response, out var tookSlot))
                {
                    hasStarted = true;
                    awaited = tookSlot && ReferenceEquals(awaited, connection) ? null : awaited;
                    return await response.ConfigureAwait(false);
                }

                awaited?.WakeNextWaiter();
                awaited = null;
                using var warning = setup.Owner.WatchWait(nameof(RpcLimits.CallsPerConnection));
                await connection.WaitForCapacityAsync(scope.Token).ConfigureAwait(false);
                awaited = connection;
            }
        }
        catch (OperationCanceledException) when (scope.Token.IsCancellationRequested)
        {
            throw scope.Explain($"waiting for room on the connection to {endPoint}");
        }
        catch (Exception e) when (e is RpcSerializationException || e.IsOutOfMemory())
        {
            // A call that has started may have run, so its fault must not say that nothing was sent.
            throw hasStarted && e.IsOutOfMemory() ? Faults.OutOfMemory(atServer: false, e) : Faults.RequestFailure(method, e);
        }
        finally
        {
            // If this call was woken for a slot and didn't take it, the slot belongs to the next waiter.
            awaited?.WakeNextWaiter();
        }
    }

    /// <summary>Sends the call on a lane or on its own stream. Returns false when there's no room.</summary>
    private bool TryStart<TRequest, TResponse>(
        ClientConnection connection,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        in CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken,
        out ValueTask<AttemptResult<TResponse>> response,
        out bool tookSlot)
    {
        // Set first, because the overflow may name another connection.
        setup.Received?.Connection = connection.Transport;
        return connection.TryStart(method, request, setup, overflow, timeout, cancellationToken, out response, out tookSlot);
    }

    /// <summary>Opens the stream of an attempt.</summary>
    public async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var place = FindPlaces(method, setup)?.Enter();
        try
        {
            setup = setup with { HasPlace = place is not null };
            var connection = await (place?.Sender ?? this).GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
            setup.Received?.Connection = connection.Transport;
            var attempt = await connection.Streams.OpenAsync(method, setup, overflow, cancellationToken).ConfigureAwait(false);
            attempt.Place = place;
            setup.Received?.OnOpened?.Invoke(setup.Received.Connection!);
            return attempt;
        }
        catch
        {
            place?.Dispose();
            throw;
        }
    }

    /// <summary>RpcNet's own calls avoid a full connection. Those that would have to yield avoid one that is half full.</summary>
    private ForwardedCalls? FindPlaces(RpcMethod method, in CallSetup setup) =>
        setup.HasPlace ? null
        : setup.IsForwarded ? forwarded
        : BuiltInServices.Contains(method) && IsFilledTo(setup.Owner.Yields ? 0.5 : 1) ? builtIn
        : null;

    private bool IsFilledTo(double share) =>
        Array.Exists(connectors, c => c.Ready is { } ready && ready.AllCallsInFlight >= share * ready.CallCapacity);

    private ClientConnection? TryGetReady(RpcMethod method, SlotRequest? slot)
    {
        if (connectors.Length == 1)
        {
            return connectors[0].Ready;
        }

        if (slot is { ServerId: not 0 } && FindConnectionTo(slot.ServerId) is { } issuer)
        {
            return issuer;
        }

        var start = Interlocked.Increment(ref _next);
        connectors[start % (uint)connectors.Length].StartConnecting(isUrgent: false);
        for (var i = 0u; i < connectors.Length; i++)
        {
            var ready = connectors[(start + i) % (uint)connectors.Length].Ready;
            if (ready is not null && (slot is not { OnlyAsks: true } || ready.Peer.Slots?.Limits(method) == true))
            {
                return ready;
            }
        }

        return null;
    }

    /// <summary>Behind a load balancer, the connections to one address can lead to different servers.</summary>
    private ClientConnection? FindConnectionTo(long serverId) =>
        connectors.Select(static c => c.Ready).FirstOrDefault(c => c?.Peer.Slots?.ServerId == serverId);

    /// <summary>
    /// Returns a connection that is awake, or fails when the call's time is over. A server may have gone unnoticed during a
    /// rest, and a call that was sent there couldn't be sent again.
    /// </summary>
    private async ValueTask<ClientConnection> GetConnectionAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        while (true)
        {
            var connection = await FindConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
            if (connection.TryWake(setup.Owner.Timeout)
                || await WakeAsync(connection, method, setup, cancellationToken).ConfigureAwait(false))
            {
                return connection;
            }
        }
    }

    private async Task<bool> WakeAsync(ClientConnection connection, RpcMethod method, CallSetup setup, CancellationToken token)
    {
        using var scope = new DeadlineScope(method, setup.Deadline, token);
        try
        {
            return Array.Find(connectors, c => c.Usable == connection) is { } connector
                && await connector.WakeAsync(connection, setup.Owner.Timeout).WaitAsync(scope.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (scope.Token.IsCancellationRequested)
        {
            throw scope.Explain($"waiting for an answer from {endPoint}");
        }
    }

    private async ValueTask<ClientConnection> FindConnectionAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        if (setup.Owner.IsOrphaned)
        {
            throw Faults.Unavailable($"The channel to {endPoint} was closed.", mayHaveExecuted: false);
        }

        if (TryGetReady(method, setup.Slot) is { } ready)
        {
            return ready;
        }

        var connector = Connector.FindOpen(connectors) ?? connectors[Interlocked.Increment(ref _nextAwaited) % (uint)connectors.Length];
        using var scope = new DeadlineScope(method, setup.Deadline, cancellationToken);
        scope.ThrowIfEnded(mayHaveExecuted: false);
        try
        {
            return await WaitForConnectionAsync(connector, setup.Owner, scope.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (scope.Token.IsCancellationRequested)
        {
            throw scope.Explain($"connecting to {endPoint}", connector.LastFailure);
        }
    }

    private async ValueTask<ClientConnection> WaitForConnectionAsync(
        Connector connector, ICallOwner call, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await connector.GetAsync(WaitOf(call), cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException) when (call.ConnectionWait == ConnectionWait.Once && MeetsSilence(connector))
            {
                await Task.Delay(Connector.UrgentBackOff, time, CancellationToken.None)
                    .WaitAsync(cancellationToken).ConfigureAwait(false);
                connector.StartConnecting(isUrgent: true);
            }
        }
    }

    /// <summary>An open connection shows that the server exists, so a further one that gets no answer has met silence.</summary>
    private bool MeetsSilence(Connector connector) => connector.IsUnanswered && Connector.FindOpen(main) is not null;

    /// <summary>The picker has waited only for the channel's own connections.</summary>
    private ConnectionWait WaitOf(ICallOwner call) =>
        IsAdditional && call.ConnectionWait == ConnectionWait.None ? ConnectionWait.Once : call.ConnectionWait;
}
