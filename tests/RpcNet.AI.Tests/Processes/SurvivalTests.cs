using System.Collections.Concurrent;
using RpcNet.AI.Tests.Support;
using RpcNet.AI.Worker;

namespace RpcNet.AI.Tests.Processes;

/// <summary>Answers from real processes that are killed.</summary>
[Tier(Tier.CI)]
public sealed class SurvivalTests
{
    public static TheoryData<string> Determinism => TestRun.IsNightly ? ["true", "false"] : ["false"];

    /// <summary>In the nightly run, 200 answers at a time for two minutes, and a worker is killed every ten seconds.</summary>
    [Theory]
    [MemberData(nameof(Determinism))]
    public async Task Answers_WhileWorkersAreKilled_AreComplete(string isDeterministic)
    {
        var (workers, readers, kills, interval) = TestRun.IsNightly ? (4, 200, 12, TimeSpan.FromSeconds(10)) : (3, 20, 1, TimeSpan.FromSeconds(2));
        await using var cluster = await ProcessCluster.StartAsync(workers, $"Deterministic={isDeterministic}");
        using var stopping = new CancellationTokenSource();
        var answers = new ConcurrentBag<(int Count, Answer Answer)>();
        var reading = Enumerable.Range(0, readers).Select(reader => Task.Run(async () =>
        {
            // Between 2 and 7 seconds each.
            for (var i = reader; !stopping.IsCancellationRequested; i += 37)
            {
                var count = 40 + (i % 100);
                var answer = Answer.Read(cluster.Client, $"{count}", TimeProvider.System);
                answers.Add((count, answer));
                await answer.Reading;
            }
        })).ToList();

        for (var i = 0; i < kills; i++)
        {
            await Task.Delay(interval);
            await cluster.ReplaceAsync(i % workers);
        }

        await Task.Delay(interval);
        await stopping.CancelAsync();
        await Task.WhenAll(reading);

        Assert.All(answers, static a => Assert.Equal(CountingModel.CountTo(a.Count), a.Answer.Response.Text));
        var pauses = answers.Select(static a => a.Answer.LongestPause).Order().ToList();
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{answers.Count} answers with {answers.Sum(static a => (long)a.Count)} words, {kills} workers killed. The longest pause was {pauses[^1].TotalSeconds:0.00} s; "
            + $"{pauses.Count(static p => p > TimeSpan.FromSeconds(1))} answers had one of more than a second.");
        Assert.InRange(pauses[^1], TimeSpan.Zero, TimeSpan.FromSeconds(30));
    }
}
