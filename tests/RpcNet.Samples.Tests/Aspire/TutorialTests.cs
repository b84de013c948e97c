using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace RpcNet.Samples.Tests.Aspire;

/// <summary>samples/ClusterTutorial.AppHost, as "dotnet run" starts it.</summary>
[Tier(Tier.CI)]
public sealed class TutorialTests
{
    private const string Completed = "completed by worker: ";

    [Fact]
    public async Task Worker_DrainedAndKilled_IsReplaced()
    {
        await using var app = await RunningApp.StartTutorialAsync();
        await app.WaitUntilHealthyAsync("tutorial");
        await using var client = app.ReadLogAsync("client").GetAsyncEnumerator(TestContext.Current.CancellationToken);
        var used = await NextWorkerAsync(client);
        var other = used == "worker-a" ? "worker-b" : "worker-a";

        Assert.Contains("gets no new calls", await app.RunAsync(other, "drain"));
        await app.RunAsync(used, "kill");
        await NextAsync(client, "❌ Task");

        await app.RunAsync(other, "resume");
        Assert.Equal(other, await NextWorkerAsync(client));

        // Not the cluster's health: Aspire asks for it only every 30 s.
        await using var director = app.ReadLogAsync("director").GetAsyncEnumerator(TestContext.Current.CancellationToken);
        await NextAsync(director, $"Node {used} failed");
        await app.RunAsync(used, "start");
        await NextAsync(director, $"Node {used} joined");
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Run_BesideAnotherWithMoreReplicas_HasItsOwnCluster()
    {
        await using var first = await RunningApp.StartTutorialAsync(LeaveClientStopped);
        await using var second = await RunningApp.StartTutorialAsync(static b =>
        {
            LeaveClientStopped(b);
            b.CreateResourceBuilder<ProjectResource>("worker-b").WithReplicas(3);
        });
        Assert.Equal("3 members", await ReadHealthAsync(first));
        Assert.Equal("5 members", await ReadHealthAsync(second));

        // Each replica has commands of its own, and the cluster calls it by the name that the dashboard shows.
        var replica = (await second.WaitUntilHealthyAsync("worker-b")).ResourceId;
        Assert.StartsWith($"{replica} gets no new calls", await second.RunAsync(replica, "drain"));
    }

    /// <summary>The client isn't a member, and starting a project takes seconds.</summary>
    private static void LeaveClientStopped(IDistributedApplicationBuilder builder) => builder.CreateResourceBuilder<ProjectResource>("client").WithExplicitStart();

    private static async Task<string?> ReadHealthAsync(RunningApp app) =>
        Assert.Single((await app.WaitUntilHealthyAsync("tutorial")).Snapshot.HealthReports).Description;

    private static async Task<string> NextWorkerAsync(IAsyncEnumerator<string> log) => (await NextAsync(log, Completed)).Split(Completed)[1].Trim();

    private static async Task<string> NextAsync(IAsyncEnumerator<string> log, string text)
    {
        while (await log.MoveNextAsync())
        {
            TestContext.Current.TestOutputHelper?.WriteLine(log.Current);
            if (log.Current.Contains(text, StringComparison.Ordinal))
            {
                return log.Current;
            }
        }

        throw new InvalidOperationException($"The log ended before \"{text}\"");
    }
}
