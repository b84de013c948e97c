using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Tests;

public sealed class ReusedAddressTests
{
    [Fact(Timeout = 60_000)]
    public async Task Following_WhenItsMemberStops_DoesNotMoveToAnotherCluster()
    {
        await using var stranger = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddCluster(), null, ("Cluster:NodeId", "b"), ("Cluster:ClusterName", "other"));
        var crashed = new MemberInfo { Id = "b", Name = "b", Address = stranger.Address, State = MemberState.Alive, NamesItself = true };
        var last = new ClusterUpdate { Observer = "a", Cluster = "shop", Members = [crashed] };
        await using var member = await ServerHost.StartAsync(s => s.AddRpcNet().AddService<IAdminService>(new StoppingAdmin(last)));

        var result = await Tool.RunAsync("events", "--follow", "--cluster", member.Address).WaitAsync(TestContext.Current.CancellationToken);

        Assert.Contains("(it's stopping), and neither does another member", result.Errors);
    }

    private sealed class StoppingAdmin(ClusterUpdate last) : IAdminService
    {
        public IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, CancellationToken cancellationToken) =>
            AsyncEnumerable.Repeat(last, 1);

        public ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken) => default;
    }
}
