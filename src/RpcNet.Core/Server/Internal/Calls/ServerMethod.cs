using RpcNet.ArgumentValidation;
using RpcNet.Descriptions.Internal;
using RpcNet.Framing;
using RpcNet.Memory;

namespace RpcNet.Server.Internal;

/// <summary>A method of the server: its descriptor, its handler, and the filters around the handler.</summary>
internal abstract class ServerMethod(RpcMethod descriptor)
{
    public RpcMethod Descriptor { get; } = descriptor;

    /// <summary>Whether the method belongs to RpcNet's own services.</summary>
    public bool IsBuiltIn { get; } = BuiltInServices.Contains(descriptor);

    public MethodLoad Load { get; } = new();

    /// <summary>Equal for the methods that share their slots; null without a stated limit.</summary>
    public string? LimitName => Load.Limit.Current.Queue?.Name ?? (Load.OwnSlots is null ? null : Descriptor.ServiceName);

    public MethodMemory Memory { get; } = new();

    /// <summary>Returns the service's own queue for a call, which replaces the method's limit.</summary>
    public Func<RpcCallContext, SlotQueue?>? FindOwnSlots { get; set; }

    /// <summary>Null for a method without overload control.</summary>
    public OverloadGate? Overload { get; set; }

    /// <summary>Null until the method belongs to a server.</summary>
    public NullMemberLog? NullMemberLog { get; set; }

    /// <summary>Runs the filters, then the handler. Composed once, not for each call.</summary>
    public RpcFilterDelegate Pipeline { get; private set; } = null!;

    public bool HasFilters { get; private set; }

    /// <summary>Refuses callers that may not call the method; null without such a rule.</summary>
    public CallGuard? Guard { get; private set; }

    /// <summary>Whether the method has [Authorize], but no host to apply it.</summary>
    public bool NeedsGuard { get; set; }

    /// <summary>The application's delegate, whose parameter may have validation attributes; null for a method of a contract.</summary>
    public Delegate? Handler { get; set; }

    /// <summary>Null if nothing is validated.</summary>
    public MethodValidator? Validator { get; set; }

    /// <summary>Returns the object that handles a call; null unless the method belongs to a contract.</summary>
    public Func<RpcCallContext, object>? Activate { get; set; }

    /// <summary>Wraps the filters in the conventions of a gRPC endpoint, such as its rate limit.</summary>
    public Func<RpcFilterDelegate, RpcFilterDelegate>? AroundFilters { get; set; }

    /// <summary>What the caller gets for an unexpected exception.</summary>
    public RpcStatusCode FailureStatus { get; init; } = RpcStatusCode.Internal;

    /// <summary>Whether callers get the text of an unexpected exception, whatever the server's options say.</summary>
    public bool HasDetailedErrors { get; init; }

    /// <remarks>Validation comes after the filters, which may refuse the caller or replace the request.</remarks>
    public void Compose(FilterPipelines pipelines, CallGuard? guard)
    {
        if (guard is null && NeedsGuard)
        {
            throw AuthorizeAttributes.CreateHostlessException(Descriptor);
        }

        Guard = guard;
        HasFilters = !pipelines.IsEmpty;
        var filters = pipelines.Compose(Validator?.Guard(EnterHandlerAsync) ?? EnterHandlerAsync);
        Pipeline = Compose(AroundFilters?.Invoke(filters) ?? filters);
    }

    /// <summary>Describes the method with its messages.</summary>
    public abstract void Describe(DescriptionBuilder builder);

    /// <summary>Creates the context for the filters and the handler.</summary>
    public abstract ServerCallContext CreateContext(IncomingCall call);

    /// <summary>Reads the request into the call's context.</summary>
    public abstract void ReadRequest(ServerCallContext context);

    /// <summary>Runs the handler as the innermost delegate of the pipeline.</summary>
    protected abstract ValueTask RunHandlerAsync(RpcCallContext context);

    /// <summary>Adds what a method does after its filters.</summary>
    protected virtual RpcFilterDelegate Compose(RpcFilterDelegate filters) => filters;

    /// <summary>The messages that the client streams.</summary>
    protected IAsyncEnumerable<T> ReadItems<T>(ServerCallContext context, RpcMarshaller<T> marshaller)
    {
        var items = Validator?.GuardItems(context.Call.ReadItems, marshaller, context) ?? context.Call.ReadItems(marshaller);
        return items is IAsyncEnumerable<RpcStreamChunk> chunks && context.Call.InputInfo is { } info
            ? (IAsyncEnumerable<T>)(object)new DescribedChunks(chunks, info)
            : items;
    }

