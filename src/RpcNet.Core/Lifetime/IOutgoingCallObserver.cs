namespace RpcNet.Lifetime;

/// <summary>Measures the calls that a host makes, as their callers see them: one outcome for all attempts.</summary>
internal interface IOutgoingCallObserver
{
    /// <summary>A call has ended. Called concurrently, for every call; must be quick and must not throw.</summary>
    /// <param name="target">The name of the channel's target.</param>
    /// <param name="method">The method.</param>
    /// <param name="duration">The time of all attempts and waits; null if the call was refused.</param>
    /// <param name="status">The outcome.</param>
    /// <param name="error">What the caller gets; null if the call succeeded.</param>
    void OnCallEnded(string target, RpcMethod method, TimeSpan? duration, RpcStatusCode status, Exception? error);
}
