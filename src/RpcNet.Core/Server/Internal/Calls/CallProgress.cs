namespace RpcNet.Server.Internal;

/// <summary>How far a call has come at the server.</summary>
internal enum CallProgress : byte
{
    /// <summary>The caller is being authorized, or the request is being read.</summary>
    Admitting,

    /// <summary>Filters are running, and the handler hasn't started.</summary>
    Filtering,

    /// <summary>The handler has started, but hasn't waited for anything, sent anything or returned a result.</summary>
    Entered,

    /// <summary>The handler may have had any effect.</summary>
    Working,
}

/// <summary>Decides what a server tells the client about a call that failed.</summary>
internal static class CallProgressExtensions
{
    /// <summary>Whether the call didn't run, so that the client can send it again.</summary>
    public static bool IsRefusal(this CallProgress progress, RpcFaultException fault, RpcMethod method)
    {
        // A fault from a nested call says that that call didn't run. It says nothing about this one.
        var isOwn = fault.Origin == FaultOrigin.Application;
        var isDeclared = isOwn && !fault.MayHaveExecuted;

        // The application hasn't written a batcher's refusal, so nobody has promised that the handler did nothing before it.
        if (progress is CallProgress.Entered && !method.Idempotent && fault.IsFromBatcher)
        {
            return false;
        }

        return progress switch
        {
            CallProgress.Admitting => true,
            CallProgress.Filtering => isDeclared || (isOwn && fault.Status is RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated),
            CallProgress.Entered => isDeclared && fault.Status is RpcStatusCode.ResourceExhausted or RpcStatusCode.Unavailable,
            _ => isDeclared && fault.Status == RpcStatusCode.ResourceExhausted && method.Idempotent,
        };
    }
}
