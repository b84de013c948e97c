using Microsoft.Extensions.AI;
using RpcNet.AI.Json;

namespace RpcNet.AI.Chat;

/// <summary>
/// Converts one stream of updates to chunks, on the worker. Most updates only bring a few letters, and their JSON would take longer than their transport.
/// </summary>
internal sealed class ChatChunkWriter
{
    private ChatResponseUpdate? _whole;

    public ChatChunk Write(ChatResponseUpdate update)
    {
        if (_whole is { } whole && update.Contents is [var content] && IsPlain(content) && IsLike(whole, update))
        {
            return new ChatChunk { Text = ((TextContent)content).Text, CreatedAt = update.CreatedAt == whole.CreatedAt ? null : update.CreatedAt };
        }

        // A model may use the same object for its next update.
        _whole = update.Clone();
        return new ChatChunk { Update = AIJson.Write(update) };
    }

    private static bool IsPlain(AIContent content) =>
        content.GetType() == typeof(TextContent) && content is { AdditionalProperties: null, Annotations: null };

    /// <summary>Whether a reader that knows one update needs only the contents of the other.</summary>
    private static bool IsLike(ChatResponseUpdate whole, ChatResponseUpdate update) =>
        update is { FinishReason: null, AdditionalProperties: null, ContinuationToken: null }
        && (update.CreatedAt is not null || whole.CreatedAt is null)
        && update.Role == whole.Role
        && update.MessageId == whole.MessageId
        && update.ResponseId == whole.ResponseId
        && update.ConversationId == whole.ConversationId
        && update.ModelId == whole.ModelId
        && update.AuthorName == whole.AuthorName;
}

/// <summary>Converts chunks back to updates, on the client. Chunks of several workers can follow each other.</summary>
internal sealed class ChatChunkReader
{
    private ChatResponseUpdate _whole = new();

    public ChatResponseUpdate Read(ChatChunk chunk)
    {
        if (chunk.Update is { } json)
        {
            var update = AIJson.Read<ChatResponseUpdate>(json);
            _whole = Like(update);
            return update;
        }

        var next = Like(_whole);
        next.CreatedAt = chunk.CreatedAt ?? next.CreatedAt;
        next.Contents.Add(new TextContent(chunk.Text));
        return next;
    }

    /// <summary>Creates an update without contents. The caller may change those that it gets, so they aren't shared.</summary>
    private static ChatResponseUpdate Like(ChatResponseUpdate update) => new()
    {
        Role = update.Role,
        MessageId = update.MessageId,
        ResponseId = update.ResponseId,
        ConversationId = update.ConversationId,
        ModelId = update.ModelId,
        AuthorName = update.AuthorName,
        CreatedAt = update.CreatedAt,
    };
}
