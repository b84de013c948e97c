using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Makes calls to one of a target's servers, each with one attempt.</summary>
internal sealed class ChannelInvoker(ChannelContext router, RpcEndpoint endpoint) : RpcInvoker
{
    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        UnaryCall<TRequest, TResponse>.InvokeAsync(router, method, request, options, endpoint, cancellationToken);

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        StreamingCall.SendAsync(router, method, request, input, options, endpoint, cancellationToken);

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        StreamingCall.ReceiveAsync(router, method, request, input, options, endpoint, cancellationToken);
}
