using System.Net;

namespace RpcNet.Server;

/// <summary>Measures the calls of a server.</summary>
internal interface ICallObserver
{
    /// <summary>A call has ended. A refused call has no duration.</summary>
    /// <remarks>Called concurrently, for every call; must be quick and must not throw.</remarks>
    void OnCallEnded(RpcMethod method, IPEndPoint caller, TimeSpan? duration, RpcStatusCode status, bool hasCallerLeft);
}
