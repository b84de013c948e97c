using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>
/// A call with streams. It can be sent again until its first item arrives, or until it reads an input that can't be
/// read twice. After that, it continues only if its method says how to resume.
/// </summary>
internal sealed class StreamingCall<TRequest, TInput, TOutput>(
    ChannelInvoker invoker,
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    TRequest request,
    IAsyncEnumerable<TInput>? input,
    RpcCallOptions? options,
    CancellationToken callToken)
{
    /// <summary>What filters have taken from the caller and passed on; null without filters.</summary>
    public (CallStart Start, MessageSnapshot<TRequest>? Arguments)? Filtered { get; init; }

    /// <summary>Runs a call that has one response.</summary>
    public ValueTask<TOutput> SendAsync() => RpcTelemetry.IsClientEnabled
        ? invoker.Channel.Telemetry.MeasureAsync(method, this, static (call, span) => call.SendAsync(span))
        : SendAsync(span: null);

    /// <summary>Runs a call whose response is a stream, once for each enumeration.</summary>
    public IAsyncEnumerable<TOutput> ReceiveAsync() => RpcTelemetry.IsClientEnabled
        ? invoker.Channel.Telemetry.MeasureStreamAsync(method, this, static (call, span) => call.ReceiveAsync(span), CancellationToken.None)
        : ReceiveAsync(span: null, CancellationToken.None);

    /// <summary>Starts the call, and returns its arguments.</summary>
    private MessageSnapshot<TRequest>? Start(ClientCall call, CancellationToken token)
    {
        call.Start(invoker, method, Filtered?.Start ?? CallStart.Take(invoker.Channel, method, options), token);
        call.Tracker.Begin(call.Channel.Telemetry.FindOpenCalls(method), call.StartedAt);
        try
        {
            call.Prepare(method.GetAffinityKey?.Invoke(request));
            var arguments = Filtered?.Arguments ?? invoker.ReadArguments(method, method.Request, request, options);
            call.Arguments = arguments;
            return arguments;
        }
        catch (Exception e)
        {
            call.Tracker.End(e);
            throw;
        }
    }

    private async ValueTask<TOutput> SendAsync(ClientSpan? span)
    {
        ArgumentNullException.ThrowIfNull(input);
        var call = new ClientCall { Span = span, Input = input as IStreamInput };
        Start(call, callToken);
        Exception? error = null;
        try
        {
            var items = new CommittingInput(input, call);
            await call.AddTokenAsync().ConfigureAwait(false);
            var running = call.RunAsync(a => a.Subchannel.InvokeClientStreamingAsync(method, request, items, call.SetupOf(a), callToken));
            return (await call.FinishAsync(running).ConfigureAwait(false)).Value;
        }
        catch (Exception e)
        {
            error = e;
            throw;
        }
        finally
        {
            call.Tracker.End(error);
        }
    }

    /// <param name="enumerationToken">The token of WithCancellation. The caller gets the token that was cancelled.</param>
    private async IAsyncEnumerable<TOutput> ReceiveAsync(
        ClientSpan? span, [EnumeratorCancellation] CancellationToken enumerationToken = default)
    {
        using var both = callToken.CanBeCanceled && enumerationToken.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(callToken, enumerationToken)
            : null;
        var token = both?.Token ?? (callToken.CanBeCanceled ? callToken : enumerationToken);
        var call = new ClientCall { Span = span, Input = input as IStreamInput, HasResponseStream = true };
        var arguments = Start(call, token);
        using var guard = call.Tracker.CreateGuard();
        var items = input is null ? null : new CommittingInput(input, call);
        ResumePoint<TRequest, TInput, TOutput>? point = null;
        var isResumableFile = method.Resume is not null && typeof(TOutput) == typeof(RpcStreamChunk);
        var file = isResumableFile ? new ResumedFile(needsOneVersion: call.Options is { Range.NeedsOneVersion: true }) : null;
        var stream = new ResponseStream(call, file, attempt =>
        {
            var setup = call.SetupOf(attempt) with { HashedBytes = file?.BytesToCompare ?? 0 };
            return attempt.Subchannel.InvokeStreaming(method, ChooseRequest(point, setup), items, setup, token);
        });
        await using var disposal = stream.ConfigureAwait(false);
        for (long count = 0; ; count++)
        {
            TOutput item;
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

                item = stream.Items!.Current.Value;
                if (method.Resume is not null)
                {
                    point ??= new(method, arguments is null ? request : arguments.Copy, arguments?.Serializer);
                    point.Advance(item);
                    file?.Add((RpcStreamChunk)(object)item!);
                    call.Arguments = null;
                }
                else
                {
                    call.Commit();
                }
            }
            catch (Exception e) when (e is OperationCanceledException or RpcFaultException && token.IsCancellationRequested)
            {
                throw End(call, new OperationCanceledException(callToken.IsCancellationRequested ? callToken : enumerationToken));
            }
            catch (RpcFaultException fault) when (count > 0 && fault.Origin == FaultOrigin.Connection && !call.IsOrphaned)
            {
                var message = $"The stream of {method.FullName} from {stream.Server} failed after {count} items: {fault.Message}";
                throw End(call, fault.Restate(message, mayHaveExecuted: true));
            }
            catch (Exception e)
            {
                call.Tracker.End(e);
                throw;
            }

            yield return item;
        }
    }

    private static Exception End(ClientCall call, Exception error)
    {
        call.Tracker.End(error);
        return error;
    }

    private TRequest ChooseRequest(ResumePoint<TRequest, TInput, TOutput>? point, in CallSetup setup)
    {
        if (point is null)
        {
            return request;
        }

        return setup.HashedBytes > 0 ? point.First : point.Request;
    }

    private sealed class CommittingInput(IAsyncEnumerable<TInput> source, ClientCall call) : IAsyncEnumerable<TInput>
    {
        public IAsyncEnumerator<TInput> GetAsyncEnumerator(CancellationToken cancellationToken = default)
        {
            call.OnReadingInput();
            return source.GetAsyncEnumerator(cancellationToken);
        }
    }

    /// <summary>The attempt whose items the caller reads.</summary>
    private sealed class ResponseStream(ClientCall call, ResumedFile? file, Func<Attempt, IAsyncEnumerable<AttemptResult<TOutput>>> send)
        : IAsyncDisposable
    {
        private Attempt _attempt;

        public IAsyncEnumerator<AttemptResult<TOutput>>? Items { get; private set; }

        /// <summary>The name of the server that sent the last item; null before the first item.</summary>
        public string? Server { get; private set; }

        public ValueTask<bool> MoveNextAsync() => Items is null ? OpenAsync(lost: null) : Items.MoveNextAsync();

        /// <summary>Makes attempts until one has an item or ends the stream, and returns which.</summary>
        /// <param name="lost">The fault of the current attempt; null before the first.</param>
        public async ValueTask<bool> OpenAsync(RpcFaultException? lost)
        {
            if (lost is null)
            {
                await call.AddTokenAsync().ConfigureAwait(false);
            }

            var outcome = lost is null
                ? await call.RunAsync(ReadFirstAsync).ConfigureAwait(false)
                : await ResumeAsync(lost).ConfigureAwait(false);
            call.Received = outcome.Received;
            if (outcome.Fault is not null)
            {
                ExceptionDispatchInfo.Throw(outcome.Fault);
            }

            _attempt = outcome.Attempt;
            Server = _attempt.Endpoint.Name;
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
            return call.Loop.RunAsync(ReadFirstAsync, failed, setback: new Setback(lost));
        }

        private async ValueTask<AttemptResult<bool>> ReadFirstAsync(Attempt attempt)
        {
            await DisposeItemsAsync().ConfigureAwait(false);
            Items = send(attempt).GetAsyncEnumerator(call.CancellationToken);
            var hasItem = await Items.MoveNextAsync().ConfigureAwait(false);
            if (hasItem && Items.Current.Ticket is { } ticket)
            {
                return AttemptResult<bool>.Of(ticket);
            }

            if (file is null || !hasItem || Items.Current.Value is not RpcStreamChunk first)
            {
                return new(hasItem);
            }

            if (!file.TryBegin(first.Info))
            {
                // The request that has just run has used up the attempt's ticket.
                return await ReadFirstAsync(attempt with { Slot = null }).ConfigureAwait(false);
            }

            // The empty chunk that begins a resumed Stream isn't progress. Otherwise the attempts would never run out.
            var isEmptyStart = Server is not null && first.Bytes.IsEmpty;
            return new(!isEmptyStart || await Items.MoveNextAsync().ConfigureAwait(false));
        }
    }
}
