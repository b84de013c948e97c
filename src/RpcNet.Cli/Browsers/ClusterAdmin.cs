using System.Runtime.CompilerServices;
using RpcNet.Cli.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Browsers;

/// <summary>The admin service of whichever member answers. The tool's certificate names the user, so requests don't.</summary>
internal sealed class ClusterAdmin(ClusterClient client) : IAdminService
{
    public async IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var view in client.FollowAsync(request, cancellationToken).ConfigureAwait(false))
        {
            yield return view.Last;
        }
    }

    public ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken) =>
        new(client.CallAsync(service => service.DrainAsync(request with { OnBehalfOf = null }, cancellationToken)));

    public ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken) =>
        new(client.CallAsync(service => service.ResumeAsync(request with { OnBehalfOf = null }, cancellationToken)));

    public ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken) =>
        new(client.CallAsync(service => service.EvictAsync(request with { OnBehalfOf = null }, cancellationToken)));

    public ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken) =>
        new(client.CallAsync(service => service.SetTagsAsync(request, cancellationToken)));

    public ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken) =>
        new(client.CallAsync(service => service.CancelAsync(request with { OnBehalfOf = null }, cancellationToken)));
}
