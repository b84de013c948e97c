namespace RpcNet.Client.Internal;

/// <summary>
/// Decides about the attempts of one call, for a client that knows more than its method says.
/// </summary>
/// <remarks>
/// Items and input don't tie such a call to its attempt: each attempt serializes the request and enumerates the input again. The attempts
/// of a hedged call use the advisor concurrently.
/// </remarks>
internal interface IRetryAdvisor
{
    /// <summary>Whether the call is tied to its current attempt. Any thread may ask.</summary>
    bool IsCommitted { get; }

    /// <summary>Whether the call has come further since the last time. If so, the earlier attempts no longer count.</summary>
    bool TakeProgress();

    /// <summary>Returns what the call does after an attempt has failed.</summary>
    /// <param name="fault">The attempt's fault.</param>
    /// <param name="call">The call's state.</param>
    /// <param name="remaining">The time until the call's deadline, if it has one.</param>
    RetryDecision Decide(RpcFaultException fault, in RetryState call, TimeSpan? remaining);
}
