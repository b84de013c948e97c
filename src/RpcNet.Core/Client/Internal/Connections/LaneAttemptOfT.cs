using System.Threading.Tasks.Sources;
using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>A pooled unary call on a lane. It must be awaited exactly once.</summary>
internal sealed class LaneAttempt<TRequest, TResponse> : LaneAttempt, IValueTaskSource<TResponse>
{
    private static readonly CallPool<LaneAttempt<TRequest, TResponse>> Pool = new();

    private RpcUnaryMethod<TRequest, TResponse> _method = null!;
    private ManualResetValueTaskSourceCore<TResponse> _completion;

    public override RpcMethod Method => _method;

    public ValueTask<TResponse> Task => new(this, _completion.Version);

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
        Exception? error;
        try
        {
            // A throw costs about as much as the rest of the call, so a fault is only passed on.
            error = Error ?? ReadExtension();
            if (error is null)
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
            _completion.SetResult(response);
        }
        else
        {
            _completion.SetException(error.IsOutOfMemory() ? Faults.OutOfMemory(atServer: false, error) : error);
        }
    }

    TResponse IValueTaskSource<TResponse>.GetResult(short token)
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

    ValueTaskSourceStatus IValueTaskSource<TResponse>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<TResponse>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    /// <summary>Delivers the server's metadata. Returns the fault, if the frame is one.</summary>
    private RpcFaultException? ReadExtension()
    {
        if (Header.Type == FrameType.Response && Extension.IsEmpty)
        {
            return null;
        }

        var extension = ResponseReader.ReadExtension(Extension);
        Setup.Deliver(extension);
        var fault = Header.Type == FrameType.Response ? null : Responses.ReadFault(_method, Header, extension);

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
