using System.Text;
using Microsoft.Extensions.AI;
using RpcNet.AI.Json;

namespace RpcNet.AI.Chat;

/// <summary>Removes what a caller has already received from an answer that's generated again. It lets nothing through before all of that has come.</summary>
/// <remarks>It compares letters, not updates: a model may split the same text differently the next time.</remarks>
internal sealed class AnswerReplay(ChatResponseUpdate received)
{
    private readonly Queue<Part> _expected = new(received.Contents.SelectMany(PartsOf));
    private int _usages = received.Contents.Count(static c => c is UsageContent);

    /// <summary>How much of the first expected part has come.</summary>
    private int _at;

    private enum Kind
    {
        Text,
        Reasoning,

        /// <summary>Anything that comes as a whole.</summary>
        Other,
    }

    /// <summary>Whether all that the caller has was generated again.</summary>
    public bool IsComplete => _expected.Count == 0;

    /// <summary>Whether a content adds something to an answer.</summary>
    public static bool HasSubstance(AIContent content) => PartsOf(content).Any();

    /// <summary>Leaves the new part of an update.</summary>
    /// <param name="update">The update. Nothing may be left of it.</param>
    /// <returns>False if the answer differs from the one that the caller has.</returns>
    public bool TryRemoveReceived(ChatResponseUpdate update)
    {
        var contents = new List<AIContent>();
        foreach (var content in update.Contents)
        {
            if (content is UsageContent && _usages > 0)
            {
                _usages--;
            }
            else if (IsComplete)
            {
                contents.Add(content);
            }
            else if (!TrySkip(content, out var rest))
            {
                return false;
            }
            else if (rest is not null)
            {
                contents.Add(rest);
            }
        }

        update.Contents = contents;
        return true;
    }

    /// <summary>What has to be equal in two answers. Ids and signatures are new each time.</summary>
    private static IEnumerable<Part> PartsOf(AIContent content)
    {
        var part = content switch
        {
            UsageContent => default,
            TextContent text => new Part(Kind.Text, text.Text),
            TextReasoningContent reasoning => new Part(Kind.Reasoning, reasoning.Text),
            FunctionCallContent call => new Part(Kind.Other, $"{call.Name} {Encoding.UTF8.GetString(AIJson.Write(call.Arguments))}"),
            _ => new Part(Kind.Other, Encoding.UTF8.GetString(AIJson.Write(content))),
        };
        if (part.Value is { Length: > 0 })
        {
            yield return part;
        }

        if (content is TextReasoningContent { ProtectedData.Length: > 0 } or TextContent { Annotations.Count: > 0 })
        {
            yield return new Part(Kind.Other, content is TextContent ? "annotations" : "signature");
        }
    }

    private bool TrySkip(AIContent content, out AIContent? rest)
    {
        rest = null;
        var (letters, isLeft) = ("", false);
        foreach (var part in PartsOf(content))
        {
            var value = part.Value.AsSpan();
            while (!value.IsEmpty && _expected.TryPeek(out var expected))
            {
                var length = Math.Min(value.Length, expected.Value.Length - _at);
                if (part.Kind != expected.Kind || (part.Kind == Kind.Other ? part != expected : !expected.Value.AsSpan(_at).StartsWith(value[..length])))
                {
                    return false;
                }

                value = value[length..];
                _at = (_at + length) % expected.Value.Length;
                if (_at == 0)
                {
                    _expected.Dequeue();
                }
            }

            isLeft |= !value.IsEmpty;
            letters = part.Kind == Kind.Other ? letters : value.ToString();
        }

        if (isLeft)
        {
            rest = content is TextReasoningContent reasoning ? new TextReasoningContent(letters) { ProtectedData = reasoning.ProtectedData } : new TextContent(letters);
            (rest.Annotations, rest.AdditionalProperties) = (content.Annotations, content.AdditionalProperties);
        }

        return true;
    }

    private readonly record struct Part(Kind Kind, string Value);
}
