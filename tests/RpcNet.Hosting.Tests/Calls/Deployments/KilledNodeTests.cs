using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

public sealed class KilledNodeTests
{
    /// <summary>A host sets the exit code after a critical message. Other tests share that code, so this one watches the log.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cluster_DisposedAfterAKillOrPause_ReportsNoFailureOfTheProcess(bool isPaused)
    {
        var hasFailed = false;
        await using (var d = await Deployment.StartAsync(workers: 1, worker => worker.Before = builder => Watch(builder.Logging)))
        {
            await (isPaused ? d.Cluster.PauseAsync(d.Workers[0].Name) : d.Cluster.KillAsync(d.Workers[0].Name));
        }

        Assert.False(hasFailed);

        void Watch(ILoggingBuilder logging) => logging.AddDebug().AddFilter(level => hasFailed |= level == LogLevel.Critical);
    }
}
