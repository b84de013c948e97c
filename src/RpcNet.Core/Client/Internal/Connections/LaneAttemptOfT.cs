using System.Threading.Tasks.Sources;
using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>A pooled unary call on a lane. It must be awaited exactly once.</summary>
internal sealed class LaneAttempt<TRequest, TResponse> : LaneAttempt, IValueTaskSource<AttemptResult<TResponse>>
{
    private static readonly CallPool<LaneAttempt<TRequest, TResponse>> Pool = new();

    private RpcUnaryMethod<TRequest, TResponse> _method = null!;
    private ManualResetValueTaskSourceCore<AttemptResult<TResponse>> _completion;

    public override RpcMethod Method => _method;

    public ValueTask<AttemptResult<TResponse>> Task => new(this, _completion.Version);

    public static LaneAttempt<TRequest, TResponse> Rent(RpcUnaryMethod<TRequest, TResponse> method)
    {
        var call = Pool.Rent();
        call._method = method;
        return call;
    }

    /// <summary>Runs on a thread that may run user code, so the awaiting code may continue inline.</summary>
    public override void Execute()
    {
        TResponse response = default!;
        SlotTicket? ticket = null;
        Exception? error;
        try
        {
            // A throw costs about as much as the rest of the call, so a fault is only passed on.
            error = Error ?? ReadExtension(out ticket);
            if (error is null && ticket is null)
            {
                response = Responses.ReadMessage(_method.Response, Header.Flags, Payload, _method);
            }
        }
        catch (Exception e)
        {
            error = e;
        }

        if (error is null)
        {
            _completion.SetResult(new(response, ticket));
        }
        else
        {
            _completion.SetException(error.IsOutOfMemory() ? Faults.OutOfMemory(atServer: false, error) : error);
        }
    }

    AttemptResult<TResponse> IValueTaskSource<AttemptResult<TResponse>>.GetResult(short token)
    {
        try
        {
            return _completion.GetResult(token);
        }
        finally
        {
            Return();
        }
    }

    ValueTaskSourceStatus IValueTaskSource<AttemptResult<TResponse>>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<AttemptResult<TResponse>>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    /// <summary>Delivers the server's metadata. Returns the fault, if the frame is neither a response nor a ticket.</summary>
    private RpcFaultException? ReadExtension(out SlotTicket? ticket)
    {
        ticket = null;
        if (Header.Type == FrameType.Response && Extension.IsEmpty)
        {
            return null;
        }

        var extension = ResponseReader.ReadExtension(Extension);
        Setup.Deliver(extension);
        if (Header.Type == FrameType.Response)
        {
            return null;
        }

        ticket = ResponseReader.ReadTicket(Header, extension, Setup.Slot);
        var fault = ticket is null ? Responses.ReadFault(_method, Header, extension) : null;

        // Otherwise its source would be the runtime, which throws it first.
        fault?.Source = "RpcNet.Core";
        return fault;
    }

    private void Return()
    {
        Reset();
        _method = null!;
        _completion.Reset();
        Pool.Return(this);
    }
}
