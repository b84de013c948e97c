using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace RpcNet;

public sealed partial class RpcUnaryMethod<TRequest, TResponse>
{
    /// <summary>Creates the descriptor. <paramref name="replayable"/> has no effect.</summary>
    [Obsolete("Leave out 'replayable'."), EditorBrowsable(EditorBrowsableState.Never), OverloadResolutionPriority(-1)]
    public RpcUnaryMethod(
        string serviceName,
        string name,
        RpcMarshaller<TRequest> request,
        RpcMarshaller<TResponse> response,
        bool idempotent = false,
        TimeSpan? timeout = null,
        bool replayable = false)
        : this(serviceName, name, request, response, idempotent, timeout)
    {
    }
}
