using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.AI;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests.Chat;

/// <summary>OpenAI's Responses API ends an answer with a status, for which its client doesn't always give a finish reason.</summary>
[Experimental("OPENAI001")]
public sealed class ResponsesApiTests
{
    [Theory]
    [InlineData("completed", true, true)]
    [InlineData("completed", false, true)]
    [InlineData("incomplete", true, true)]
    [InlineData("incomplete", false, true)]
    [InlineData("failed", true, false)]
    [InlineData("failed", false, false)]
    [InlineData("in_progress", true, false)]
    public async Task Answer_ThatEndsWithAStatus_SucceedsOnlyIfItIsWhole(string status, bool streams, bool isWhole)
    {
        await using var server = new ModelServer { Answer = (_, _) => streams ? Stream(status) : new(200, "application/json", [Response(status)]) };
        await using var host = await ModelHost.StartAsync(Clients.OpenAI(server.Address).GetResponsesClient().AsIChatClient("tiny"));
        var answer = streams ? host.Client.GetStreamingResponseAsync("Hi").ToChatResponseAsync() : host.Client.GetResponseAsync("Hi");
        if (isWhole)
        {
            Assert.Equal(("Hello", 1), ((await answer).Text, server.Requests.Count));
        }
        else
        {
            Assert.Equal(RpcStatusCode.Unavailable, (await Assert.ThrowsAsync<RpcFaultException>(() => answer)).Status);
        }
    }

    private static ServerReply Stream(string status) => new(200, "text/event-stream",
    [
        Event("created", $"\"response\":{Response("in_progress")}"),
        Event("output_text.delta", """ "item_id":"m","output_index":0,"content_index":0,"delta":"Hello" """),
        Event(status, $"\"response\":{Response(status)}"),
    ]);

    private static string Event(string type, string members) => $"event: response.{type}\ndata: {{\"type\":\"response.{type}\",\"sequence_number\":0,{members}}}\n\n";

    private static string Response(string status) => $$"""
        {"id":"r","object":"response","created_at":1767323045,"model":"tiny","status":"{{status}}","store":false,
        "error":{{(status == "failed" ? """{"code":"server_error","message":"It broke."}""" : "null")}},
        "incomplete_details":{{(status == "incomplete" ? """{"reason":"max_output_tokens"}""" : "null")}},
        "output":[{"type":"message","id":"m","role":"assistant","status":"completed","content":[{"type":"output_text","text":"Hello","annotations":[]}]}]}
        """.ReplaceLineEndings("");
}
