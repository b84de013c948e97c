namespace RpcNet.Hosting.Admin;

/// <summary>
/// What the tool <c>rpcnet</c> and dashboards show of a cluster, and how they control it. Every member serves it and answers for the whole
/// cluster, so a caller needs the address of only one.
/// </summary>
/// <remarks>
/// The member that's asked starts to ask the others with the first watcher, and stops after the last. <c>RpcNet:Authorization:Methods</c> can have
/// one rule for those who only watch (<c>rpcnet.Admin/Watch</c>) and another for the rest.
/// </remarks>
[RpcService("rpcnet.Admin")]
internal interface IAdminService
{
    /// <summary>Streams the cluster: all members first, then what has changed. Nothing is sent while nothing changes.</summary>
    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, CancellationToken cancellationToken = default);

    /// <summary>Sends no new calls to a member. It finishes its calls and stays in the cluster.</summary>
    /// <exception cref="RpcFaultException">
    /// All actions fail with NotFound if there's no such member, InvalidArgument if several have the name, Unavailable if the member doesn't answer,
    /// and Unimplemented if its version of RpcNet is too old.
    /// </exception>
    [RpcMethod(Idempotent = true)]
    ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken = default);

    /// <summary>Sends calls to a drained member again.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken = default);

    /// <summary>Removes a member: a failed one is forgotten by all, and the process of a live one finishes its calls, leaves and stops.</summary>
    ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken = default);

    /// <summary>Sets and removes tags of a member, until its process restarts.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken = default);

    /// <summary>Cancels a call that a member handles. Its caller gets Cancelled when the handler has ended.</summary>
    /// <exception cref="RpcFaultException">NotFound also means that the call has ended.</exception>
    ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken = default);
}
