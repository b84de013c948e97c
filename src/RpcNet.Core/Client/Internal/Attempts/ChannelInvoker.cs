using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Starts the calls of a channel, below its filters.</summary>
internal sealed class ChannelInvoker(ChannelContext channel) : RpcInvoker
{
    private bool _hasCalled;

    public ChannelContext Channel => channel;

    /// <summary>The server that the caller has chosen; usually null. Such a call has one attempt.</summary>
    public RpcEndpoint? OnlyServer { get; init; }

    public IRetryAdvisor? Advisor { get; init; }

    /// <summary>Null outside of CallAllAsync.</summary>
    public SharedArguments? SharedArguments { get; init; }

    /// <summary>Reads the arguments of a call that starts. Returns null where RpcNet's own code has them: at a door, or with an advisor.</summary>
    /// <param name="reused">A snapshot that is cleared when the call ends; null for none.</param>
    /// <param name="stage">Null without filters.</param>
    public MessageSnapshot<T>? ReadArguments<T>(
        RpcMethod method, RpcMarshaller<T> marshaller, T request, RpcCallOptions? options, MessageSnapshot<T>? reused = null,
        ArgumentStage? stage = null)
    {
        if (Advisor is not null || options is { IsForwarded: true })
        {
            return null;
        }

        var serializer = channel.Connections.SerializerOf(method);
        if (SharedArguments is { } shared)
        {
            stage ??= BeginSharedCall() ? ArgumentStage.Untouched : ArgumentStage.Later;
            return shared.Take(method, marshaller, serializer, request, stage.Value, channel.RequestLimit);
        }

        return (reused ?? new MessageSnapshot<T>()).Take(marshaller, serializer, request, channel.RequestLimit);
    }

    /// <summary>Returns whether a call is the first of a CallAllAsync's run.</summary>
    public bool BeginSharedCall() => SharedArguments is not null && !Interlocked.Exchange(ref _hasCalled, true);

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        CallStart start;
        try
        {
            start = CallStart.Take(channel, method, options);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<TResponse>(e);
        }

        return UnaryCall<TRequest, TResponse>.InvokeAsync(this, method, request, arguments: null, start, cancellationToken);
    }

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        new StreamingCall<TRequest, TInput, TOutput>(this, method, request, input, options, cancellationToken).SendAsync();

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        new StreamingCall<TRequest, TInput, TOutput>(this, method, request, input, options, cancellationToken).ReceiveAsync();
}
