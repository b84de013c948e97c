using System.Runtime.CompilerServices;

namespace RpcNet.Client.Internal;

/// <summary>The filters' context of a unary call.</summary>
internal sealed class UnaryContext<TRequest, TResponse>(
    FilteredInvoker invoker, RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    : MessageContext<TRequest, TResponse>(invoker, method, method.Request, request, cancellationToken)
{
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask SendAsync()
    {
        var sending = UnaryCall<TRequest, TResponse>.InvokeAsync(
            Invoker.Inner, (RpcUnaryMethod<TRequest, TResponse>)Method, TypedRequest, TakeArguments(), BeginSending(), CancellationToken);
        SetResponse(await sending.ConfigureAwait(false));
    }
}
