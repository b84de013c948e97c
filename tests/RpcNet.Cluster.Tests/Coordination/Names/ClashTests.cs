using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster.Tests.Coordination.Singletons;
using RpcNet.Cluster.Tests.Coordination.Support;

namespace RpcNet.Cluster.Tests.Coordination.Names;

/// <summary>Jobs, topics and clusters that get the same name by default.</summary>
public sealed class ClashTests : IAsyncDisposable
{
    private const int TopicClash = 3102;
    private const int Started = 3110;
    private const int LeaseClash = 3120;

    private readonly Members _members = new();
    private readonly MemoryLeaseStore _store = new();

    [Theory]
    [InlineData(Store.Quorum)]
    [InlineData(Store.Outside)]
    public async Task Jobs_WithTheSameDefaultName_AreBothNamed_UntilOneHasGone(Store store)
    {
        await AddAsync<Billing.Worker>(store);
        await _members.AdvanceAsync(11);
        await AddAsync<Mail.Worker>(store);
        await _members.AdvanceAsync(5);
        var health = await _members.HealthAsync("b");
        await _members.Cluster.StopAsync("a");
        await _members.AdvanceAsync(2);

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains($"{typeof(Mail.Worker)} doesn't run, because {typeof(Billing.Worker)} on a", health.Description);
        Assert.Single(Logged(LeaseClash));
        Assert.Equal("Worker: runs here", (await _members.HealthAsync("b")).Description);
    }

    [Fact]
    public async Task Class_RenamedUnderItsFormerName_IsNoClash()
    {
        await AddAsync<Billing.Worker>(Store.Outside);
        await _members.AddAsync((builder, rpc) => UseStore(builder, rpc.AddClusterSingleton<Mail.Worker>(static o => o.Name = "Worker").Services));

        await _members.AdvanceAsync(30);

        Assert.Single(Logged(Started));
        Assert.Empty(Logged(LeaseClash));
    }

    [Theory]
    [InlineData("staging", "b", "is a member of the cluster 'rpcnet'")]
    [InlineData("rpcnet", "b", "isn't a member of this cluster")]
    [InlineData("rpcnet", "a", "isn't a member of this cluster")]
    public async Task Clusters_ThatShareAStore_AreReported(string name, string id, string reason)
    {
        await AddClusterAsync("rpcnet", "a");
        await AddClusterAsync(name, id);

        await _members.AdvanceAsync(15);

        Assert.Contains($"its holder a {reason}; give each cluster its own RpcNet:Cluster:LeasePrefix", Assert.Single(Logged(LeaseClash)));
        Assert.Equal(HealthStatus.Degraded, (await _members.HealthAsync("b")).Status);
        Assert.Equal(["Worker"], _store.Records.Keys);
    }

    [Theory]
    [InlineData(false, new[] { "Worker", "staging/Worker" })]
    [InlineData(true, new[] { "Worker" })]
    public async Task Clusters_SeparatedOrSharingOnPurpose_AreNoClash(bool isShared, string[] leases)
    {
        await AddClusterAsync("rpcnet", "a");
        await AddClusterAsync("staging", "b", prefix: "staging", isShared);

        await _members.AdvanceAsync(15);

        Assert.Equal(leases, _store.Records.Keys);
        Assert.Equal(leases.Length, Logged(Started).Count);
        Assert.Empty(Logged(LeaseClash));
    }

    [Fact]
    public async Task Holder_ThatCrashedOrIsCutOff_IsNoStranger()
    {
        await using var jobs = await new JobCluster(Store.Outside) { LeaseSeconds = 30 }.StartAsync(holder: "b");

        await jobs.Members.CutOffAsync("b");
        await jobs.Members.AdvanceAsync(20);
        await jobs.KillAsync("b");
        await jobs.Members.Cluster.StartAsync("b");
        await jobs.Members.AdvanceAsync(25);

        Assert.DoesNotContain(jobs.Members.Log, static l => l.Id == LeaseClash);
    }

