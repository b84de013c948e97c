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
/// <param name="connectors">The connections that take turns.</param>
/// <param name="pool">Has those connections too, and finds a stream if they have none left.</param>
internal sealed class DirectSender(EndPoint endPoint, Connector[] connectors, ConnectionPool pool, TimeProvider time)
{
    private uint _next;
    private uint _nextAwaited;

    public ValueTask<AttemptResult<TResponse>> SendUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        in CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken)
    {
        var hasEnded = cancellationToken.IsCancellationRequested || timeout <= TimeSpan.Zero;
        if (!hasEnded && TryGetReady(method, setup.Slot) is { } connection)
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
        // Set first, because the pool may name another connection.
        setup.Received?.Connection = connection.Transport;
        return connection.TryStart(method, request, setup, pool, timeout, cancellationToken, out response, out tookSlot);
    }

    /// <summary>Opens the stream of an attempt.</summary>
    public async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var connection = await GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
        var attempt = await pool.OpenAsync(connection.Streams, method, setup, cancellationToken).ConfigureAwait(false);
        setup.Received?.OnOpened?.Invoke(setup.Received.Connection!);
        return attempt;
    }

    private ClientConnection? TryGetReady(RpcMethod method, SlotRequest? slot)
    {
        if (slot is { ServerId: not 0 } && FindConnectionTo(slot.ServerId) is { } issuer)
        {
            return issuer;
        }

        if (connectors.Length == 1)
        {
            return connectors[0].Ready;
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
        pool.Connectors.Select(static c => c.Ready).FirstOrDefault(c => c?.Peer.Slots?.ServerId == serverId);

    private async ValueTask<ClientConnection> GetConnectionAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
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
                return await connector.GetAsync(call.ConnectionWait, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException) when (call.ConnectionWait == ConnectionWait.Once && MeetsSilence(connector))
            {
                await Task.Delay(Connector.UrgentBackOff, time, CancellationToken.None)
                    .WaitAsync(cancellationToken).ConfigureAwait(false);
                connector.StartConnecting(isUrgent: true);
            }
        }
    }

    /// <summary>An open or idle connection has shown that the server exists, so a new one that gets no answer has met silence.</summary>
    private bool MeetsSilence(Connector connector) =>
        connector.IsUnanswered && (connector.WasIdle || Connector.FindOpen(connectors) is not null);
}
