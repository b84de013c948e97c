using RpcNet.AI.Tests.Support;
using RpcNet.AI.Worker;

namespace RpcNet.AI.Tests.Processes;

/// <summary>Callers and workers of 0.6 work with today's, also when a worker is lost.</summary>
[Tier(Tier.Nightly)]
public sealed class ReleaseTests
{
    [Fact]
    public async Task Answers_OfWorkersOfTheRelease_SurviveOne()
    {
        await using var cluster = await ProcessCluster.StartAsync(2, $"{WorkerProcess.ProgramSetting}={await BuildAsync()}");
        var answers = Enumerable.Range(100, 12).Select(i => Answer.Read(cluster.Client, $"{i}", TimeProvider.System)).ToList();
        await Eventually.True(() => answers.TrueForAll(static a => a.Count > 3));
        await cluster.ReplaceAsync(0);

        await Task.WhenAll(answers.Select(static a => a.Reading));
        Assert.Equal(Enumerable.Range(100, 12).Select(CountingModel.CountTo), answers.Select(static a => a.Response.Text));
    }

    [Fact]
    public async Task Answers_ForACallerOfTheRelease_SurviveAWorker()
    {
        var program = await BuildAsync();
        await using var cluster = await ProcessCluster.StartAsync(2);
        await using var caller = cluster.Start(Ports.FindAddress(), $"{WorkerProcess.ProgramSetting}={program}", "Ask=12");
        await Eventually.True(() => caller.Output.Split("begun").Length > 12);
        await cluster.ReplaceAsync(0);

        await Eventually.True(() => caller.Output.Contains("answers:") || caller.Output.Contains("Exception"));
        Assert.Contains("answers: 12 whole", caller.Output);
    }

    private static async Task<string> BuildAsync()
    {
        var script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        var folder = await Shell.RunAsync("bash", [script, "0.6", "RpcNet.AI.Worker"]);
        return Path.Combine(folder.Trim(), Repository.Assets, "RpcNet.AI.Worker", "bin", "Release", "net10.0", "RpcNet.AI.Worker.dll");
    }
}
