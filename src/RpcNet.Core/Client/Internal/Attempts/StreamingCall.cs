using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>
/// A call with streams. It can be sent again until its input is read or its first item arrives, and later if its
/// method says how to resume.
/// </summary>
internal sealed class StreamingCall<TRequest, TInput, TOutput>(
    ChannelInvoker invoker,
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    TRequest request,
    IAsyncEnumerable<TInput>? input,
    RpcCallOptions? options,
    CancellationToken callToken)
{
    /// <summary>Runs a call that has one response.</summary>
    public async ValueTask<TOutput> SendAsync(ClientSpan? span)
    {
        ArgumentNullException.ThrowIfNull(input);
        var call = new ClientCall { Span = span };
        call.Start(invoker, method, options, callToken);
        call.Prepare(method.GetAffinityKey?.Invoke(request));
        call.Arguments = invoker.ReadArguments(method, method.Request, request, options);
        var items = new CommittingInput(input, call);
        call.Tracker.Begin(call.Channel.Telemetry.FindOpenCalls(method));
        try
        {
            var running = call.RunAsync(
                a => call.TargetOf(a).InvokeClientStreamingAsync(method, request, items, call.SetupOf(a), callToken));
            return await call.FinishAsync(running).ConfigureAwait(false);
        }
        finally
        {
            call.Tracker.End();
        }
    }

    /// <summary>Runs a call whose response is a stream, once for each enumeration.</summary>
    /// <param name="enumerationToken">The token of WithCancellation. The caller gets the token that was cancelled.</param>
    public async IAsyncEnumerable<TOutput> ReceiveAsync(
        ClientSpan? span, [EnumeratorCancellation] CancellationToken enumerationToken = default)
    {
        using var both = callToken.CanBeCanceled && enumerationToken.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(callToken, enumerationToken)
            : null;
        var token = both?.Token ?? (callToken.CanBeCanceled ? callToken : enumerationToken);
        var call = new ClientCall { Span = span, HasResponseStream = true };
        call.Start(invoker, method, options, token);
        call.Prepare(method.GetAffinityKey?.Invoke(request));
        var items = input is null ? null : new CommittingInput(input, call);
        var arguments = invoker.ReadArguments(method, method.Request, request, options);
        call.Arguments = arguments;
        ResumePoint<TRequest, TInput, TOutput>? point = null;
        var stream = new ResponseStream(
            call, a => call.TargetOf(a).InvokeStreaming(method, point is null ? request : point.Request, items, call.SetupOf(a), token));
        var openCalls = call.Channel.Telemetry.FindOpenCalls(method);
        using var guard = openCalls is null ? null : new CallTracker.StreamGuard(call.Tracker);
        call.Tracker.Begin(openCalls);
        await using var disposal = stream.ConfigureAwait(false);
        for (long count = 0; ; count++)
        {
            try
            {
                bool hasItem;
                try
                {
                    hasItem = await stream.MoveNextAsync().ConfigureAwait(false);
                }
                catch (RpcFaultException lost) when (count > 0 && stream.Server is not null)
                {
                    hasItem = await stream.OpenAsync(lost).ConfigureAwait(false);
                }

                if (!hasItem)
                {
                    yield break;
                }
            }
            catch (Exception e) when (e is OperationCanceledException or RpcFaultException && token.IsCancellationRequested)
            {
                throw new OperationCanceledException(callToken.IsCancellationRequested ? callToken : enumerationToken);
            }
            catch (RpcFaultException fault) when (count > 0 && fault.Origin == FaultOrigin.Connection && !call.IsOrphaned)
            {
                var message = $"The stream of {method.FullName} from {stream.Server} failed after {count} items: {fault.Message}";
                throw fault.Restate(message, mayHaveExecuted: true);
            }

            var item = stream.Items!.Current;
            if (method.Resume is not null)
            {
                point ??= new(method, arguments is null ? request : arguments.Copy, arguments?.Serializer);
                point.Advance(item);
                call.Arguments = null;
            }
            else
            {
                call.Commit();
            }

            yield return item;
        }
    }

    private sealed class CommittingInput(IAsyncEnumerable<TInput> source, ClientCall call) : IAsyncEnumerable<TInput>
    {
        public IAsyncEnumerator<TInput> GetAsyncEnumerator(CancellationToken cancellationToken = default)
        {
            call.Commit();
            return source.GetAsyncEnumerator(cancellationToken);
        }
    }

    /// <summary>The attempt whose items the caller reads.</summary>
    private sealed class ResponseStream(ClientCall call, Func<Attempt, IAsyncEnumerable<TOutput>> send) : IAsyncDisposable
    {
        private Attempt _attempt;

        public IAsyncEnumerator<TOutput>? Items { get; private set; }

        /// <summary>The name of the server that sent the last item; null if a filter has answered without a server.</summary>
        public string? Server { get; private set; }

        public ValueTask<bool> MoveNextAsync() => Items is null ? OpenAsync(lost: null) : Items.MoveNextAsync();

        /// <summary>Makes attempts until one has an item or ends the stream, and returns which.</summary>
        /// <param name="lost">The fault of the current attempt; null before the first.</param>
        public async ValueTask<bool> OpenAsync(RpcFaultException? lost)
        {
            var outcome = lost is null
                ? await call.RunAsync(ReadFirstAsync).ConfigureAwait(false)
                : await ResumeAsync(lost).ConfigureAwait(false);
            call.Received = outcome.Received;
            if (outcome.Fault is not null)
            {
                ExceptionDispatchInfo.Throw(outcome.Fault);
            }

            _attempt = outcome.Attempt;
            Server = _attempt.Endpoint?.Name;
            call.Loop.OnItems();
            call.DeliverMetadata();
            return outcome.Result;
        }

        public async ValueTask DisposeAsync()
        {
            using (_attempt)
            {
                await DisposeItemsAsync().ConfigureAwait(false);
            }

            call.Finish();
        }

        private ValueTask DisposeItemsAsync() => Items is null ? default : Items.DisposeAsync();

        private ValueTask<RunOutcome<bool>> ResumeAsync(RpcFaultException lost)
        {
            call.CancellationToken.ThrowIfCancellationRequested();

            // What the server has sent counts as a call of its own. Otherwise long streams would use up the budget.
            call.Channel.Budget.Earn();
            var failed = _attempt;
            _attempt = default;
            return call.Loop.RunAsync(ReadFirstAsync, failed, fault: lost);
        }

        private async ValueTask<bool> ReadFirstAsync(Attempt attempt)
        {
            await DisposeItemsAsync().ConfigureAwait(false);
            Items = send(attempt).GetAsyncEnumerator(call.CancellationToken);
            var hasItem = await Items.MoveNextAsync().ConfigureAwait(false);

            // The empty chunk that begins a resumed Stream isn't progress. Otherwise the attempts would never run out.
            var isEmptyStart = hasItem && Server is not null && Items.Current is RpcStreamChunk { Bytes.IsEmpty: true };
            return isEmptyStart ? await Items.MoveNextAsync().ConfigureAwait(false) : hasItem;
        }
    }
}
