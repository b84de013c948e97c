using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests;

/// <summary>The server behind a worker's real client fails.</summary>
[Tier(Tier.CI)]
public sealed class FailingServerTests
{
    /// <summary>More than the retry budget would allow to move.</summary>
    private const int Callers = 60;

    private const string Whole = $"^{TinyModel.TextPattern}$";

    private static readonly Dictionary<string, Func<ServerRequest, ServerReply, ServerReply>> s_failures = new()
    {
        ["closed"] = static (_, _) => ServerReply.None,
        ["500"] = static (request, _) => ApiFormats.Error(request, 500, "It broke."),
        ["502 of a proxy"] = static (_, _) => new ServerReply(502, "text/html", ["<h1>Bad Gateway</h1>"]),
        ["503"] = static (request, _) => ApiFormats.Error(request, 503, "Loading."),
        ["429"] = static (request, _) => ApiFormats.Error(request, 429, "Slow down."),
        ["429 with a pause"] = static (request, _) => Limit(request, "Retry-After: 600"),
        ["401"] = static (request, _) => ApiFormats.Error(request, 401, "Wrong key."),
        ["404"] = static (request, _) => ApiFormats.Error(request, 404, "No such model."),
        ["reset"] = static (_, reply) => reply with { Parts = Half(reply), IsReset = true },
        ["ended early"] = static (_, reply) => reply with { Parts = Half(reply) },
        ["ended in a line"] = static (_, reply) => reply with { Parts = [.. Half(reply), reply.Parts[reply.Parts.Count / 2][..30]] },
        ["empty"] = static (_, reply) => reply with { Parts = [] },
        ["unknown reason"] = static (_, reply) => reply with { Parts = [.. reply.Parts.Select(static p => p.Replace("\"finish_reason\":\"stop\"", "\"finish_reason\":\"abort\""))] },
        ["error in the stream"] = static (request, reply) => reply with { Parts = [.. Half(reply), ApiFormats.ErrorInStream(request)] },
    };

    public static TheoryData<Api> Apis => [.. Enum.GetValues<Api>()];

