using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>Adds a call's request and response to what its filters see.</summary>
internal abstract class MessageContext<TRequest, TResponse>(
    FilteredInvoker invoker, RpcMethod method, RpcMarshaller<TRequest> marshaller, TRequest request, CancellationToken cancellationToken)
    : ClientCallContext(invoker, cancellationToken)
{
    private readonly FilteredArguments<TRequest> _arguments = new(invoker.Inner, method, marshaller, request);
    private TResponse? _response;
    private bool _hasResponse;

    public override RpcMethod Method => _arguments.Method;

    public override object? Request
    {
        get
        {
            _arguments.HandOver(Options);
            return TypedRequest;
        }

        set
        {
            _arguments.HandOver(Options);
            TypedRequest = (TRequest)value!;
        }
    }

    public override object? Response
    {
        get => _response;
        set => SetResponse((TResponse)value!);
    }

    protected TRequest TypedRequest { get; private set; } = request;

    /// <summary>Runs the filters of a call that has one response.</summary>
    public async ValueTask<TResponse> RunAsync(RpcCallOptions? options)
    {
        TResponse response;
        try
        {
            await RunFiltersAsync(options).ConfigureAwait(false);
            response = GetResponse();
        }
        catch (Exception e)
        {
            End(e);
            throw;
        }

        End(error: null);
        return response;
    }

    protected ValueTask RunFiltersAsync(RpcCallOptions? options)
    {
        CancellationToken.ThrowIfCancellationRequested();
        Begin(options);
        var running = Invoker.Filters.Pipeline(this);
        if (!running.IsCompleted)
        {
            _arguments.KeepForLater(Options);
            StartToken();
        }

        return running;
    }

    /// <inheritdoc cref="FilteredArguments{T}.Take"/>
    protected MessageSnapshot<TRequest>? TakeArguments() => _arguments.Take(TypedRequest, Options);

    protected void SetResponse(TResponse response)
    {
        for (var context = this; context is not null; context = (MessageContext<TRequest, TResponse>?)context.Outer)
        {
            context._response = response;
            context._hasResponse = true;
        }
    }

    /// <exception cref="RpcFaultException">Internal; a filter has neither called next nor set the response.</exception>
    protected TResponse GetResponse() => _hasResponse || typeof(TResponse) == typeof(RpcEmpty) ? _response! : throw CreateNoResponseFault();

    protected RpcFaultException CreateNoResponseFault()
    {
        var error = Faults.MissingResponse(Method);
        return new RpcFaultException(RpcStatusCode.Internal, error.Message, innerException: error);
    }
}
