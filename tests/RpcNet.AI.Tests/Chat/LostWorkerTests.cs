using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;
using RpcNet.AI.Worker;

namespace RpcNet.AI.Tests.Chat;

/// <summary>Answers survive the loss of their worker.</summary>
public sealed class LostWorkerTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Answer_WorkerKilledInTheMiddle_IsTheSame(bool isDeterministic)
    {
        await using var models = await ModelCluster.StartAsync(2, o => o.IsDeterministic = isDeterministic);
        var cluster = models.Cluster;
        var answer = await StartAsync(models, "40");
        await cluster.AdvanceUntilAsync(() => answer.Count == 10, Soon);
        var killed = models.BusyWorker();
        await cluster.KillAsync(killed);
        await cluster.AdvanceUntilAsync(answer.Reading, Soon);

        Assert.Equal(CountingModel.CountTo(40), answer.Response.Text);
        Assert.Single(answer.Response.Messages);
        Assert.Equal(40, answer.Response.Usage!.OutputTokenCount);
        Assert.Equal(ChatFinishReason.Stop, answer.Response.FinishReason);
        Assert.InRange(answer.LongestPause, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));

        // The next worker was asked to begin again, or to continue what the caller had.
        var (messages, _) = models.Models.Values.Single(m => m.Node != killed).Calls[^1];
        Assert.Equal(isDeterministic ? ["40"] : ["40", CountingModel.CountTo(10)], messages.Select(static m => m.Text));
    }

    [Fact]
    public async Task Answer_WorkerStopsInTheMiddle_IsTheSame()
    {
        await using var models = await ModelCluster.StartAsync(2);
        var answer = await StartAsync(models, "2000");
        await models.Cluster.AdvanceUntilAsync(() => answer.Count == 10, Soon);
        await models.Cluster.StopAsync(models.BusyWorker());
        await models.Cluster.AdvanceUntilAsync(answer.Reading, TimeSpan.FromMinutes(5));
        Assert.Equal(CountingModel.CountTo(2000), answer.Response.Text);
    }

    [Fact]
    public async Task Answer_ModelCantContinue_FailsAndSaysSo()
    {
        await using var models = await ModelCluster.StartAsync(2, static o => o.Continue = static (_, _) => null);
        var answer = await StartAsync(models, "40");
        await models.Cluster.AdvanceUntilAsync(() => answer.Count == 10, Soon);
        await models.Cluster.KillAsync(models.BusyWorker());
        await models.Cluster.AdvanceUntilAsync(() => answer.Reading.IsCompleted, Soon);
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => answer.Reading);
        Assert.Equal(RpcStatusCode.Aborted, fault.Status);
        Assert.Contains("the model 'count' can't continue it", fault.Message);
    }

    /// <summary>The next worker can't know whether the model has called all the functions that it wanted to.</summary>
    [Fact]
    public async Task Answer_ThatHadBegunToCallFunctions_FailsAndSaysSo()
    {
        await using var models = await ModelCluster.StartAsync(
            2,
            static services => services.AddRpcChatClient("cluster:model=count"),
            static (builder, create) => builder.AddChatClient("count", services => new CallingModel(create(services))));
        var answer = await StartAsync(models, "40");
        await models.Cluster.AdvanceUntilAsync(() => answer.Count == 10, Soon);
        await models.Cluster.KillAsync(models.BusyWorker());
        await models.Cluster.AdvanceUntilAsync(() => answer.Reading.IsCompleted, Soon);
        Assert.Equal(RpcStatusCode.Aborted, (await Assert.ThrowsAsync<RpcFaultException>(() => answer.Reading)).Status);
    }

    /// <summary>A short version of <c>SurvivalTests</c>: every answer is complete although one worker after the other is killed.</summary>
    [Fact]
    public async Task Answers_OneWorkerAfterTheOtherKilled_AreComplete()
    {
        await using var models = await ModelCluster.StartAsync(3, static o => o.IsDeterministic = true, pace: TimeSpan.FromMilliseconds(200));
        var cluster = models.Cluster;
        var answers = new List<Answer>();
        for (var i = 0; i < 12; i++)
        {
            answers.Add(await StartAsync(models, $"{120 + i}"));
        }

        foreach (var worker in models.Models.Keys.Order().ToList())
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            await cluster.KillAsync(worker);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            await cluster.StartAsync(worker);
        }

        await cluster.AdvanceUntilAsync(Task.WhenAll(answers.Select(static a => a.Reading)), TimeSpan.FromMinutes(5));
        Assert.Equal(Enumerable.Range(120, 12).Select(CountingModel.CountTo), answers.Select(static a => a.Response.Text));
    }

    private static Task<Answer> StartAsync(ModelCluster models, string prompt)
    {
        var services = models.Cluster["caller"].Services;
        return models.Cluster.RunAsync(() => Task.FromResult(Answer.Read(models.Client, prompt, services.GetRequiredService<TimeProvider>())));
    }

    /// <summary>Calls a function first.</summary>
    private sealed class CallingModel(IChatClient model) : DelegatingChatClient(model)
    {
        public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages, ChatOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return new(ChatRole.Assistant, [new FunctionCallContent("1", "Measure")]);
            await foreach (var update in base.GetStreamingResponseAsync(messages, options, cancellationToken))
            {
                yield return update;
            }
        }
    }
}
