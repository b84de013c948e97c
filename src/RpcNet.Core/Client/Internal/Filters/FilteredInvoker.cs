namespace RpcNet.Client.Internal;

/// <summary>Runs a client's filters once for each call, in the caller's flow. Failover happens within their <c>next</c>.</summary>
internal sealed class FilteredInvoker(ClientFilters filters, ChannelInvoker inner) : RpcInvoker
{
    public ClientFilters Filters => filters;

    public ChannelInvoker Inner => inner;

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        new UnaryContext<TRequest, TResponse>(this, method, request, cancellationToken).RunAsync(options);

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        new UploadContext<TRequest, TInput, TOutput>(this, method, request, input, cancellationToken).RunAsync(options);

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        StreamContext<TRequest, TInput, TOutput>.RunAsync(this, method, request, input, options, cancellationToken, CancellationToken.None);
}
