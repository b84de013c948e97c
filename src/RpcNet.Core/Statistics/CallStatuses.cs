namespace RpcNet.Statistics;

/// <summary>What a status means to an operator.</summary>
internal static class CallStatuses
{
    /// <summary>Whether a status is always an error. A call that its caller has cancelled hasn't failed.</summary>
    public static bool IsError(this RpcStatusCode status) => status is not (RpcStatusCode.Ok or RpcStatusCode.Cancelled);

    /// <summary>Whether a status means that the system failed. The others, such as NotFound, are an application's answers.</summary>
    public static bool NeedsAction(this RpcStatusCode status) => status
        is RpcStatusCode.Unavailable or RpcStatusCode.DeadlineExceeded or RpcStatusCode.ResourceExhausted
        or RpcStatusCode.Unimplemented or RpcStatusCode.Internal or RpcStatusCode.Unknown or RpcStatusCode.DataLoss;
}
