namespace RpcNet.Client.Internal;

/// <summary>The filters' context of a call that sends a stream and gets one response.</summary>
internal sealed class UploadContext<TRequest, TInput, TOutput>(
    FilteredInvoker invoker,
    RpcStreamingMethod<TRequest, TInput, TOutput> method,
    TRequest request,
    IAsyncEnumerable<TInput> input,
    CancellationToken cancellationToken)
    : MessageContext<TRequest, TOutput>(invoker, method, method.Request, request, cancellationToken)
{
    private readonly SingleUseInput<TInput> _input = new(input);

    public override async ValueTask SendAsync()
    {
        _input.Lend(Method);
        var call = new StreamingCall<TRequest, TInput, TOutput>(
            Invoker.Inner, (RpcStreamingMethod<TRequest, TInput, TOutput>)Method, TypedRequest, _input, Options, CancellationToken)
        {
            Filtered = (BeginSending(), TakeArguments()),
        };
        try
        {
            SetResponse(await call.SendAsync().ConfigureAwait(false));
        }
        finally
        {
            _input.TakeBack();
        }
    }
}