    /// <summary>Sends the messages that the handler streams.</summary>
    protected Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller, bool canResume)
    {
        if (typeof(T) == typeof(RpcStreamChunk))
        {
            items = (IAsyncEnumerable<T>)StreamResult.SendAsync(context.Call, (IAsyncEnumerable<RpcStreamChunk>)items, canResume);
        }

        return context.Call.WriteItemsAsync(context, items, NullMemberLog?.Watch(context.Call, marshaller) ?? marshaller);
    }

    /// <summary>A client keeps its input until here, so it can send the call again if a filter refuses it.</summary>
    private ValueTask EnterHandlerAsync(RpcCallContext context)
    {
        var call = ((ServerCallContext)context).Call;
        var accepting = call.Admission.HasPassedQueue ? AcceptLateAsync(call) : call.AcceptAsync();
        return accepting.IsCompletedSuccessfully ? StartHandlerAsync(context) : StartHandlerAfterAsync(accepting, context);
    }

    /// <summary>A filter has made an invalid request valid, so the call needs its slot after all.</summary>
    private static async ValueTask AcceptLateAsync(IncomingCall call)
    {
        await (call.Admission.LateEntry ??= call.Admission.Owner!.EnterLateAsync(call)).ConfigureAwait(false);
        await call.AcceptAsync().ConfigureAwait(false);
    }

    private async ValueTask StartHandlerAfterAsync(ValueTask accepting, RpcCallContext context)
    {
        await accepting.ConfigureAwait(false);
        await StartHandlerAsync(context).ConfigureAwait(false);
    }

    private ValueTask StartHandlerAsync(RpcCallContext context)
    {
        var call = ((ServerCallContext)context).Call;

        // A filter may run the handler twice.
        call.Progress = call.Progress == CallProgress.Filtering ? CallProgress.Entered : CallProgress.Working;
        var running = RunHandlerAsync(context);
        if (!running.IsFaulted)
        {
            call.Progress = CallProgress.Working;
        }

        return running;
    }
}

internal sealed class UnaryServerMethod<TRequest, TResponse>(
    RpcUnaryMethod<TRequest, TResponse> method,
    Func<TRequest, ServerCallContext, CancellationToken, ValueTask<TResponse>> handler) : ServerMethod(method)
{
    public override void Describe(DescriptionBuilder builder) => builder.Add(method, method.Request, RpcMarshaller.Empty, method.Response);

    public override ServerCallContext CreateContext(IncomingCall call) =>
        new ServerCallContext<TRequest, TResponse>(call, method.Response);

    public override void ReadRequest(ServerCallContext context) =>
        ((ServerCallContext<TRequest, TResponse>)context).TypedRequest = context.Call.ReadRequest(method.Request);

    protected override ValueTask RunHandlerAsync(RpcCallContext context)
    {
        var call = (ServerCallContext<TRequest, TResponse>)context;
        var running = handler(call.TypedRequest, call, call.CancellationToken);
        if (running.IsCompletedSuccessfully)
        {
            call.TypedResponse = running.Result;
            return ValueTask.CompletedTask;
        }

        return AwaitAsync(call, running);
    }

    private static async ValueTask AwaitAsync(ServerCallContext<TRequest, TResponse> call, ValueTask<TResponse> running) =>
        call.TypedResponse = await running.ConfigureAwait(false);
}

internal sealed class ClientStreamingServerMethod<TRequest, TInput, TOutput>(
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    Func<TRequest, IAsyncEnumerable<TInput>, ServerCallContext, CancellationToken, ValueTask<TOutput>> handler) : ServerMethod(method)
{
    public override void Describe(DescriptionBuilder builder) => builder.Add(method, method.Request, method.Input, method.Output);

    public override ServerCallContext CreateContext(IncomingCall call) =>
        new ServerCallContext<TRequest, TOutput>(call, method.Output);

    public override void ReadRequest(ServerCallContext context) =>
        ((ServerCallContext<TRequest, TOutput>)context).TypedRequest = context.Call.ReadRequest(method.Request);

    protected override async ValueTask RunHandlerAsync(RpcCallContext context)
    {
        var call = (ServerCallContext<TRequest, TOutput>)context;
        call.TypedResponse = await handler(call.TypedRequest, ReadItems(call, method.Input), call, call.CancellationToken)
            .ConfigureAwait(false);
    }
}

/// <summary>A method that streams its response, and perhaps its request.</summary>
internal sealed class StreamingServerMethod<TRequest, TInput, TOutput>(
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    Func<TRequest, IAsyncEnumerable<TInput>, ServerCallContext, CancellationToken, IAsyncEnumerable<TOutput>> handler) : ServerMethod(method)
{
    public override void Describe(DescriptionBuilder builder) => builder.Add(method, method.Request, method.Input, method.Output);

    public override ServerCallContext CreateContext(IncomingCall call) =>
        new ServerCallContext<TRequest, IAsyncEnumerable<TOutput>>(call, response: null);

    public override void ReadRequest(ServerCallContext context) =>
        ((ServerCallContext<TRequest, IAsyncEnumerable<TOutput>>)context).TypedRequest = context.Call.ReadRequest(method.Request);

    protected override async ValueTask RunHandlerAsync(RpcCallContext context)
    {
        var call = (ServerCallContext<TRequest, IAsyncEnumerable<TOutput>>)context;
        var items = handler(call.TypedRequest, ReadItems(call, method.Input), call, call.CancellationToken)
            ?? throw new InvalidOperationException($"{Descriptor} returned null instead of a stream. Return an empty stream when there are no messages.");
        call.TypedResponse = items;
        call.ResponseState = ServerResponseState.StreamSent;
        await WriteItemsAsync(call, items).ConfigureAwait(false);
    }

    /// <summary>A filter can set a response of its own instead of calling the handler, which would have sent its messages.</summary>
    protected override RpcFilterDelegate Compose(RpcFilterDelegate filters) => async context =>
    {
        await filters(context).ConfigureAwait(false);
        var call = (ServerCallContext<TRequest, IAsyncEnumerable<TOutput>>)context;
        if (call.ResponseState != ServerResponseState.StreamSent)
        {
            await WriteItemsAsync(call, call.TypedResponse ?? throw Faults.MissingResponse(Descriptor)).ConfigureAwait(false);
        }
    };

    private Task WriteItemsAsync(ServerCallContext call, IAsyncEnumerable<TOutput> items) =>
        WriteItemsAsync(call, items, method.Output, canResume: method.Resume is not null);
}
