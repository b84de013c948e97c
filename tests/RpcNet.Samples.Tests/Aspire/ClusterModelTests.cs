extern alias AppHost;

using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Samples.Tests.Aspire;

/// <summary>What an app host gives to its processes. Nothing is started.</summary>
public sealed class ClusterModelTests
{
    [Fact]
    public async Task Members_HaveAddressesOfTheirOwnAndTheSameSeeds()
    {
        var (_, cluster) = Create();
        var members = await ReadAsync(cluster.AddMember<AppHost::Projects.ClusterTutorial>("first"), cluster.AddMember<AppHost::Projects.ClusterTutorial>("second"));
        Assert.Equal(2, members.Select(static v => v["RpcNet__Listen__Address"]).Distinct().Count());
        Assert.All(members, v => Assert.Equal(
            members.Select(static m => m["RpcNet__Listen__Address"]), [v["RpcNet__Cluster__Seeds__0"], v["RpcNet__Cluster__Seeds__1"]]));
        Assert.Equal(["first", "second"], members.Select(static v => v["RpcNet__Cluster__Tags__label"]));
    }

    [Fact]
    public void Member_WithoutAName_IsCalledLikeItsProject() =>
        Assert.Equal("clustertutorial", Create().Cluster.AddMember<AppHost::Projects.ClusterTutorial>().Resource.Name);

    [Fact]
    public async Task Caller_FindsAllMembersAndThoseOfOneProject()
    {
        var (builder, cluster) = Create();
        cluster.AddMember<AppHost::Projects.ClusterTutorial>("member").WithReplicas(2);
        cluster.AddMember<AppHost::Projects.ClusterTutorial>("other");
        var caller = Assert.Single(await ReadAsync(builder.AddProject<AppHost::Projects.ClusterTutorial>("caller").WithReference(cluster)));
        string[] ofMember = [caller["services__member__rpc__0"], caller["services__member__rpc__1"]];
        Assert.Equal([.. ofMember, caller["services__other__rpc__0"]], [.. Enumerable.Range(0, 3).Select(i => caller[$"services__workers__rpc__{i}"])]);
        Assert.Equal(3, ofMember.Append(caller["services__other__rpc__0"]).Distinct().Count());
    }

    [Fact]
    public async Task Setting_OfTheAppHost_CountsMore()
    {
        var (_, cluster) = Create();
        var member = cluster.AddMember<AppHost::Projects.ClusterTutorial>("member").WithEnvironment("RpcNet__Cluster__Tags__label", "mine");
        Assert.Equal("mine", Assert.Single(await ReadAsync(member))["RpcNet__Cluster__Tags__label"]);
    }

    [Fact]
    public async Task Publish_WithAMember_SaysWhatToDo()
    {
        var (builder, cluster) = Create("--publisher", "manifest", "--output-path", Path.Combine(AppContext.BaseDirectory, "manifest.json"));
        var member = cluster.AddMember<AppHost::Projects.ClusterTutorial>("member");
        var e = await Assert.ThrowsAsync<DistributedApplicationException>(() => PublishAsync(builder));
        Assert.StartsWith("Aspire can't publish members of RpcNet clusters: member. Call ExcludeFromManifest() on them", e.Message);

        member.ExcludeFromManifest();
        await PublishAsync(builder);
    }

    private static Task PublishAsync(IDistributedApplicationBuilder builder) =>
        builder.Eventing.PublishAsync(new BeforeStartEvent(new ServiceCollection().BuildServiceProvider(), new DistributedApplicationModel(builder.Resources)), TestContext.Current.CancellationToken);

    private static (IDistributedApplicationBuilder Builder, IResourceBuilder<RpcNetClusterResource> Cluster) Create(params string[] arguments)
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = arguments, DisableDashboard = true });
        return (builder, builder.AddRpcNetCluster("workers"));
    }

    private static async Task<List<Dictionary<string, string>>> ReadAsync(params IResourceBuilder<ProjectResource>[] projects)
    {
        // Only a built application has the services that the variables come from.
        var builder = projects[0].ApplicationBuilder;
        await using var app = builder.Build();
        var all = new List<Dictionary<string, string>>();
        foreach (var project in projects)
        {
            var configuration = await ExecutionConfigurationBuilder.Create(project.Resource).WithEnvironmentVariablesConfig()
                .BuildAsync(builder.ExecutionContext, cancellationToken: TestContext.Current.CancellationToken);
            Assert.Null(configuration.Exception);
            all.Add(configuration.EnvironmentVariables.ToDictionary());
        }

        return all;
    }
}
