using System.Collections;
using System.Text.Json;
using System.Text.RegularExpressions;
using Anthropic.Models.Messages;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests.Chat;

/// <summary>A real client sends the same requests and has the same results, whether it's called directly or on a worker.</summary>
public sealed class SideBySideTests
{
    private static readonly byte[] s_image = [0x89, 0x50, 0x4E, 0x47];

    private static readonly Dictionary<string, Func<(List<ChatMessage> Messages, ChatOptions? Options)>> s_calls = new()
    {
        ["text"] = static () => ([new(ChatRole.System, "Be brief."), new(ChatRole.User, "Grüß dich 👋") { AuthorName = "ann" }], null),
        ["options"] = static () => (Hello(), new ChatOptions
        {
            Instructions = "Count.",
            Temperature = 0.7f,
            TopP = 0.9f,
            TopK = 5,
            MaxOutputTokens = 5,
            Seed = 7,
            FrequencyPenalty = 0.1f,
            PresencePenalty = 0.2f,
            StopSequences = ["END"],
            Tools = [],
        }),
        ["properties"] = static () => (Hello(), new ChatOptions
        {
            AdditionalProperties = new() { ["stop"] = new[] { "a", "b" }, ["min_p"] = 0.05f, ["num_ctx"] = 4096, ["keep_alive"] = "5m", ["numa"] = true },
        }),
        ["json"] = static () => (Hello(), new ChatOptions { ResponseFormat = ChatResponseFormat.ForJsonSchema<Weather>(), AdditionalProperties = new() { ["strict"] = true } }),
        ["reasoning"] = static () => (Hello(), new ChatOptions { Reasoning = new() { Effort = ReasoningEffort.Low } }),
        ["tools"] = static () => (Hello(), new ChatOptions { Tools = [Tool()], ToolMode = ChatToolMode.RequireSpecific("Measure"), AllowMultipleToolCalls = false }),
        ["images"] = static () => (
            [
                new(ChatRole.User,
                [
                    new TextContent("Look.").WithCacheControl(Ttl.Ttl1h),
                    new DataContent(s_image, "image/png") { AdditionalProperties = new() { ["detail"] = "low" } },
                    new UriContent("https://example.com/a.png", "image/png") { AdditionalProperties = new() { ["detail"] = OpenAI.Chat.ChatImageDetailLevel.High } },
                ]),
            ],
            null),
        ["results"] = static () => (
            [
                .. Hello(),
                .. new object?[] { "sunny \"and\" warm", JsonElement.Parse("\"quoted\""), 31, 0.1f, true, null, JsonElement.Parse("""{"a":[1]}"""), new[] { "a" }, new TextContent("text"), new List<AIContent> { new DataContent(s_image, "image/png") }, "failed" }
                    .SelectMany(static (result, i) => new ChatMessage[]
                    {
                        new(ChatRole.Assistant, [new FunctionCallContent($"c{i}", "Measure", new Dictionary<string, object?> { ["city"] = "Rome", ["days"] = 2 })]),
                        new(ChatRole.Tool, [new FunctionResultContent($"c{i}", result) { Exception = result is "failed" ? new IOException() : null }]),
                    }),
            ],
            null),
    };

    public static MatrixTheoryData<Api, bool> Matrix => new(Enum.GetValues<Api>(), [true, false]);

    [Theory]
    [MemberData(nameof(Matrix))]
    public async Task Calls_ThroughAWorker_AreAsDirectOnes(Api api, bool streams)
    {
        await using var server = new ModelServer();
        using var direct = Clients.Chat(api, server.Address);
        await using var host = await ModelHost.StartAsync(new LoggingChatClient(Clients.Chat(api, server.Address), NullLogger.Instance));
        foreach (var (name, create) in s_calls)
        {
            Assert.Equal(await RecordAsync(direct), await RecordAsync(host.Client));

            async Task<string> RecordAsync(IChatClient client)
            {
                var (messages, options) = create();
                object result = streams ? await client.GetStreamingResponseAsync(messages, options).ToListAsync() : await client.GetResponseAsync(messages, options);
                return $"{name}\n{Take(server)}\n{Describe(result)}";
            }
        }
    }

