using System.Text.Json;
using System.Text.Json.Nodes;

namespace RpcNet.AI.Tests.Servers;

/// <summary>Reads requests and writes replies as the documentation of each API describes them.</summary>
internal static class ApiFormats
{
    public const int MaxPromptLength = 1000;

    private const string Events = "text/event-stream";
    private const string Time = "2026-01-02T03:04:05Z";

    public static ServerReply Answer(ServerRequest request, TinyModel model)
    {
        var body = request.Body;
        if (body["input"] is { } input)
        {
            return Embed(request, input is JsonArray texts ? [.. texts.Select(static t => (string)t!)] : [(string)input!]);
        }

        var question = Read(body);
        if (question.Prompt.Length > MaxPromptLength)
        {
            return Error(request, 400, "The prompt is too long.");
        }

        var streams = (bool?)body["stream"] ?? request.Path == "/api/chat";
        return model.Generate(question) is not { } answer ? Error(request, 400, "The last message must be the user's.") : request.Path switch
        {
            "/v1/chat/completions" => OpenAI(answer, streams),
            "/v1/messages" => Anthropic(answer, streams),
            _ => Ollama(answer, streams),
        };
    }

    public static ServerReply Error(ServerRequest request, int status, string message) => Json(ErrorOf(request, status, message)) with { Status = status };

    /// <summary>An error after the status 200.</summary>
    public static string ErrorInStream(ServerRequest request) => request.Path switch
    {
        "/v1/chat/completions" => Data(ErrorOf(request, 500, "The model crashed.")),
        "/v1/messages" => Event(ErrorOf(request, 529, "The model crashed.")),
        _ => Text(ErrorOf(request, 500, "The model crashed.")) + "\n",
    };

    private static object ErrorOf(ServerRequest request, int status, string message) =>
        request.Path.StartsWith("/api") ? new { error = message }
        : request.Path == "/v1/messages" ? new { type = "error", error = new { type = status switch { 400 => "invalid_request_error", 429 => "rate_limit_error", 529 => "overloaded_error", _ => "api_error" }, message } }
        : new { error = new { message, type = status < 500 ? "invalid_request_error" : "server_error", param = (string?)null, code = (string?)null } };

    private static Question Read(JsonNode body)
    {
        var messages = body["messages"]!.AsArray();
        var hasResult = messages.Any(static m => (string?)m!["role"] == "tool" || m["content"] is JsonArray parts && parts.Any(static p => (string?)p!["type"] == "tool_result"));
        var tool = body["tools"] is JsonArray { Count: > 0 } tools && !hasResult ? tools[0]!["function"] ?? tools[0] : null;
        return new Question(
            TextOf(messages.First(static m => (string?)m!["role"] == "user")!),
            (string?)messages[^1]!["role"] == "assistant" ? TextOf(messages[^1]!) : null,
            (double?)(body["temperature"] ?? body["options"]?["temperature"]) == 0,
            (int?)(body["max_completion_tokens"] ?? body["max_tokens"] ?? body["options"]?["num_predict"]) ?? int.MaxValue,
            (body["response_format"] ?? body["format"] ?? body["output_config"]?["format"]) is not null,
            (body["reasoning_effort"] ?? body["thinking"] ?? body["think"]) is not null,
            (string?)tool?["name"]);

        static string TextOf(JsonNode message) =>
            message["content"] is JsonArray parts ? string.Concat(parts.Select(static p => (string?)p!["text"])) : (string?)message["content"] ?? "";
    }

    private static ServerReply OpenAI(Generation answer, bool streams)
    {
        var reason = answer.IsCut ? "length" : answer.Cities.Length > 0 ? "tool_calls" : "stop";
        var usage = new { prompt_tokens = answer.InputTokens, completion_tokens = answer.OutputTokens, total_tokens = answer.InputTokens + answer.OutputTokens };
        if (!streams)
        {
            var message = new
            {
                role = "assistant",
                content = string.Concat(answer.Text),
                reasoning_content = answer.Reasoning.Length > 0 ? string.Concat(answer.Reasoning) : null,
                tool_calls = answer.Cities.Select((city, i) => new { id = $"call_{i}", type = "function", function = new { name = answer.Tool, arguments = Text(new { city }) } }),
                annotations = new[] { new { type = "url_citation", url_citation = new { start_index = 0, end_index = 4, title = "Source", url = "https://example.com/" } } },
            };
            return Json(new { id = "chatcmpl-1", @object = "chat.completion", created = 1767323045, model = "tiny", choices = new[] { new { index = 0, message, finish_reason = reason } }, usage });
        }

        return new ServerReply(200, Events,
        [
            Delta(new { role = "assistant", content = "" }),
            .. answer.Reasoning.Select(static t => Delta(new { reasoning_content = t })),
            .. answer.Text.Select(static t => Delta(new { content = t })),
            .. answer.Cities.SelectMany((city, index) => new[]
            {
                Delta(new { tool_calls = new[] { new { index, id = $"call_{index}", type = "function", function = new { name = answer.Tool, arguments = Text(new { city })[..6] } } } }),
                Delta(new { tool_calls = new[] { new { index, function = new { arguments = Text(new { city })[6..] } } } }),
            }),
            Delta(new { }, reason),
            Chunk([], usage),
            "data: [DONE]\n\n",
        ]);

        static string Delta(object delta, string? reason = null) => Chunk([new { index = 0, delta, finish_reason = reason }], null);

        static string Chunk(object[] choices, object? usage) =>
            Data(new { id = "chatcmpl-1", @object = "chat.completion.chunk", created = 1767323045, model = "tiny", choices, usage });
    }

