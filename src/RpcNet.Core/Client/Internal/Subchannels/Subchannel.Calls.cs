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
        FindPlaces(method, setup) is { } places ? places.InvokeUnaryAsync(method, request, setup, timeout, cancellationToken)
        : _pipelines.IsEmpty || SlotTickets.Owns(method) ? SendUnaryAsync(method, request, setup, timeout, cancellationToken)
        : FilterUnaryAsync(method, request, setup, cancellationToken);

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
        var hasEnded = cancellationToken.IsCancellationRequested || timeout <= TimeSpan.Zero;
        if (!hasEnded && TryGetReady() is { } connection)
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
        try
        {
            while (true)
            {
                var connection = await GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
                scope.ThrowIfEnded(mayHaveExecuted: false);
                var rest = setup.Deadline.Remaining;
                if (TryStart(connection, method, request, setup, rest, cancellationToken, out var response, out var tookSlot))
                {
                    awaited = tookSlot && ReferenceEquals(awaited, connection) ? null : awaited;
                    return await response.ConfigureAwait(false);
                }

                awaited?.WakeNextWaiter();
                awaited = null;
                await connection.WaitForCapacityAsync(scope.Token).ConfigureAwait(false);
                awaited = connection;
            }
        }
        catch (OperationCanceledException) when (scope.Token.IsCancellationRequested)
        {
            throw scope.Explain($"waiting for room on the connection to {_options.EndPoint}");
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
        var pipeline = _pipelines.Get(method, this, static channel => [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))] async ValueTask (RpcCallContext context) =>
        {
            var call = (ClientCallContext<TRequest, TResponse>)context;
            call.TypedResponse = await channel.SendUnaryAsync(
                (RpcUnaryMethod<TRequest, TResponse>)call.Method,
                call.TypedRequest,
                call.StartAttempt(),
                call.RemainingTime,
                call.CancellationToken).ConfigureAwait(false);
        });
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

    /// <inheritdoc/>
    public async ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        if (FindPlaces(method, setup) is { } places)
        {
            return await places.InvokeClientStreamingAsync(method, request, input, setup, cancellationToken).ConfigureAwait(false);
        }

        var context = new ClientCallContext<TRequest, TOutput>(method, request, setup, _options.Services, cancellationToken);
        RpcFilterDelegate terminal = async _ =>
        {
            context.Connection = await GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
            context.TypedResponse = await StreamAttempt.ClientStreamingAsync(
                context.Connection, method, context.TypedRequest, input, context.StartAttempt(), cancellationToken)
                .ConfigureAwait(false);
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
        FindPlaces(method, setup) is { } places ? places.InvokeStreaming(method, request, input, setup, cancellationToken)
        : _pipelines.IsEmpty
            ? StreamAttempt.StreamAsync(() => OpenStreamAsync(method, setup, cancellationToken), method, request, input)
        : FilterStreamingAsync(method, request, input, setup, cancellationToken);

    private async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var connection = await GetConnectionAsync(method, setup, cancellationToken).ConfigureAwait(false);
        setup.Context?.Connection = connection;
        return await StreamAttempt.OpenAsync(connection, method, setup, cancellationToken).ConfigureAwait(false);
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
            var opened = call = await OpenStreamAsync(method, context.StartAttempt(), cancellationToken).ConfigureAwait(false);
            context.TypedResponse = StreamAttempt.StreamAsync(() => new(opened), method, context.TypedRequest, input);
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
