using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;
using RpcNet.AI.Json;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests.Chat;

/// <summary>Values that are declared as object keep their types, wherever they are.</summary>
public sealed class TypedValueTests
{
    private static readonly object?[] s_values =
    [
        null, "text", "", true, 'c', (byte)1, (short)2, 3, 4u, long.MaxValue, ulong.MaxValue, 0.1f, 1.0, 0.1m, Guid.Empty, new Uri("https://example.com/"),
        DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, TimeSpan.FromSeconds(1), new byte[] { 1 }, new[] { "a" }, new List<string> { "b" },
    ];

    [Fact]
    public async Task Values_InRequestAndAnswer_KeepTheirTypes()
    {
        await using var host = await ModelHost.StartAsync(new ScriptedModel(static (messages, options) =>
            [new(ChatRole.Assistant, messages[0].Contents) { AdditionalProperties = new() { ["message"] = messages[0].AdditionalProperties!["v"], ["option"] = options!.AdditionalProperties!["v"] } }]));
        foreach (var value in s_values)
        {
            AIContent[] contents =
            [
                new FunctionResultContent("1", value),
                new ToolApprovalRequestContent("2", new FunctionCallContent("2", "F", Holding(value))),
                new TextContent("x") { AdditionalProperties = Holding(value), Annotations = [new CitationAnnotation { AdditionalProperties = Holding(value) }] },
            ];
            var update = await host.Client.GetStreamingResponseAsync(
                new ChatMessage(ChatRole.User, contents) { AdditionalProperties = Holding(value) }, new ChatOptions { AdditionalProperties = Holding(value) }).SingleAsync();

            object?[] arrived =
            [
                ((FunctionResultContent)update.Contents[0]).Result,
                ((FunctionCallContent)((ToolApprovalRequestContent)update.Contents[1]).ToolCall).Arguments!["v"],
                update.Contents[2].AdditionalProperties!["v"],
                update.Contents[2].Annotations![0].AdditionalProperties!["v"],
                .. update.AdditionalProperties!.Values,
            ];
            Assert.All(arrived, a =>
            {
                Assert.Equal(value?.GetType(), a?.GetType());
                Assert.Equal(value, a);
            });
        }

        static AdditionalPropertiesDictionary Holding(object? value) => new() { ["v"] = value };
    }

    [Fact]
    public void Exception_OfAFunction_LeavesItsTextBehind()
    {
        var json = AIJson.Write<AIContent>(new FunctionResultContent("1", "Error") { Exception = new IOException("secret") });
        Assert.NotNull(((FunctionResultContent)AIJson.Read<AIContent>(json)).Exception);
        Assert.DoesNotContain("secret", Encoding.UTF8.GetString(json));
    }

    [Fact]
    public void Kind_ThatIsUnknownOrWrong_CreatesNothing()
    {
        Assert.IsType<JsonElement>(((FunctionResultContent)Read("System.IO.FileInfo")).Result);
        Assert.Equal(RpcStatusCode.InvalidArgument, Assert.Throws<RpcFaultException>(() => Read("int")).Status);

        static AIContent Read(string kind) =>
            AIJson.Read<AIContent>(Encoding.UTF8.GetBytes($$"""{"$type":"functionResult","callId":"1","result":"a","result.kind":"{{kind}}"}"""));
    }

    [Fact]
    public async Task Tool_WhosePropertiesIgnoreCase_StillDoes()
    {
        await using var host = await ModelHost.StartAsync(new ScriptedModel(static (_, options) =>
            [new(ChatRole.Assistant, string.Join(' ', options!.Tools!.Select(static t => t.AdditionalProperties.ContainsKey("Strict"))))]));
        IReadOnlyDictionary<string, object?>[] properties = [new AdditionalPropertiesDictionary { ["strict"] = true }, new Dictionary<string, object?> { ["strict"] = true }];
        var tools = properties.Select(static p => AIFunctionFactory.Create(static () => 1, new AIFunctionFactoryOptions { Name = "F", AdditionalProperties = p }));
        Assert.Equal("True False", (await host.Client.GetResponseAsync("Hello", new ChatOptions { Tools = [.. tools] })).Text);
    }
}
