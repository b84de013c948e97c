using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Starts the calls of a channel, and measures them if anything listens.</summary>
internal sealed class ChannelInvoker(ChannelContext channel) : RpcInvoker
{
    public ChannelContext Channel => channel;

    /// <summary>The server that the caller has chosen; usually null. Such a call has one attempt.</summary>
    public RpcEndpoint? OnlyServer { get; init; }

    public IRetryAdvisor? Advisor { get; init; }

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