    /// <summary>The second request has what the first answer brought, such as the signature of its reasoning.</summary>
    [Theory]
    [MemberData(nameof(Matrix))]
    public async Task FunctionLoop_AtTheCaller_IsAsADirectOne(Api api, bool streams)
    {
        await using var server = new ModelServer();
        using var direct = Clients.Chat(api, server.Address);
        await using var host = await ModelHost.StartAsync(Clients.Chat(api, server.Address));
        Assert.Equal(await RecordAsync(direct), await RecordAsync(host.Client));

        async Task<string> RecordAsync(IChatClient model)
        {
            var client = model.AsBuilder().UseFunctionInvocation().Build();
            var options = new ChatOptions { Tools = [Tool()], Reasoning = new() { Effort = ReasoningEffort.Low } };
            var response = await (streams ? client.GetStreamingResponseAsync(Hello(), options).ToChatResponseAsync() : client.GetResponseAsync(Hello(), options));
            Assert.Equal(2, server.Requests.Count);
            return $"{Take(server)}\n{Describe(response)}";
        }
    }

    [Theory]
    [InlineData(Api.OpenAI)]
    [InlineData(Api.Ollama)]
    public async Task Embeddings_ThroughAWorker_AreAsDirectOnes(Api api)
    {
        await using var server = new ModelServer();
        using var direct = Clients.Embeddings(api, server.Address);
        await using var fleet = await Fleet.StartAsync();
        await fleet.AddAsync(builder => builder.AddEmbeddingGenerator("tiny", _ => Clients.Embeddings(api, server.Address)));
        Assert.Equal(await RecordAsync(direct), await RecordAsync(fleet.Embeddings));

        // These take several calls and batches.
        var many = Enumerable.Range(1, 150).Select(static i => new string('x', i)).ToList();
        Assert.Equal(Describe((await direct.GenerateAsync(many)).Usage), Describe((await fleet.Embeddings.GenerateAsync(many)).Usage));

        async Task<string> RecordAsync(IEmbeddingGenerator<string, Embedding<float>> generator)
        {
            var result = await generator.GenerateAsync(["a", "bb", "grüß"], new() { Dimensions = 2, AdditionalProperties = new() { ["truncate"] = false } });
            Assert.Equal(7, result.Usage?.InputTokenCount);
            return $"{Take(server)}\n{Describe(result.ToList())}\n{Describe(result.Usage)}\n{Describe(result.AdditionalProperties)}";
        }
    }

    private static List<ChatMessage> Hello() => [new(ChatRole.User, "Hello")];

    /// <summary>It throws for one of the model's calls.</summary>
    private static AIFunction Tool() => AIFunctionFactory.Create(
        static (string city, int days = 1) => city == "Oslo" ? throw new IOException() : $"Warm in {city}",
        new AIFunctionFactoryOptions
        {
            Name = "Measure",
            Description = "Measures.",
            MarshalResult = static (result, _, _) => new(result),
            AdditionalProperties = new Dictionary<string, object?>
            {
                ["strict"] = true,
                ["Strict"] = true,
                ["CacheControl"] = new CacheControlEphemeral(),
                ["InputExamples"] = new List<Dictionary<string, JsonElement>> { new() { ["city"] = JsonElement.Parse("\"Rome\"") } },
                ["local"] = (Action)(static () => { }),
            },
        });

    private static string Take(ModelServer server)
    {
        var text = string.Join('\n', server.Requests.Select(static r => $"{r.Path}\n{string.Join('\n', r.Headers)}\n{r.Body}"));
        server.Requests.Clear();
        return WithoutChance(text);
    }

    /// <summary>All public state with the types of its values, except for the clients' own objects.</summary>
    private static string Describe(object? value) => value switch
    {
        null => "null",
        DateTimeOffset time => time.Year == 2026 && time.DayOfYear == 2 ? $"{time:O}" : "now",
        Exception => "an exception",
        ReadOnlyMemory<float> vector => string.Join(' ', vector.ToArray()),
        string or ValueType or Uri => WithoutChance($"{value.GetType().Name} {value}"),
        IEnumerable<KeyValuePair<string, object?>> values => $"{{{string.Join(", ", values.Select(static v => $"{v.Key}: {Describe(v.Value)}"))}}}",
        IEnumerable items => $"[{string.Join(",\n", items.Cast<object>().Select(Describe))}]",
        _ => $"{value.GetType().Name}({string.Join(", ", value.GetType().GetProperties().Where(static p => p.Name != "RawRepresentation").Select(p => $"{p.Name}: {Describe(p.GetValue(value))}"))})",
    };

    /// <summary>The clients make up some ids.</summary>
    private static string WithoutChance(string text) => Regex.Replace(text, "[0-9a-f]{8,}(-[0-9a-f-]{27})?", "id");

    private sealed record Weather(int Degrees);
}
