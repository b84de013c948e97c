using System.Runtime.ExceptionServices;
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
        TResponse response;
        try
        {
            response = ReadOutcome();
        }
        catch (Exception e)
        {
            _completion.SetException(e.IsOutOfMemory() ? Faults.OutOfMemory(atServer: false, e) : e);
            return;
        }

        _completion.SetResult(response);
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

    private TResponse ReadOutcome()
    {
        if (Error is not null)
        {
            ExceptionDispatchInfo.Throw(Error);
        }

        if (Header.Type != FrameType.Response || !Extension.IsEmpty)
        {
            ReadExtension();
        }

        return Responses.ReadMessage(_method.Response, Header.Flags, Payload, _method);
    }

    /// <summary>Delivers the server's metadata, and throws if the frame is a fault.</summary>
    private void ReadExtension()
    {
        var extension = ResponseReader.ReadExtension(Extension);
        Setup.Deliver(extension);
        if (Header.Type != FrameType.Response)
        {
            throw Responses.ReadFault(_method, Header, extension);
        }
    }

    private void Return()
    {
        Reset();
        _method = null!;
        _completion.Reset();
        Pool.Return(this);
    }
}
