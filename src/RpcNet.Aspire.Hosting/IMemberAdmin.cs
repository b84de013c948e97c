using Nerdbank.MessagePack;
using RpcNet.Cluster;

namespace RpcNet.Aspire.Hosting;

/// <summary>The part of the admin service that an app host calls. Its wire format is the same in all versions.</summary>
[RpcService("rpcnet.Admin")]
internal interface IMemberAdmin
{
    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken = default);
}

internal sealed record WatchRequest([property: Key(0)] bool Follow = false);

internal sealed record ClusterUpdate([property: Key(3)] List<MemberInfo> Members);

internal sealed record MemberInfo([property: Key(3)] string? Address = null, [property: Key(4)] MemberState State = default);

internal sealed record ActionRequest([property: Key(0)] string Member, [property: Key(1)] string OnBehalfOf);

internal sealed record ActionResult([property: Key(1)] string Text);
