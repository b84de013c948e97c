using System.Runtime.CompilerServices;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

internal sealed partial class Subchannel
{
    private readonly FilterPipelines _pipelines;

    /// <inheritdoc/>
    public ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken) =>
        HasFilters(method)
            ? FilterUnaryAsync(method, request, setup, cancellationToken)
            : SendUnaryAsync(method, request, setup, timeout, cancellationToken);

    private bool HasFilters(RpcMethod method) => !_pipelines.IsEmpty && !SlotTickets.Owns(method);

    /// <summary>After a wait for a slot, a run of the filters goes on at the server that has the slot.</summary>
    private Subchannel TargetOf(FilterRun? filters) => (Subchannel?)filters?.Current?.Subchannel ?? this;

    /// <summary>RpcNet's own calls avoid a full connection. Those that would have to yield avoid one that is half full.</summary>
    private ForwardedCalls? FindPlaces(RpcMethod method, in CallSetup setup) =>
        setup.HasPlace ? null
        : setup.IsForwarded ? _forwarded
        : BuiltInServices.Contains(method) && IsFilledTo(setup.Owner.Yields ? 0.5 : 1) ? _builtIn
        : null;

    private bool IsFilledTo(double share) =>
        Array.Exists(_connectors, c => c.Ready is { } ready && ready.AllCallsInFlight >= share * ready.CallCapacity);

    private ValueTask<TResponse> SendUnaryAsync<TRequest, TResponse>(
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

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async ValueTask<TResponse> FilterUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, TResponse>(method, request, setup, _options.Services, cancellationToken);
        var pipeline = _pipelines.Get(method, this, static channel => channel.SendFilteredAsync<TRequest, TResponse>);
        try
        {
            await pipeline(context).ConfigureAwait(false);
        }
        finally
        {
            context.DeliverMetadata();
        }

        return context.FinalResponse;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendFilteredAsync<TRequest, TResponse>(RpcCallContext context)
    {
        var call = (ClientCallContext<TRequest, TResponse>)context;
        var method = (RpcUnaryMethod<TRequest, TResponse>)call.Method;
        await call.TakeOverPauseAsync().ConfigureAwait(false);
        while (true)
        {
            try
            {
                call.TypedResponse = await TargetOf(call.Filters)
                    .SendUnaryAsync(method, call.TypedRequest, call.StartAttempt(), call.RemainingTime, call.CancellationToken)
                    .ConfigureAwait(false);
                return;
            }
            catch (RpcFaultException e) when (call.IsPartOfWait(e))
            {
                await call.PauseAsync(e).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, TOutput>(method, request, setup, _options.Services, cancellationToken);
        RpcFilterDelegate terminal = async _ =>
        {
            while (true)
            {
                try
                {
                    var call = await OpenStreamAsync(context).ConfigureAwait(false);
                    context.TypedResponse =
                        await StreamAttempt.ClientStreamingAsync(call, method, context.TypedRequest, input).ConfigureAwait(false);
                    return;
                }
                catch (RpcFaultException e) when (context.IsPartOfWait(e))
                {
                    await context.PauseAsync(e).ConfigureAwait(false);
                }
            }
        };
        try
        {
            await _pipelines.Compose(terminal)(context).ConfigureAwait(false);
        }
        finally
        {
            context.DeliverMetadata();
        }

        return context.FinalResponse;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        CancellationToken cancellationToken) =>
        HasFilters(method)
            ? FilterStreamingAsync(method, request, input, setup, cancellationToken)
            : StreamAttempt.StreamAsync(() => OpenStreamAsync(method, setup, cancellationToken), method, request, input);

    private ValueTask<StreamAttempt> OpenStreamAsync<TRequest, TResponse>(ClientCallContext<TRequest, TResponse> context) =>
        TargetOf(context.Filters).OpenStreamAsync(context.Method, context.StartAttempt(), context.CancellationToken);

    private async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var place = FindPlaces(method, setup)?.Enter();
        try
        {
            setup = setup with { HasPlace = place is not null };
            var connection = await (place?.Subchannel ?? this).GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
            setup.Context?.Connection = connection;
            var attempt = await StreamAttempt.OpenAsync(connection, method, setup, cancellationToken).ConfigureAwait(false);
            attempt.Place = place;
            return attempt;
        }
        catch
        {
            place?.Dispose();
            throw;
        }
    }

    /// <summary>Reads a response stream whose first answer may be a ticket.</summary>
    private async IAsyncEnumerable<TOutput> ReadPastTicketsAsync<TRequest, TInput, TOutput>(
        ClientCallContext<TRequest, IAsyncEnumerable<TOutput>> context, IAsyncEnumerable<TOutput> response, IAsyncEnumerable<TInput>? input)
    {
        var method = (RpcStreamingMethod<TRequest, TInput, TOutput>)context.Method;
        while (true)
        {
            var items = response.GetAsyncEnumerator();
            await using var disposal = items.ConfigureAwait(false);
            bool hasItem;
            try
            {
                hasItem = await items.MoveNextAsync().ConfigureAwait(false);
            }
            catch (RpcFaultException e) when (context.IsPartOfWait(e))
            {
                await context.PauseAsync(e).ConfigureAwait(false);
                response = StreamAttempt.StreamAsync(() => OpenStreamAsync(context), method, context.TypedRequest, input);
                continue;
            }

            for (; hasItem; hasItem = await items.MoveNextAsync().ConfigureAwait(false))
            {
                yield return items.Current;
            }

            yield break;
        }
    }

    private async IAsyncEnumerable<TOutput> FilterStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, IAsyncEnumerable<TOutput>>(
            method, request, setup, _options.Services, cancellationToken);
        StreamAttempt? call = null;
        RpcFilterDelegate terminal = async _ =>
        {
            var opened = call = await OpenStreamAsync(context).ConfigureAwait(false);
            var response = StreamAttempt.StreamAsync(() => new(opened), method, context.TypedRequest, input);
            context.TypedResponse = setup.Filters is null ? response : ReadPastTicketsAsync(context, response, input);
        };
        try
        {
            await _pipelines.Compose(terminal)(context).ConfigureAwait(false);
            await foreach (var item in (context.FinalResponse ?? throw context.CreateNoResponseFault()).ConfigureAwait(false))
            {
                yield return item;
            }
        }
        finally
        {
            // Enumerating the response disposes the call, but a filter may have failed or replaced the response.
            if (call is not null)
            {
                await call.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
