using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;
using RpcNet.Cluster;
using RpcNet.Testing;

namespace RpcNet.AI.Tests.Chat;

/// <summary>Which worker answers.</summary>
public sealed class RoutingTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);

    /// <summary>That worker has the beginning of the conversation in its cache.</summary>
    [Fact]
    public async Task Conversation_WithFreeWorkers_StaysAtItsWorker()
    {
        await using var models = await ModelCluster.StartAsync(3);
        var workers = new List<string>();

        // New workers get fewer calls for ten seconds.
        await models.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        for (var i = 1; i <= 10; i++)
        {
            List<ChatMessage> messages = [new(ChatRole.System, "Count."), new(ChatRole.User, $"{i}")];
            var first = await AskAsync(models, messages);
            messages.AddMessages(first);
            messages.Add(new(ChatRole.User, "2"));
            Assert.Equal(first.ModelId, (await AskAsync(models, messages)).ModelId);
            workers.Add(first.ModelId!);
        }

        Assert.InRange(workers.Distinct().Count(), 2, 3);
    }

    [Fact]
    public async Task Conversations_ThatBeginAlike_AreSpreadByTheApplicationsStrategy()
    {
        await using var models = await ModelCluster.StartAsync(
            2,
            static services => services.AddRpcChatClient("cluster:model=count")
                .Configure(static o => o.Balancing = new() { Strategy = Balancing.LoadBalancingStrategy.RoundRobin }),
            static (builder, create) => builder.AddChatClient("count", create));
        await models.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var first = await AskAsync(models, [new(ChatRole.User, "1")]);
        Assert.NotEqual(first.ModelId, (await AskAsync(models, [new(ChatRole.User, "1")])).ModelId);
    }

    [Fact]
    public async Task Model_OfAWorkerWithSeveral_IsFoundByItsName()
    {
        await using var models = await ModelCluster.StartAsync(
            1,
            static services => services.AddRpcChatClient("cluster:model=count"),
            static (builder, create) => builder
                .AddChatClient("other", static _ => new ScriptedModel(static (_, _) => []), static o => o.MaxConcurrency = 2)
                .AddChatClient("count", create, static o => o.MaxConcurrency = 3));

        Assert.Equal("1 2 ", (await AskAsync(models, [new(ChatRole.User, "2")])).Text);
        var worker = models.Cluster["caller"].Services.GetRequiredService<IClusterMembership>().Members.Single(static m => !m.IsLocal);
        Assert.Equal(("other,count", "5"), (worker.GetTag("model"), worker.GetTag("capacity")));
    }

    [Fact]
    public async Task Model_OnAnAgent_IsFoundByItsName()
    {
        await using var cluster = new RpcTestCluster();
        var hub = cluster.Add("hub", static b => b.Services.AddRpcNet().AcceptAgents().Services.AddRpcChatClient("agents:model=small"));
        cluster.Add("office", static b => b.Services.AddRpcNet().AddAgent("hub:61000").AddChatClient(
            "small", static _ => new ScriptedModel(static (_, _) => [new(ChatRole.Assistant, "hi")]), static o => o.MaxConcurrency = 2));
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        var answer = cluster.RunAsync(() => hub.Services.GetRequiredService<IChatClient>().GetResponseAsync("hello"));
        await cluster.AdvanceUntilAsync(answer, Soon);

        Assert.Equal("hi", (await answer).Text);
    }

    [Fact]
    public async Task Conversation_WithABusyWorker_GoesToAFreeOne()
    {
        await using var models = await ModelCluster.StartAsync(3, static o => o.MaxConcurrency = 1);
        var answers = await StartAsync(models, 3);
        await models.Cluster.AdvanceUntilAsync(() => answers.All(static a => a.Count > 0), Soon);
        Assert.All(models.Models.Values, static m => Assert.Equal(1, m.Running));

        // The next one waits for its turn.
        var next = Assert.Single(await StartAsync(models, 1));
        await models.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(0, next.Count);
        await models.Cluster.AdvanceUntilAsync(next.Reading, Soon);
        Assert.All(answers, static a => Assert.True(a.Reading.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Call_WithoutAFreeWorker_IsRefusedIfNoneMayWait()
    {
        await using var models = await ModelCluster.StartAsync(2, static o => (o.MaxConcurrency, o.MaxWaiting) = (1, 0));
        var answers = await StartAsync(models, 3);
        await models.Cluster.AdvanceUntilAsync(Task.WhenAll(answers.Select(static a => a.Reading)).ContinueWith(static _ => { }), Soon);
        var refused = Assert.Single(answers, static a => a.Reading.IsFaulted);
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => refused.Reading);
        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Contains("The model 'count' is busy", fault.Message);
    }

    private static async Task<ChatResponse> AskAsync(ModelCluster models, List<ChatMessage> messages)
    {
        var response = models.Cluster.RunAsync(() => models.Client.GetResponseAsync(messages));
        await models.Cluster.AdvanceUntilAsync(response, Soon);
        return await response;
    }

    /// <summary>Starts answers of the same conversation.</summary>
    private static Task<List<Answer>> StartAsync(ModelCluster models, int count)
    {
        var time = models.Cluster["caller"].Services.GetRequiredService<TimeProvider>();
        return models.Cluster.RunAsync(() => Task.FromResult(Enumerable.Range(0, count).Select(_ => Answer.Read(models.Client, "100", time)).ToList()));
    }
}
