using Microsoft.Extensions.AI;
using RpcNet.AI.Chat;

namespace RpcNet.AI.Tests.Chat;

/// <summary>What's new in an answer that's generated again.</summary>
public sealed class AnswerReplayTests
{
    private static readonly ChatResponseUpdate s_received = new(ChatRole.Assistant, [new TextReasoningContent("Hm. "), new TextContent("Once upon"), new UsageContent()]);

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(100)]
    public void Answer_SplitInAnotherWay_GivesTheRest(int size)
    {
        var replay = new AnswerReplay(s_received);
        var rest = "";
        Assert.True(replay.TryRemoveReceived(new(ChatRole.Assistant, [new TextReasoningContent("Hm. ")])));
        foreach (var part in "Once upon a time".Chunk(size))
        {
            var update = new ChatResponseUpdate(ChatRole.Assistant, new string(part));
            Assert.True(replay.TryRemoveReceived(update));
            rest += update.Text;
        }

        Assert.Equal(" a time", rest);
        Assert.True(replay.IsComplete);

        ChatResponseUpdate usage = new(ChatRole.Assistant, [new UsageContent(), new UsageContent()]);
        Assert.True(replay.TryRemoveReceived(usage));
        Assert.Single(usage.Contents);
    }

    [Fact]
    public void Answer_ThatDiffers_IsNoticed()
    {
        var replay = new AnswerReplay(s_received);
        Assert.True(replay.TryRemoveReceived(new(ChatRole.Assistant, [new TextReasoningContent("Hm. "), new TextContent("Once")])));
        Assert.False(replay.TryRemoveReceived(new(ChatRole.Assistant, " there was")));
        Assert.False(new AnswerReplay(s_received).TryRemoveReceived(new(ChatRole.Assistant, "Once upon a time")));
    }

    [Theory]
    [InlineData("Measure", "Rome", true)]
    [InlineData("Measure", "Oslo", false)]
    [InlineData("Heat", "Rome", false)]
    public void Call_WithAnotherId_IsTheSameIfItsNameAndArgumentsAre(string name, string city, bool isSame)
    {
        var replay = new AnswerReplay(Call("1", "Measure", "Rome"));
        Assert.Equal((isSame, isSame), (replay.TryRemoveReceived(Call("2", name, city)), replay.IsComplete));

        static ChatResponseUpdate Call(string id, string name, string city) =>
            new(ChatRole.Assistant, [new FunctionCallContent(id, name, new Dictionary<string, object?> { ["city"] = city })]);
    }
}
