using System.Runtime.CompilerServices;

namespace RpcNet.Client.Internal;

/// <summary>Runs a client's filters around an attempt. All members may be called concurrently.</summary>
/// <param name="server">Null if each attempt's <see cref="FilterRun"/> names the server later.</param>
internal sealed class FilteredSender(RpcChannelOptions options, DirectSender? server) : IAttemptTarget
{
    private readonly FilterPipelines _pipelines = new(options.Filters);

    /// <summary>Whether filters see the calls of a method. They don't see the calls with which others wait for a slot.</summary>
    public bool AppliesTo(RpcMethod method) => !_pipelines.IsEmpty && !SlotTickets.Owns(method);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, TResponse>(method, request, setup, options.Services, cancellationToken);
        return context.RunForResponseAsync(_pipelines.Get(method, this, static sender => sender.SendFilteredAsync<TRequest, TResponse>));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendFilteredAsync<TRequest, TResponse>(RpcCallContext context)
    {
        var call = (ClientCallContext<TRequest, TResponse>)context;
        var method = (RpcUnaryMethod<TRequest, TResponse>)call.Method;
        await call.BeginNextAsync().ConfigureAwait(false);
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

    public async ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, TOutput>(method, request, setup, options.Services, cancellationToken);
        RpcFilterDelegate terminal = async _ =>
        {
            await context.BeginNextAsync().ConfigureAwait(false);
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
        return await context.RunForResponseAsync(_pipelines.Compose(terminal)).ConfigureAwait(false);
    }

    public async IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var context = new ClientCallContext<TRequest, IAsyncEnumerable<TOutput>>(
            method, request, setup, options.Services, cancellationToken);
        StreamAttempt? call = null;
        RpcFilterDelegate terminal = async _ =>
        {
            await context.BeginNextAsync().ConfigureAwait(false);
            var opened = call = await OpenStreamAsync(context).ConfigureAwait(false);
            var response = StreamAttempt.StreamAsync(() => new(opened), method, context.TypedRequest, input);
            context.TypedResponse = setup.Filters is null ? response : ReadPastTicketsAsync(context, response, input);
        };
        try
        {
            await context.RunAsync(_pipelines.Compose(terminal)).ConfigureAwait(false);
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

    /// <summary>After a wait, a run of the filters goes on at the server that the call has found.</summary>
    private DirectSender TargetOf(FilterRun? filters) => ((Subchannel?)filters?.Current?.Subchannel)?.Sender ?? server!;

    private ValueTask<StreamAttempt> OpenStreamAsync<TRequest, TResponse>(ClientCallContext<TRequest, TResponse> context) =>
        TargetOf(context.Filters).OpenStreamAsync(context.Method, context.StartAttempt(), context.CancellationToken);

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
}
