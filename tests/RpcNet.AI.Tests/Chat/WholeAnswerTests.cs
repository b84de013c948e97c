using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests.Chat;

/// <summary>The worker is lost after each update of each kind of answer. The caller gets a whole answer or Aborted, and no tool runs twice.</summary>
[Tier(Tier.CI)]
public sealed class WholeAnswerTests
{
    private const int Limit = 7;

    private static readonly AIFunctionDeclaration s_measure = AIFunctionFactory.Create(static (string city) => city, "Measure").AsDeclarationOnly();

    private readonly ConcurrentDictionary<string, int> _toolRuns = [];

    private enum Kind
    {
        Text,
        Limited,
        Json,
        CallersTool,
        WorkersTool,
        Reasoning,
    }

    /// <summary>CI has each client once. The nightly run has all combinations.</summary>
    public static TheoryData<Api, Prefill, bool> Servers => TestRun.IsNightly
        ? [.. from api in Enum.GetValues<Api>() from prefill in Enum.GetValues<Prefill>() from samples in new[] { true, false } select (api, prefill, samples)]
        : [(Api.OpenAI, Prefill.StartsOver, false), (Api.Anthropic, Prefill.Continues, true), (Api.Ollama, Prefill.Ends, true)];

    [Theory]
    [MemberData(nameof(Servers))]
    public async Task Answer_WorkerLostAfterAnyUpdate_IsWholeOrAborted(Api api, Prefill prefill, bool samples)
    {
        await using var server = new ModelServer { Model = { Prefill = prefill, Samples = samples } };
        Interruption[] doomed = [new(Clients.Chat(api, server.Address)), new(WithTool(Clients.Chat(api, server.Address)))];
        await using var fleet = await Fleet.StartAsync();
        await fleet.AddAsync(builder => builder.AddChatClient("plain", _ => doomed[0]).AddChatClient("agent", _ => doomed[1]));

        var cases = new List<Case>();
        foreach (var kind in Enum.GetValues<Kind>())
        {
            using var direct = kind == Kind.WorkersTool ? WithTool(Clients.Chat(api, server.Address)) : Clients.Chat(api, server.Address);
            var options = OptionsOf(kind);
            options.ModelId = null;
            var updates = await direct.GetStreamingResponseAsync($"{kind}", options).ToListAsync();
            cases.AddRange(from after in Enumerable.Range(0, updates.Count + 1) from streams in new[] { true, false } select new Case(kind, after, streams, updates));
        }

        var results = cases.ConvertAll(c => c.RunAsync(fleet.Chat));
        await Eventually.True(() => doomed.Sum(static d => d.Stopped) == cases.Count && cases.TrueForAll(static c => !c.Streams || c.Count == c.After));
        await fleet.AddAsync(builder => builder
            .AddChatClient("plain", _ => Clients.Chat(api, server.Address))
            .AddChatClient("agent", _ => WithTool(Clients.Chat(api, server.Address))));
        fleet.KillFirst();

        foreach (var (c, (response, fault)) in cases.Zip(await Task.WhenAll(results)))
        {
            var had = c.Direct.Take(c.After).ToList();
            var hadCall = had.Any(static u => u.Contents.Any(static content => content is FunctionCallContent));
            var isPlainText = c.Kind != Kind.Json && had.All(static u => u.FinishReason is null && u.Contents.All(static content => content is TextContent or UsageContent));
            var canContinue = prefill == Prefill.Continues && isPlainText && c.Kind != Kind.Reasoning && (c.Kind != Kind.Limited || had.Count(static u => u.Text != "") < Limit);
            var mustAbort = c.Kind == Kind.WorkersTool && hadCall;
            Assert.True(_toolRuns.GetValueOrDefault($"Rome {c}") <= 1, $"{c}: the tool ran twice.");
            if (fault is not null)
            {
                Assert.True(fault.Status == RpcStatusCode.Aborted && (mustAbort || (c.Streams && samples && !canContinue)), $"{c}: {fault.Status} {fault.Message}");
                Assert.Equal(c.Streams ? c.After : 0, c.Count);
                continue;
            }

            Assert.False(mustAbort, $"{c}: it was generated again.");
            Assert.Equal($"{c}: {Summarize(c.Direct.ToChatResponse(), $"{c.Kind}")}", $"{c}: {Summarize(response!, $"{c}")}");
            Assert.Single(Regex.Matches(string.Concat(response!.Messages[0].Contents), @"(?<=Take |Hm |"")\d+").Select(static m => m.Value).Distinct());
        }
    }

    /// <summary>The worker is cut off first, so that nothing which it sends about the tool arrives.</summary>
    [Theory]
    [InlineData(true)]
    [TierData(Tier.Nightly, false)]
    public async Task Tool_OfAWorkerThatIsCutOff_RunsOnce(bool streams)
    {
        var gate = new TaskCompletionSource();
        await using var server = new ModelServer { Gate = gate.Task };
        await using var fleet = await Fleet.StartAsync();
        var first = await fleet.AddAsync(builder => builder.AddChatClient("agent", _ => WithTool(Clients.Chat(Api.OpenAI, server.Address))));
        var answer = streams ? fleet.Chat.GetStreamingResponseAsync("now").ToChatResponseAsync() : fleet.Chat.GetResponseAsync("now");
        await Eventually.True(() => !server.Requests.IsEmpty);
        await fleet.AddAsync(builder => builder.AddChatClient("agent", _ => WithTool(Clients.Chat(Api.OpenAI, server.Address))));
        first.Network.Isolate(first.Transport);
        gate.SetResult();

        Assert.Matches($"^{TinyModel.TextPattern}$", (await answer).Messages[^1].Text);
        Assert.Equal(1, _toolRuns["Rome now"]);
    }

