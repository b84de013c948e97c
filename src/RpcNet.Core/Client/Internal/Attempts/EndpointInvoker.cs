using System.Runtime.CompilerServices;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Makes calls to one endpoint and counts them as in flight there.</summary>
internal sealed class EndpointInvoker(SubchannelPool subchannels, RpcEndpoint endpoint) : RpcInvoker
{
    public override async ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        endpoint.Enter();
        try
        {
            using var use = subchannels.Use(endpoint);
            return await use.Subchannel.InvokeUnaryAsync(method, request, options, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            endpoint.Leave();
        }
    }

    public override async ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken)
    {
        endpoint.Enter();
        try
        {
            using var use = subchannels.Use(endpoint);
            return await use.Subchannel.InvokeClientStreamingAsync(method, request, input, options, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            endpoint.Leave();
        }
    }

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        StreamAsync(method, request, input, options, cancellationToken);

    private async IAsyncEnumerable<TOutput> StreamAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        endpoint.Enter();
        try
        {
            using var use = subchannels.Use(endpoint);
            await foreach (var item in use.Subchannel.InvokeStreaming(method, request, input, options, cancellationToken).ConfigureAwait(false))
            {
                yield return item;
            }
        }
        finally
        {
            endpoint.Leave();
        }
    }
}
