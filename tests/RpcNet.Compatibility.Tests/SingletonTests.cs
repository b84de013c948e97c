using RpcNet.Cluster.Tests.Coordination.Stores;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>A job moves from a member of the release to one of the working tree and back, and never runs on both.</summary>
public sealed class SingletonTests(Versions versions, PostgreSqlServer postgres, KubernetesServer kubernetes)
    : IClassFixture<PostgreSqlServer>, IClassFixture<KubernetesServer>
{
    private const string Job = "NightlyJob";
    private const string NotRunning = "0";

    /// <summary>The event of a job that still runs after 30 % of its lease's duration. That includes a renewal.</summary>
    private const int SlowToStop = 3116;

    [Fact]
    public Task Job_WithTheQuorum_MovesBetweenTheVersions() => MoveThereAndBackAsync(Job, []);

    [Fact]
    public Task Job_WithANumberThatOnlyTheNewMemberHas_MovesBetweenTheVersions() => MoveThereAndBackAsync(Job, [], "Cluster:StaticQuorum=2");

    [Fact]
    public async Task Job_InATableThatTheReleaseCreated_MovesBetweenTheVersions()
    {
        var database = await postgres.CreateDatabaseAsync();
        var connection = PostgreSqlServer.ConnectTo(postgres.Address, database);

        await MoveThereAndBackAsync(Job, new() { ["MEMBER_POSTGRESQL"] = connection });

        Assert.Equal(Job, await postgres.QueryAsync<string>(database, "SELECT string_agg(name, ' ') FROM rpcnet_leases"));
    }

    /// <summary>The second name isn't valid in Kubernetes, so the object's name has a hash.</summary>
    [Theory]
    [InlineData(Job)]
    [InlineData("Nightly_job.2")]
    public async Task Job_InALeaseObjectOfTheRelease_MovesBetweenTheVersions(string job)
    {
        await using var server = await LeaseObjectServer.StartAsync();

        await MoveThereAndBackAsync(job, new() { ["MEMBER_KUBERNETES"] = server.Address });
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Job_InALeaseObjectOfARealApiServer_MovesBetweenTheVersions()
    {
        using var client = await kubernetes.ConnectAsync("admin");

        await MoveThereAndBackAsync(Job, new() { ["MEMBER_KUBERNETES"] = $"{client.BaseUri}" });
    }

    private static async Task HandOverAsync(string job, Member holder, Member successor)
    {
        var fence = await holder.WaitAsync("fence", static answer => answer != NotRunning);
        await successor.AskAsync("draining false");
        await successor.AskAsync("call-holder");
        await successor.WaitAsync("singletons", json => json.Contains($"\"fencingNumber\":{fence}"));
        Assert.Contains($"\"name\":\"{job}\",\"holders\":[\"", await holder.AskAsync("singletons"));

        // The job lingers, so the successor asks for the lease again and again while the holder renews it.
        await holder.AskAsync("draining true");
        await holder.WaitAsync($"logged {SlowToStop}", "True");
        Assert.Equal(NotRunning, await successor.AskAsync("fence"));

        await holder.AskAsync("end-job");
        var next = await successor.WaitAsync("fence", static answer => answer != NotRunning);
        Assert.True(long.Parse(next) > long.Parse(fence), $"The fencing number {next} follows {fence}.");
    }

    private async Task MoveThereAndBackAsync(string job, Dictionary<string, string> variables, params string[] added)
    {
        variables["MEMBER_JOB"] = job;
        var folder = versions.Rebuilt.CreateFolder();
        using var old = new Member((await versions.GetReleaseAsync()).Released, folder, [], variables);
        string[] settings = [$"Cluster:Seeds:0={await old.AskAsync("address")}", "Cluster:Tags:draining=true", .. added];
        using var current = new Member(versions.Rebuilt, folder, settings, variables);
        await current.WaitAsync("members", "2");
        await old.WaitAsync("members", "2");

        await HandOverAsync(job, old, current);
        await HandOverAsync(job, current, old);
    }
}
