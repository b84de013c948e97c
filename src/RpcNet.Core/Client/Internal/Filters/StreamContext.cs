using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The filters' context of a call whose response is a stream. Their <c>next</c> completes when the call has a stream.</summary>
internal sealed class StreamContext<TRequest, TInput, TOutput>(
    FilteredInvoker invoker,
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    TRequest request,
    IAsyncEnumerable<TInput>? input,
    CancellationToken cancellationToken)
    : MessageContext<TRequest, IAsyncEnumerable<TOutput>>(invoker, method, method.Request, request, cancellationToken)
{
    private readonly SingleUseInput<TInput>? _input = input is null ? null : new(input);

    /// <summary>One for each <c>next</c>. A filter may fail, or drop a stream without reading it.</summary>
    private readonly ConcurrentStack<StartedStream<TOutput>> _streams = [];
    private Action<ITransportConnection>? _onOpened;

    public override Action<ITransportConnection>? OnOpened => _onOpened;

    /// <summary>Runs the filters once for each enumeration, and yields the items of their response.</summary>
    /// <param name="enumerationToken">The token of WithCancellation. The caller gets the token that was cancelled.</param>
    public static async IAsyncEnumerable<TOutput> RunAsync(
        FilteredInvoker invoker,
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken callToken,
        [EnumeratorCancellation] CancellationToken enumerationToken = default)
    {
        using var both = CancellationTokenSource.CreateLinkedTokenSource(callToken, enumerationToken);
        var context = new StreamContext<TRequest, TInput, TOutput>(invoker, method, request, input, both.Token);
        IAsyncEnumerator<TOutput>? items = null;
        Exception? error = null;
        try
        {
            while (true)
            {
                try
                {
                    items ??= await context.OpenAsync(options).ConfigureAwait(false);
                    if (!await items.MoveNextAsync().ConfigureAwait(false))
                    {
                        yield break;
                    }

                    context.ReportMetadata();
                }
                catch (OperationCanceledException) when (both.IsCancellationRequested)
                {
                    error = new OperationCanceledException(callToken.IsCancellationRequested ? callToken : enumerationToken);
                    throw error;
                }
                catch (Exception e)
                {
                    error = e;
                    throw;
                }

                yield return items.Current;
            }
        }
        finally
        {
            await context.CloseAsync(items, error).ConfigureAwait(false);
        }
    }

    public override async ValueTask SendAsync()
    {
        // A model's client makes an input that each attempt can read.
        if (Invoker.Inner.Advisor is null)
        {
            _input?.Lend(Method);
        }

        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _onOpened = connection =>
        {
            if (!opened.Task.IsCompleted)
            {
                SetAnswer(connection, metadata: null, trailers: null);
                opened.TrySetResult();
            }
        };
        var call = new StreamingCall<TRequest, TInput, TOutput>(
            Invoker.Inner, (RpcStreamingMethod<TRequest, TInput, TOutput>)Method, TypedRequest, _input, Options, CancellationToken.None)
        {
            Filtered = (BeginSending(), TakeArguments()),
        };
        var stream = new StartedStream<TOutput>(call.ReceiveAsync(), CancellationToken);
        _streams.Push(stream);
        await Task.WhenAny(opened.Task, stream.First).ConfigureAwait(false);
        if (!opened.Task.IsCompleted)
        {
            _input?.TakeBack();
            await stream.First.ConfigureAwait(false);
        }

        SetResponse(stream);
    }

    private async ValueTask<IAsyncEnumerator<TOutput>> OpenAsync(RpcCallOptions? options)
    {
        await RunFiltersAsync(options).ConfigureAwait(false);
        return (GetResponse() ?? throw CreateNoResponseFault()).GetAsyncEnumerator(CancellationToken);
    }

    private async ValueTask CloseAsync(IAsyncEnumerator<TOutput>? items, Exception? error)
    {
        try
        {
            if (items is not null)
            {
                await items.DisposeAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            // A stream that a filter has dropped must not replace the answer of the one that was read.
            var (metadata, trailers) = (ResponseMetadataOrNull, TrailersOrNull);
            while (_streams.TryPop(out var stream))
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }

            (ResponseMetadataOrNull, TrailersOrNull) = (metadata ?? ResponseMetadataOrNull, trailers ?? TrailersOrNull);
            End(error);
        }
    }
}