    /// <summary>The failures run side by side, since the clients pause between their own retries.</summary>
    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Calls_OneWorkersServerFails_GoToTheOther(Api api)
    {
        await using var healthy = new ModelServer();
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await Task.WhenAll(s_failures.Keys.Append("unreachable").Select(async failure =>
        {
            await using var failing = new ModelServer { Change = s_failures.GetValueOrDefault(failure)! };
            var address = failure == "unreachable" ? new Uri($"http://127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}") : failing.Address;
            await using var fleet = await Fleet.StartAsync();
            foreach (var server in new[] { address, healthy.Address })
            {
                await fleet.AddAsync(builder => builder
                    .AddChatClient("plain", _ => Clients.Chat(api, server))
                    .AddChatClient("wrapped", _ => new FunctionInvokingChatClient(Clients.Chat(api, server)))
                    .AddEmbeddingGenerator("vectors", _ => Clients.Embeddings(api, server)));
            }

            // The balancer may give a whole burst to the healthy worker. No call of any burst may fail.
            await Eventually.True(
                async () =>
                {
                    await Task.WhenAll(Enumerable.Range(0, Callers).Select(CallAsync));
                    return failure == "unreachable" || !failing.Requests.IsEmpty;
                },
                () => $"{failure}: no call has reached the failing server.");

            async Task CallAsync(int i)
            {
                // Behind middleware, the client itself sleeps through a pause.
                var options = new ChatOptions { ModelId = i % 4 < 2 || failure == "429 with a pause" ? "plain" : "wrapped" };
                try
                {
                    Assert.Matches(Whole, (await AskAsync(fleet.Chat, $"{i}", streams: i % 2 == 0, options)).Text);
                    if (api != Api.Anthropic && i % 4 == 0)
                    {
                        Assert.Equal(i, (await fleet.Embeddings.GenerateVectorAsync(new string('x', i + 1))).Span[0] - 1);
                    }
                }
                catch (Exception e)
                {
                    Assert.Fail($"{failure}, {options.ModelId}, call {i}: {(e as RpcFaultException)?.Status} {e.Message}");
                }
            }
        }));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Prompt_ThatTheServerRefuses_FailsAtOnce(Api api)
    {
        await using var server = new ModelServer();
        await using var fleet = await Fleet.StartAsync(Clients.Chat(api, server.Address), new FunctionInvokingChatClient(Clients.Chat(api, server.Address)));
        for (var i = 0; i < 8; i++)
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => AskAsync(fleet.Chat, $"{i}{new string('x', ApiFormats.MaxPromptLength)}", streams: i % 2 == 0));
            Assert.Equal((RpcStatusCode.InvalidArgument, i + 1), (fault.Status, server.Requests.Count));
            Assert.DoesNotContain("The prompt is too long.", fault.Message);
        }
    }

    /// <summary>llama.cpp's code is a number, vLLM has had no "error", and proxies send text.</summary>
    [Theory]
    [InlineData("""{"error":{"code":400,"message":"Too long.","type":"exceed_context_size_error"}}""")]
    [InlineData("""{"object":"error","message":"Too long.","code":400}""")]
    [InlineData("""{"detail":"Too long."}""")]
    [InlineData("Too long.")]
    public async Task Reason_InAnotherFormThanOpenAIs_ReachesTheCallerWithDetailedErrors(string body)
    {
        await using var server = new ModelServer { Change = (_, _) => new ServerReply(400, "application/json", [body]) };
        await using var host = await ModelHost.StartWithDetailsAsync(Clients.Chat(Api.OpenAI, server.Address));
        foreach (var streams in new[] { true, false })
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => AskAsync(host.Client, "Hello", streams));
            Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
            Assert.Contains("Too long.", fault.Message);
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Key_ThatTheServerQuotes_StaysAtTheWorker(Api api)
    {
        await using var server = new ModelServer { Change = static (request, _) => ApiFormats.Error(request, 401, "Incorrect key: sk-secret") };
        await using var host = await ModelHost.StartWithDetailsAsync(Clients.Chat(api, server.Address));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => host.Client.GetResponseAsync("Hello"));
        Assert.Equal((RpcStatusCode.FailedPrecondition, 1), (fault.Status, server.Requests.Count));
        Assert.DoesNotContain("sk-secret", fault.Message);
    }

    [Theory]
    [InlineData(Api.OpenAI, "Retry-After: 600")]
    [InlineData(Api.OpenAI, "retry-after-ms: 600000")]
    [InlineData(Api.Anthropic, "Retry-After: 600")]
    [InlineData(Api.Ollama, "Retry-After: Fri, 02 Jan 2026 03:14:05 GMT\r\nDate: Fri, 02 Jan 2026 03:04:05 GMT")]
    public async Task Server_ThatAsksForALongPause_GetsNoRequestsDuringIt(Api api, string header)
    {
        await using var server = new ModelServer { Change = (request, _) => Limit(request, header) };
        await using var host = await ModelHost.StartAsync(Clients.Chat(api, server.Address));
        foreach (var streams in new[] { true, false, true })
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => AskAsync(host.Client, "Hello", streams));
            Assert.Equal((RpcStatusCode.ResourceExhausted, 1), (fault.Status, server.Requests.Count));
            Assert.InRange(int.Parse(fault.Trailers["retry-after"]!), 400, 600);
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Calls_TheOnlyServerAsksForAShortPause_WaitForIt(Api api)
    {
        var time = TimeProvider.System;
        var times = new List<long>();
        await using var server = new ModelServer();
        server.Change = (request, reply) =>
        {
            lock (times)
            {
                times.Add(time.GetTimestamp());
                return times.Count == 1 ? Limit(request, "Retry-After: 1") : reply;
            }
        };
        await using var host = await ModelHost.StartAsync(Clients.Chat(api, server.Address));

        Assert.Matches(Whole, (await host.Client.GetResponseAsync("Hello")).Text);
        Assert.Equal(2, times.Count);
        Assert.True(time.GetElapsedTime(times[0], times[1]) >= TimeSpan.FromSeconds(1));
    }

    /// <summary>Each attempt sends updates before it fails, but the answer gets no further.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Call_AllServersFailAtTheSamePlace_Ends(bool streams)
    {
        await using var server = new ModelServer { Change = static (_, reply) => reply with { Parts = [.. reply.Parts.Take(3)], IsReset = true } };
        await using var fleet = await Fleet.StartAsync(
            new FunctionInvokingChatClient(Clients.Chat(Api.Ollama, server.Address)), new FunctionInvokingChatClient(Clients.Chat(Api.Ollama, server.Address)));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => AskAsync(fleet.Chat, "Hello", streams).WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal((RpcStatusCode.Unavailable, 4), (fault.Status, server.Requests.Count));
    }

    [Fact]
    public async Task WholeAnswer_ThatTheClientDoesntWaitFor_IsStreamed()
    {
        await using var server = new ModelServer { Hangs = static request => (bool?)request.Body["stream"] != true };
        await using var host = await ModelHost.StartAsync(Clients.OpenAI(server.Address, timeout: TimeSpan.FromSeconds(3)).GetChatClient("tiny").AsIChatClient());

        Assert.Matches(Whole, (await host.Client.GetResponseAsync("Hello")).Text);
        Assert.Matches(Whole, (await host.Client.GetResponseAsync("Hello")).Text);
        Assert.InRange(server.Requests.Count(server.Hangs), 0, 1);
    }

    /// <summary>llama.cpp answers a text that's too long with 500.</summary>
    [Theory]
    [InlineData(Api.OpenAI, 400)]
    [InlineData(Api.Ollama, 400)]
    [InlineData(Api.Ollama, 500)]
    public async Task Text_TooLongInASharedBatch_FailsOnlyItsCaller(Api api, int status)
    {
        var gate = new TaskCompletionSource();
        await using var server = new ModelServer { Gate = gate.Task, Change = (_, reply) => reply.Status == 400 ? reply with { Status = status } : reply };
        await using var fleet = await Fleet.StartAsync();
        var worker = await fleet.AddAsync(builder => builder.AddEmbeddingGenerator("tiny", _ => Clients.Embeddings(api, server.Address)));
        var first = fleet.Embeddings.GenerateVectorAsync("a");
        await Eventually.True(() => !server.Requests.IsEmpty);
        var calls = Enumerable.Range(1, 30).Select(i => fleet.Embeddings.GenerateAsync([new string('x', i == 7 ? 2000 : i)])).ToList();
        await Eventually.True(() => worker.Services.GetRequiredService<RpcNet.Server.RpcServer>().CallsInFlight >= 31);
        gate.SetResult();
        await first;

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => calls[6]);
        Assert.Equal(status == 400 ? RpcStatusCode.InvalidArgument : RpcStatusCode.Unavailable, fault.Status);
        calls.RemoveAt(6);
        var results = await Task.WhenAll(calls);
        Assert.Equal(Enumerable.Range(1, 30).Where(static i => i != 7), results.Select(static r => (int)r[0].Vector.Span[0]));
        Assert.Equal(465 - 7, results.Sum(static r => r.Usage!.InputTokenCount));
    }

    private static ServerReply Limit(ServerRequest request, string header) => ApiFormats.Error(request, 429, "Slow down.") with { Headers = [header] };

    /// <summary>Half of a stream's events, or of a whole answer's JSON.</summary>
    private static string[] Half(ServerReply reply) => reply.Parts is [var json] ? [json[..(json.Length / 2)]] : [.. reply.Parts.Take(reply.Parts.Count / 2)];

    private static Task<ChatResponse> AskAsync(IChatClient client, string prompt, bool streams, ChatOptions? options = null) =>
        streams ? client.GetStreamingResponseAsync(prompt, options).ToChatResponseAsync() : client.GetResponseAsync(prompt, options);
}
