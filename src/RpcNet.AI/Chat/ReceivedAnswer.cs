using System.Text;
using Microsoft.Extensions.AI;
using RpcNet.AI.Json;

namespace RpcNet.AI.Chat;

/// <summary>What a caller has of an answer, so that another worker can go on from there.</summary>
/// <remarks>Not safe for concurrent use. A call is sent again only while its caller waits for the next update.</remarks>
internal sealed class ReceivedAnswer
{
    private readonly List<AIContent> _contents = [];
    private readonly StringBuilder _letters = new();
    private bool _isReasoning;
    private ChatResponseUpdate? _all;

    /// <summary>Grows with each content that adds to the answer.</summary>
    public int Progress { get; private set; }

    public void Add(ChatResponseUpdate update)
    {
        foreach (var content in update.Contents)
        {
            if (content is TextContent { Annotations: null } or TextReasoningContent { ProtectedData: null })
            {
                if (content.ToString() is { Length: > 0 } letters)
                {
                    EndLetters(unless: _isReasoning == content is TextReasoningContent);
                    _isReasoning = content is TextReasoningContent;
                    _letters.Append(letters);
                    Progress++;
                }
            }
            else
            {
                EndLetters();
                _contents.Add(content);
                Progress += content is UsageContent ? 0 : 1;
            }
        }

        var all = _all ??= new ChatResponseUpdate { Contents = _contents };
        all.Role = update.Role ?? all.Role;
        all.ResponseId = update.ResponseId ?? all.ResponseId;
        all.MessageId = update.MessageId ?? all.MessageId;
        all.ConversationId = update.ConversationId ?? all.ConversationId;
        all.FinishReason = update.FinishReason ?? all.FinishReason;
    }

    /// <summary>Returns all updates as one, in JSON; null before the first one.</summary>
    public byte[]? ToJson()
    {
        EndLetters();
        return _all is null ? null : AIJson.Write(_all);
    }

    private void EndLetters(bool unless = false)
    {
        if (_letters.Length > 0 && !unless)
        {
            _contents.Add(_isReasoning ? new TextReasoningContent(_letters.ToString()) : new TextContent(_letters.ToString()));
            _letters.Clear();
        }
    }
}