    private static ServerReply Anthropic(Generation answer, bool streams)
    {
        var reason = answer.IsCut ? "max_tokens" : answer.Cities.Length > 0 ? "tool_use" : "end_turn";
        List<(object Whole, object Start, object[] Deltas)> blocks = [];
        if (answer.Reasoning.Length > 0)
        {
            blocks.Add((
                new { type = "thinking", thinking = string.Concat(answer.Reasoning), signature = "c2lnbmVk" },
                new { type = "thinking", thinking = "", signature = "" },
                [.. answer.Reasoning.Select(static t => new { type = "thinking_delta", thinking = t }), new { type = "signature_delta", signature = "c2lnbmVk" }]));
        }

        blocks.Add((new { type = "text", text = string.Concat(answer.Text) }, new { type = "text", text = "" }, [.. answer.Text.Select(static t => new { type = "text_delta", text = t })]));
        blocks.AddRange(answer.Cities.Select((city, i) => (
            (object)new { type = "tool_use", id = $"toolu_{i}", name = answer.Tool, input = new { city }, caller = new { type = "direct" } },
            (object)new { type = "tool_use", id = $"toolu_{i}", name = answer.Tool, input = new { }, caller = new { type = "direct" } },
            new object[] { new { type = "input_json_delta", partial_json = Text(new { city })[..6] }, new { type = "input_json_delta", partial_json = Text(new { city })[6..] } })));
        return !streams ? Json(Message(blocks.Select(static b => b.Whole), reason, answer.OutputTokens)) : new ServerReply(200, Events,
        [
            Event(new { type = "message_start", message = Message([], null, 1) }),
            .. blocks.SelectMany(static (block, index) => (string[])
            [
                Event(new { type = "content_block_start", index, content_block = block.Start }),
                .. block.Deltas.Select(delta => Event(new { type = "content_block_delta", index, delta })),
                Event(new { type = "content_block_stop", index }),
            ]),
            Event(new { type = "message_delta", delta = new { stop_reason = reason, stop_sequence = (string?)null }, usage = new { output_tokens = answer.OutputTokens } }),
            Event(new { type = "message_stop" }),
        ]);

        object Message(IEnumerable<object> content, string? reason, int tokens) => new
        {
            id = "msg_1",
            type = "message",
            role = "assistant",
            model = "tiny",
            content,
            stop_reason = reason,
            stop_sequence = (string?)null,
            usage = new { input_tokens = answer.InputTokens, output_tokens = tokens },
        };
    }

    private static ServerReply Ollama(Generation answer, bool streams)
    {
        var calls = answer.Cities.Select(city => new { function = new { name = answer.Tool, arguments = new { city } } }).ToArray();
        return !streams
            ? Json(Done(new { role = "assistant", content = string.Concat(answer.Text), thinking = string.Concat(answer.Reasoning), tool_calls = calls }))
            : new ServerReply(200, "application/x-ndjson",
            [
                .. answer.Reasoning.Select(static t => Line(new { role = "assistant", content = "", thinking = t })),
                .. answer.Text.Select(static t => Line(new { role = "assistant", content = t })),
                .. calls.Select(static call => Line(new { role = "assistant", content = "", tool_calls = new[] { call } })),
                Text(Done(new { role = "assistant", content = "" })) + "\n",
            ]);

        static string Line(object message) => Text(new { model = "tiny", created_at = Time, message, done = false }) + "\n";

        object Done(object message) => new
        {
            model = "tiny",
            created_at = Time,
            message,
            done = true,
            done_reason = answer.IsCut ? "length" : "stop",
            total_duration = 5_000_000,
            prompt_eval_count = answer.InputTokens,
            eval_count = answer.OutputTokens,
        };
    }

    /// <summary>The first number of a vector is the length of its text, and each letter is a token.</summary>
    private static ServerReply Embed(ServerRequest request, string[] texts)
    {
        var (vectors, tokens) = (texts.Select(static t => new float[] { t.Length, 0.5f }).ToList(), texts.Sum(static t => t.Length));
        return texts.Any(static t => t.Length > MaxPromptLength) ? Error(request, 400, "The input is too long.")
            : request.Path == "/api/embed" ? Json(new { model = "tiny", embeddings = vectors, total_duration = 5_000_000, prompt_eval_count = tokens })
            : Json(new
            {
                @object = "list",
                model = "tiny",
                data = vectors.Select(static (v, index) => new { @object = "embedding", index, embedding = Convert.ToBase64String([.. v.SelectMany(BitConverter.GetBytes)]) }),
                usage = new { prompt_tokens = tokens, total_tokens = tokens },
            });
    }

    private static ServerReply Json(object value) => new(200, "application/json", [Text(value)]);

    private static string Data(object value) => $"data: {Text(value)}\n\n";

    private static string Event(object value) => $"event: {JsonSerializer.SerializeToNode(value)!["type"]}\n{Data(value)}";

    private static string Text(object value) => JsonSerializer.Serialize(value);
}
