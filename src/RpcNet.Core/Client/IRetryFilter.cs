namespace RpcNet.Client;

/// <summary>
/// A filter that asks its channel for retries, instead of making them. With it, calls also wait for a busy server that has refused them, even
/// if they aren't idempotent.
/// </summary>
internal interface IRetryFilter
{
    /// <summary>Returns the retries that the channel makes in place of its own.</summary>
    RpcRetryOptions Replace(RpcRetryOptions retries);
}
