namespace RpcNet.Calls.Tests.Deployments;

public sealed class KilledNodeTests
{
    [Fact]
    public async Task Cluster_DisposedAfterAKill_LeavesTheExitCodeAlone()
    {
        await using (var d = await Deployment.StartAsync(workers: 1))
        {
            await d.Cluster.KillAsync(d.Workers[0].Name);
        }

        Assert.Equal(0, Environment.ExitCode);
    }
}
