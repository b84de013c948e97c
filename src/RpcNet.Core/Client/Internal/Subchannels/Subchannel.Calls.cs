using System.Runtime.CompilerServices;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

internal sealed partial class Subchannel
{
    private readonly FilteredSender _filters;

    /// <inheritdoc/>
    public ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken) =>
        HasFilters(method)
            ? _filters.InvokeUnaryAsync(method, request, setup, timeout, cancellationToken)
            : SendUnaryAsync(method, request, setup, timeout, cancellationToken);

    private bool HasFilters(RpcMethod method) => !_filters.IsEmpty && !SlotTickets.Owns(method);

    /// <summary>RpcNet's own calls avoid a full connection. Those that would have to yield avoid one that is half full.</summary>
    private ForwardedCalls? FindPlaces(RpcMethod method, in CallSetup setup) =>
        setup.HasPlace ? null
        : setup.IsForwarded ? _forwarded
        : BuiltInServices.Contains(method) && IsFilledTo(setup.Owner.Yields ? 0.5 : 1) ? _builtIn
        : null;

    private bool IsFilledTo(double share) =>
        Array.Exists(_connectors, c => c.Ready is { } ready && ready.AllCallsInFlight >= share * ready.CallCapacity);

    /// <summary>Sends an attempt without filters.</summary>
    public ValueTask<TResponse> SendUnaryAsync<TRequest, TResponse>(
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
                return ValueTask.FromException<TResponse>(Faults.RequestFailure(method, e));
            }
        }

        return SendUnaryWhenReadyAsync(method, request, setup, cancellationToken);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async ValueTask<TResponse> SendUnaryInPlaceAsync<TRequest, TResponse>(
        ForwardedCalls places, RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CallSetup setup, CancellationToken token)
    {
        using var place = places.Enter();
        return await place.Subchannel.SendUnaryAsync(method, request, setup, setup.Deadline.Remaining, token).ConfigureAwait(false);
    }

    /// <summary>Sends a call that has to wait for a connection, for room in a lane or for a slot.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async ValueTask<TResponse> SendUnaryWhenReadyAsync<TRequest, TResponse>(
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
            throw scope.Explain($"waiting for room on the connection to {_options.EndPoint}");
        }
        catch (Exception e) when (hasStarted && e.IsOutOfMemory())
        {
            throw Faults.OutOfMemory(atServer: false, e);
        }
        catch (Exception e) when (e is RpcSerializationException || e.IsOutOfMemory())
        {
            throw Faults.RequestFailure(method, e);
        }
        finally
        {
            // If this call was woken for a slot and didn't take it, the slot belongs to the next waiter.
            awaited?.WakeNextWaiter();
        }
    }

    /// <summary>Sends the call on a lane or on its own stream. Returns false when there's no room.</summary>
    private static bool TryStart<TRequest, TResponse>(
        ClientConnection connection,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        in CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken,
        out ValueTask<TResponse> response,
        out bool tookSlot)
    {
        var hasStarted = connection.TryStart(method, request, setup, timeout, cancellationToken, out response, out tookSlot);
        if (hasStarted && setup.Context is { } context)
        {
            context.Connection = connection;
        }

        return hasStarted;
    }

    /// <inheritdoc/>
    public ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken) =>
        _filters.InvokeClientStreamingAsync(method, request, input, setup, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        CancellationToken cancellationToken) =>
        HasFilters(method)
            ? _filters.InvokeStreaming(method, request, input, setup, cancellationToken)
            : StreamAttempt.StreamAsync(() => OpenStreamAsync(method, setup, cancellationToken), method, request, input);

    /// <summary>Opens the stream of an attempt, without filters.</summary>
    public async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var place = FindPlaces(method, setup)?.Enter();
        try
        {
            setup = setup with { HasPlace = place is not null };
            var connection = await (place?.Subchannel ?? this).GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
            setup.Context?.Connection = connection;
            var attempt = await connection.OpenStreamAsync(method, setup, cancellationToken).ConfigureAwait(false);
            attempt.Place = place;
            return attempt;
        }
        catch
        {
            place?.Dispose();
            throw;
        }
    }
}