    [Fact]
    public async Task Prefix_WithOtherCharacters_StopsTheStart()
    {
        var e = await Assert.ThrowsAnyAsync<Exception>(() => AddClusterAsync("rpcnet", "a", prefix: "a/b"));

        Assert.Contains("RpcNet:Cluster:LeasePrefix", e.Message);
    }

    [Fact]
    public async Task Topics_WithTheSameDefaultName_DeliverOnlyTheirOwnType_AndAreReported()
    {
        await _members.AddAsync(2, static (_, rpc) => Listener<Billing.Changed>.AddTo(rpc.AddClusterTopic<Billing.Changed>()));
        await _members.AddAsync(static (_, rpc) => Listener<Mail.Changed>.AddTo(rpc.AddClusterTopic<Mail.Changed>()));

        await _members.RunAsync(() => _members.Get<Listener<Mail.Changed>>("c").Topic.PublishAsync(new(7)));
        await _members.RunAsync(() => _members.Get<Listener<Billing.Changed>>("b").Topic.PublishAsync(new(8)));
        await _members.AdvanceAsync(5);

        var billing = _members.Get<Listener<Billing.Changed>>("a");
        Assert.Equal([new(8)], billing.Messages);
        Assert.Equal(1, billing.Gaps);
        Assert.Equal([new(7)], _members.Get<Listener<Mail.Changed>>("c").Messages);
        Assert.Contains(Logged(TopicClash), static t => t.Contains("Messages of c") && t.Contains($"{typeof(Billing.Changed)} and {typeof(Mail.Changed)}"));
    }

    [Theory]
    [InlineData(null, "Changed")]
    [InlineData("Changed", null)]
    [InlineData("changes", "changes")]
    public async Task Topics_WithAChosenName_DeliverAcrossTypes(string? subscribed, string? published)
    {
        await _members.AddAsync((_, rpc) => Listener<Billing.Changed>.AddTo(rpc.AddClusterTopic<Billing.Changed>(subscribed)));
        await _members.AddAsync((_, rpc) => Listener<Mail.Changed>.AddTo(rpc.AddClusterTopic<Mail.Changed>(published)));

        await _members.RunAsync(() => _members.Get<Listener<Mail.Changed>>("b").Topic.PublishAsync(new(7)));
        await _members.AdvanceAsync(5);

        Assert.Equal([new(7)], _members.Get<Listener<Billing.Changed>>("a").Messages);
        Assert.Empty(Logged(TopicClash));
    }

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    private List<string> Logged(int id) => [.. _members.Log.Where(l => l.Id == id).Select(static l => l.Text)];

    private void UseStore(HostApplicationBuilder builder, IServiceCollection services) =>
        services.AddSingleton(p => _store.Connect(builder.Environment.ApplicationName, p.GetRequiredService<TimeProvider>()));

    private Task<string> AddAsync<TJob>(Store store)
        where TJob : Idle => _members.AddAsync((builder, rpc) =>
        {
            rpc.AddClusterSingleton<TJob>();
            if (store == Store.Outside)
            {
                UseStore(builder, rpc.Services);
            }
        });

    private async Task AddClusterAsync(string name, string id, string? prefix = null, bool isShared = false)
    {
        await _members.AddAsync((builder, rpc) =>
        {
            builder.Configuration["RpcNet:Cluster:LeasePrefix"] = prefix;
            UseStore(builder, rpc.AddClusterSingleton<Billing.Worker>(o => o.IsSharedByClusters = isShared).Services);
            rpc.AddCluster(cluster =>
            {
                cluster.ClusterName = name;
                cluster.NodeId = id;
                cluster.Seeds.Clear();
            });
        });
        await _members.AdvanceAsync(1);
    }

    public static class Billing
    {
        public sealed record Changed(int Number);

        internal sealed class Worker : Idle;
    }

    public static class Mail
    {
        public sealed record Changed(int Number);

        internal sealed class Worker : Idle;
    }
}