    /// <summary>An approved tool runs before the model is asked at all.</summary>
    [Fact]
    public async Task ApprovedTool_ThatTakesItsWorkerDown_RunsOnce()
    {
        await using var server = new ModelServer();
        await using var fleet = await Fleet.StartAsync();
        var (runs, gate) = (0, new TaskCompletionSource());
        var tool = new ApprovalRequiredAIFunction(AIFunctionFactory.Create(
            async (string city) =>
            {
                if (Interlocked.Increment(ref runs) == 1)
                {
                    await gate.Task;
                }
            },
            "Measure"));
        await fleet.AddAsync(builder => builder.AddChatClient("agent", _ => Agent()));
        List<ChatMessage> messages = [new(ChatRole.User, "now")];
        messages.AddMessages(await fleet.Chat.GetResponseAsync(messages));
        var requests = messages.SelectMany(static m => m.Contents).OfType<ToolApprovalRequestContent>().ToList();
        messages.Add(new(ChatRole.User, [requests[0].CreateResponse(approved: true), requests[1].CreateResponse(approved: false)]));

        var answer = fleet.Chat.GetResponseAsync(messages);
        await Eventually.True(() => runs == 1);
        await fleet.AddAsync(builder => builder.AddChatClient("agent", _ => Agent()));
        fleet.KillFirst();
        gate.SetResult();
        Assert.Equal((RpcStatusCode.Aborted, 1), ((await Assert.ThrowsAsync<RpcFaultException>(() => answer)).Status, runs));

        IChatClient Agent() => Clients.Chat(Api.OpenAI, server.Address).AsBuilder().ConfigureOptions(o => o.Tools = [tool]).UseFunctionInvocation().Build();
    }

    [Fact]
    public async Task WholeAnswer_OfAPlainClientWhoseWorkerIsLost_StartsAgain()
    {
        await using var stuck = new ModelServer { Gate = new TaskCompletionSource().Task };
        await using var server = new ModelServer();
        await using var fleet = await Fleet.StartAsync(Clients.Chat(Api.OpenAI, stuck.Address));
        var answer = fleet.Chat.GetResponseAsync("Hello");
        await Eventually.True(() => !stuck.Requests.IsEmpty);
        await fleet.AddAsync(builder => builder.AddChatClient("tiny", _ => Clients.Chat(Api.OpenAI, server.Address)));
        fleet.KillFirst();

        Assert.Matches($"^{TinyModel.TextPattern}$", (await answer).Text);
        Assert.Single(server.Requests);
    }

    private static ChatOptions OptionsOf(Kind kind) => new()
    {
        ModelId = kind == Kind.WorkersTool ? "agent" : "plain",
        MaxOutputTokens = kind == Kind.Limited ? Limit : null,
        ResponseFormat = kind == Kind.Json ? ChatResponseFormat.ForJsonSchema<Letters>() : null,
        Tools = kind == Kind.CallersTool ? [s_measure] : null,
        Reasoning = kind == Kind.Reasoning ? new ReasoningOptions { Effort = ReasoningEffort.Low } : null,
    };

    /// <summary>All that two whole answers have in common.</summary>
    private static string Summarize(ChatResponse response, string prompt)
    {
        var messages = response.Messages.Select(static m => $"{m.Role}: " + string.Concat(m.Contents.OrderBy(static c => c is not TextReasoningContent).Select(static content => content switch
        {
            TextContent text => text.Text,
            TextReasoningContent reasoning => reasoning.Text + (reasoning.ProtectedData is { Length: > 0 } data ? $"<{data}>" : ""),
            FunctionCallContent call => $"[{call.Name} {call.Arguments!["city"]}]",
            _ => $"[{content.GetType().Name}]",
        })));
        return $"{Regex.Replace(string.Join('|', messages).Replace(prompt, ""), @"(?<=Take |Hm |"")\d+", "#")} {response.FinishReason}";
    }

    private IChatClient WithTool(IChatClient model) => model.AsBuilder()
        .ConfigureOptions(options => options.Tools = [AIFunctionFactory.Create((string city) => _toolRuns.AddOrUpdate(city, 1, static (_, runs) => runs + 1), "Measure")])
        .UseFunctionInvocation()
        .Build();

    private sealed record Letters(string T);

    private sealed class Case(Kind kind, int after, bool streams, List<ChatResponseUpdate> direct)
    {
        private readonly ConcurrentQueue<ChatResponseUpdate> _updates = [];

        public Kind Kind => kind;

        public int After => after;

        public bool Streams => streams;

        public List<ChatResponseUpdate> Direct => direct;

        public int Count => _updates.Count;

        public async Task<(ChatResponse? Response, RpcFaultException? Fault)> RunAsync(IChatClient client)
        {
            try
            {
                var options = Interruption.After(after, OptionsOf(kind));
                if (!streams)
                {
                    return (await client.GetResponseAsync($"{this}", options), null);
                }

                await foreach (var update in client.GetStreamingResponseAsync($"{this}", options))
                {
                    _updates.Enqueue(update);
                }

                return (_updates.ToChatResponse(), null);
            }
            catch (RpcFaultException fault)
            {
                return (null, fault);
            }
        }

        public override string ToString() => $"{kind} {(streams ? "streamed" : "whole")} after {after}";
    }
}
