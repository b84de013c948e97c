namespace RpcNet.Client.Internal;

/// <summary>Determines a call's timeout.</summary>
internal static class CallTimeouts
{
    /// <summary>
    /// The caller's timeout, or else the method's, or else the channel's. If a call is being handled, at most its remaining time. Null
    /// means no deadline.
    /// </summary>
    public static TimeSpan? Of(RpcMethod method, RpcCallOptions? options, TimeSpan? channelDefault, RpcCallContext? handled)
    {
        var timeout = options?.Timeout ?? method.Timeout ?? channelDefault;
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            timeout = null;
        }

        return handled?.RemainingTime is { } remaining && (timeout is null || remaining < timeout) ? remaining : timeout;
    }
}
