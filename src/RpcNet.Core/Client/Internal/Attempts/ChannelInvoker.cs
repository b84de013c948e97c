using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Starts the calls of a channel, and measures them if anything listens.</summary>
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
    public MessageSnapshot<T>? ReadArguments<T>(
        RpcMethod method, RpcMarshaller<T> marshaller, T request, RpcCallOptions? options, MessageSnapshot<T>? reused = null)
    {
        if (Advisor is not null || options is { IsForwarded: true })
        {
            return null;
        }

        var serializer = channel.Connections.SerializerOf(method);
        if (SharedArguments is { } shared)
        {
            return shared.Take(method, marshaller, serializer, request, isFirst: !Interlocked.Exchange(ref _hasCalled, true));
        }

        // A filter can keep its context, or leave an attempt running, after the call has ended.
        var snapshot = reused is null || channel.Filters is not null ? new MessageSnapshot<T>() : reused;
        return snapshot.Take(marshaller, serializer, request);
    }

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        UnaryCall<TRequest, TResponse>.InvokeAsync(this, method, request, options, cancellationToken);

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken)
    {
        var call = new StreamingCall<TRequest, TInput, TOutput>(this, method, request, input, options, cancellationToken);
        return channel.Telemetry.IsEnabled
            ? channel.Telemetry.MeasureAsync(method, call, static (call, span) => call.SendAsync(span))
            : call.SendAsync(span: null);
    }

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken)
    {
        var call = new StreamingCall<TRequest, TInput, TOutput>(this, method, request, input, options, cancellationToken);
        return channel.Telemetry.IsEnabled
            ? channel.Telemetry.MeasureStreamAsync(method, call, static (call, span) => call.ReceiveAsync(span), CancellationToken.None)
            : call.ReceiveAsync(span: null, CancellationToken.None);
    }
}
