using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests.Chat;

/// <summary>A model that samples, and an application that says how it continues.</summary>
public sealed class OwnContinueTests
{
    [Theory]
    [InlineData("", " upon a time", "Once upon a time")]
    [InlineData("", "Once upon a time", null)]
    [InlineData("", "\nOnce", null)]
    [InlineData("json", " upon a time", null)]
    [InlineData("limit", " upon a time", null)]
    [InlineData("stored", " upon a time", null)]
    public async Task Answer_AfterTheModelFailed_UsesTheContinuationOnlyIfItCanFit(string kind, string continuation, string? expected)
    {
        var starts = 0;
        await using var host = await ModelHost.StartAsync(
            new ScriptedModel((messages, _) => messages[^1].Text == "Go on." ? continuation.Select(static c => new ChatResponseUpdate(ChatRole.Assistant, $"{c}")) : Start()),
            static o => o.Continue = static (messages, answer) => [.. messages, answer, new(ChatRole.User, "Go on.")]);
        var options = new ChatOptions { ResponseFormat = kind == "json" ? ChatResponseFormat.Json : null, MaxOutputTokens = kind == "limit" ? 100 : null };
        var answer = Answer.Read(host.Client, "Tell a tale.", TimeProvider.System, options);

        var fault = (RpcFaultException?)await Record.ExceptionAsync(() => answer.Reading);
        Assert.Equal((expected ?? "Once", expected is null ? RpcStatusCode.Aborted : null), (answer.Response.Text, fault?.Status));

        IEnumerable<ChatResponseUpdate> Start()
        {
            yield return new(ChatRole.Assistant, ++starts == 1 ? "Once" : "Long ago") { ConversationId = kind == "stored" ? "c" : null };
            if (starts == 1)
            {
                throw new HttpIOException(HttpRequestError.ResponseEnded);
            }
        }
    }
}
