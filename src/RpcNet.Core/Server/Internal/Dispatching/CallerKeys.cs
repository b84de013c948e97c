namespace RpcNet.Server.Internal;

/// <summary>Tells apart the callers that share a full server.</summary>
internal sealed class CallerKeys
{
    /// <summary>Returns equal keys for the calls of one caller. The caller must have been authorized.</summary>
    public object Of(ServerCallContext context) => context.Call.RemoteEndPoint;
}
