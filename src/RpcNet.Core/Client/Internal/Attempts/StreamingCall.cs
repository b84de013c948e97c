using System.Runtime.CompilerServices;
using RpcNet.Balancing;
using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>
/// The attempts of calls with streams. Such a call can be sent again until its input is read or its first item arrives, and later if its
/// method says how to resume.
/// </summary>
internal static class StreamingCall
{
    public static ValueTask<TOutput> SendAsync<TRequest, TInput, TOutput>(
        ChannelContext router,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        CancellationToken cancellationToken) => router.Telemetry.IsEnabled
        ? router.Telemetry.MeasureAsync(
            method,
            (router, method, request, input, options, onlyServer, cancellationToken),
            static (c, span) => SendAsync(c.router, c.method, c.request, c.input, c.options, c.onlyServer, span, c.cancellationToken))
        : SendAsync(router, method, request, input, options, onlyServer, span: null, cancellationToken);

    public static IAsyncEnumerable<TOutput> ReceiveAsync<TRequest, TInput, TOutput>(
        ChannelContext router,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        CancellationToken callToken) => router.Telemetry.IsEnabled
        ? router.Telemetry.MeasureStreamAsync(
            method,
            (router, method, request, input, options, onlyServer, callToken),
            static (c, span) => ReceiveAsync(c.router, c.method, c.request, c.input, c.options, c.onlyServer, span, c.callToken, CancellationToken.None),
            CancellationToken.None)
        : ReceiveAsync(router, method, request, input, options, onlyServer, span: null, callToken, CancellationToken.None);

    private static async ValueTask<TOutput> SendAsync<TRequest, TInput, TOutput>(
        ChannelContext router,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        ClientSpan? span,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(input);
        cancellationToken.ThrowIfCancellationRequested();
        var call = new ClientCall { Span = span };
        call.Start(router, method, options, onlyServer, cancellationToken);
        input = new CommittingInput<TInput>(input, call);
        return await call.FinishAsync(call.RunAsync(
            call.PickAsync(),
            attempt => attempt.Subchannel.InvokeClientStreamingAsync(method, request, input, call.SetupOf(attempt), call.Remaining, cancellationToken)))
            .ConfigureAwait(false);
    }

    /// <param name="callToken">The token that was passed to the method.</param>
    /// <param name="enumerationToken">The token that was passed to WithCancellation. The caller gets the one that was cancelled.</param>
    private static async IAsyncEnumerable<TOutput> ReceiveAsync<TRequest, TInput, TOutput>(
        ChannelContext router,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        ClientSpan? span,
        CancellationToken callToken,
        [EnumeratorCancellation] CancellationToken enumerationToken = default)
    {
        using var both = callToken.CanBeCanceled && enumerationToken.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(callToken, enumerationToken)
            : null;
        var token = both?.Token ?? (callToken.CanBeCanceled ? callToken : enumerationToken);
        var call = new ClientCall { Span = span };
        call.Start(router, method, options, onlyServer, token);
        input = input is null ? null : new CommittingInput<TInput>(input, call);
        var stream = new ResponseStream<TOutput>(
            call, attempt => attempt.Subchannel.InvokeStreaming(method, request, input, call.SetupOf(attempt), call.Remaining, token));
        await using (stream.ConfigureAwait(false))
        {
            for (long count = 0; ; count++)
            {
                try
                {
                    bool hasItem;
                    try
                    {
                        hasItem = await stream.MoveNextAsync().ConfigureAwait(false);
                    }
                    catch (RpcFaultException lost) when (count > 0)
                    {
                        hasItem = await stream.OpenAsync(lost).ConfigureAwait(false);
                    }

                    if (!hasItem)
                    {
                        yield break;
                    }
                }
                catch (OperationCanceledException) when (token.IsCancellationRequested)
                {
                    throw new OperationCanceledException(callToken.IsCancellationRequested ? callToken : enumerationToken);
                }
                catch (RpcFaultException fault) when (count > 0 && fault.Origin == FaultOrigin.Connection && !router.IsClosed)
                {
                    throw call.Restate(fault, $"The stream of {method.FullName} from {stream.Server} failed after {count} items: {fault.Message}");
                }

                var item = stream.Items!.Current;
                if (method.Resume is { } resume)
                {
                    request = resume(request, item);
                }
                else
                {
                    call.Commit();
                }

                yield return item;
            }
        }
    }

    private sealed class CommittingInput<T>(IAsyncEnumerable<T> source, ClientCall call) : IAsyncEnumerable<T>
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
        {
            call.Commit();
            return source.GetAsyncEnumerator(cancellationToken);
        }
    }

    /// <summary>The current attempt of a call whose response is a stream.</summary>
    private sealed class ResponseStream<T>(ClientCall call, Func<Attempt, IAsyncEnumerable<T>> send) : IAsyncDisposable
    {
        private Attempt? _attempt;

        public IAsyncEnumerator<T>? Items { get; private set; }

        /// <summary>The name of the server that sent the last item.</summary>
        public string? Server { get; private set; }

        public ValueTask<bool> MoveNextAsync() => Items is null ? OpenAsync(lost: null) : Items.MoveNextAsync();

        /// <summary>Makes attempts until one has an item or ends the stream, and returns which.</summary>
        /// <param name="lost">The fault of the current attempt; null before the first.</param>
        public async ValueTask<bool> OpenAsync(RpcFaultException? lost)
        {
            if (lost is not null)
            {
                // What the server has sent counts as a call of its own. Otherwise long streams would use up the budget.
                call.Router.Budget.Earn();
            }

            while (true)
            {
                call.CancellationToken.ThrowIfCancellationRequested();
                if (lost is not null)
                {
                    call.ContinueAfter(_attempt!.Value, lost);
                    await EndAttemptAsync().ConfigureAwait(false);
                }

                var attempt = await call.PickAsync().ConfigureAwait(false);
                _attempt = attempt;
                bool hasItem;
                try
                {
                    Items = send(attempt).GetAsyncEnumerator(call.CancellationToken);
                    hasItem = await Items.MoveNextAsync().ConfigureAwait(false);

                    // The empty chunk that begins a resumed Stream isn't progress. Otherwise the attempts would never run out.
                    if (hasItem && Server is not null && Items.Current is RpcStreamChunk { Bytes.IsEmpty: true })
                    {
                        hasItem = await Items.MoveNextAsync().ConfigureAwait(false);
                    }
                }
                catch (RpcFaultException fault)
                {
                    lost = fault;
                    continue;
                }

                (Server, call.Received) = (attempt.Endpoint.Name, attempt.Received);
                call.Router.Recorder.OnAnswer(call, attempt);
                call.OnProgress();
                call.DeliverMetadata();
                return hasItem;
            }
        }

        public async ValueTask DisposeAsync()
        {
            await EndAttemptAsync().ConfigureAwait(false);
            call.Finish();
        }

        private async ValueTask EndAttemptAsync()
        {
            using var attempt = _attempt;
            var items = Items;
            (_attempt, Items) = (null, null);
            if (items is not null)
            {
                await items.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
