namespace RpcNet;

/// <summary>Adds the caller's scope to each call. A client's own options can't hold it, because WithCallOptions replaces them.</summary>
internal sealed class ScopedInvoker(RpcInvoker channel, Func<IServiceProvider?> scope) : RpcInvoker
{
    private readonly RpcCallOptions _default = new() { Scope = scope };

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        channel.InvokeUnaryAsync(method, request, AddScope(options), cancellationToken);

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input,
        RpcCallOptions? options, CancellationToken cancellationToken) =>
        channel.InvokeClientStreamingAsync(method, request, input, AddScope(options), cancellationToken);

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options, CancellationToken cancellationToken) =>
        channel.InvokeStreaming(method, request, input, AddScope(options), cancellationToken);

    private RpcCallOptions AddScope(RpcCallOptions? options) => options is null ? _default : options with { Scope = scope };
}
