using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Failures;
using RpcNet.AI.Models;

namespace RpcNet.AI.Chat;

/// <summary>Finishes an answer that another worker has begun. It sends only what's known to fit, or else fails with Aborted.</summary>
/// <param name="request">The caller's request.</param>
/// <param name="received">What the caller has of the answer.</param>
/// <param name="options">What the model can do.</param>
/// <param name="name">The model's name.</param>
/// <param name="logger">Gets what happened.</param>
internal sealed class AnswerResumption(ModelRequest request, ChatResponseUpdate received, ChatModelOptions options, string name, ILogger logger)
{
    /// <summary>A continuation that begins with this many letters of the answer has started over.</summary>
    private const int RestartLength = 12;

    private readonly ChatMessage _answer = new(ChatRole.Assistant, [.. received.Contents.Where(AnswerReplay.HasSubstance)]);
    private bool _isFinished;
    private bool _isDeclined;
    private string _obstacle = "";
    private Exception? _refusal;
    private string? _newMessageId;

    /// <exception cref="ModelException">The model has failed.</exception>
    /// <exception cref="RpcFaultException">Aborted: the model can't finish the answer.</exception>
    public async IAsyncEnumerable<ChatResponseUpdate> RunAsync()
    {
        // Repeating is exact, but takes the time of the text so far, and succeeds only by luck if the model samples.
        Func<IAsyncEnumerable<ChatResponseUpdate>>[] ways = options.IsDeterministic || _answer.Contents.Count == 0
            ? [RepeatAsync, ContinueAsync]
            : [ContinueAsync, RepeatAsync];
        foreach (var way in ways.TakeWhile(_ => !_isFinished && !_isDeclined))
        {
            await foreach (var update in way().ConfigureAwait(false))
            {
                // For the caller, it's still the same message.
                _newMessageId ??= update.MessageId;
                update.MessageId = update.MessageId == _newMessageId ? received.MessageId ?? update.MessageId : update.MessageId;
                update.ResponseId = received.ResponseId ?? update.ResponseId;
                yield return update;
            }
        }

        if (!_isFinished)
        {
            AILog.AnswerAborted(logger, name, _obstacle, _refusal);
            throw new RpcFaultException(
                RpcStatusCode.Aborted,
                $"The worker that generated this answer was lost, and the model '{name}' can't continue it: {_obstacle}. Send the messages again for a new answer.");
        }
    }

    /// <summary>Generates the whole answer again, and returns what the caller doesn't have.</summary>
    private async IAsyncEnumerable<ChatResponseUpdate> RepeatAsync()
    {
        await foreach (var update in AfterAsync(received, request.StreamAsync()).ConfigureAwait(false))
        {
            yield return update;
        }

        if (_isFinished)
        {
            AILog.AnswerRepeated(logger, name, _answer.Text.Length);
        }
        else if (options.IsDeterministic)
        {
            AILog.AnswerDiffers(logger, name);
        }
    }

    /// <summary>Lets the model go on from the text that the caller has.</summary>
    private async IAsyncEnumerable<ChatResponseUpdate> ContinueAsync()
    {
        if (await PrepareAsync().ConfigureAwait(false) is not var (continued, overlap))
        {
            yield break;
        }

        _obstacle = "what it wrote doesn't fit the text so far";
        await foreach (var update in AfterAsync(new ChatResponseUpdate(ChatRole.Assistant, overlap), UnlessRestartedAsync(continued)).ConfigureAwait(false))
        {
            yield return update;
        }

        if (_isFinished)
        {
            AILog.AnswerContinued(logger, name, _answer.Text.Length);
        }
    }

    /// <summary>Returns the request for the rest and the white space that it must begin with, or null if there's an obstacle.</summary>
    private async Task<(ModelRequest Request, string Overlap)?> PrepareAsync()
    {
        _obstacle = received.FinishReason is not null ? "only its end is missing"
            : request.Options?.ResponseFormat is ChatResponseFormatJson ? "servers begin JSON from the start"
            : received.ConversationId is not null ? "its server stores the conversation"
            : !options.HasOwnContinue && _answer.Contents.Any(static c => c is not TextContent) ? "it has more than text, such as reasoning or function calls"
            : "";
        if (_obstacle.Length > 0)
        {
            return null;
        }

        var (answer, overlap) = (_answer, "");
        if (!options.HasOwnContinue)
        {
            var way = await ContinuationProbe.RunAsync(request).ConfigureAwait(false);
            var text = way == Continuation.AfterLetter ? _answer.Text.TrimEnd() : _answer.Text;
            if (way == Continuation.None || text.Length == 0)
            {
                _obstacle = "it didn't continue an assistant's message in a test";
                return null;
            }

            (answer, overlap) = (new ChatMessage(ChatRole.Assistant, text), _answer.Text[text.Length..]);
        }

        if (Continue(answer) is not { } continued)
        {
            (_isDeclined, _obstacle) = (true, $"its {nameof(options.Continue)} returned null");
            return null;
        }

        if (request.Options?.MaxOutputTokens is not { } limit)
        {
            return (continued, overlap);
        }

        _obstacle = $"it doesn't tell how much of {nameof(ChatOptions.MaxOutputTokens)} is left, or nothing is";
        return answer.Contents.All(static c => c is TextContent)
            && limit - await ContinuationProbe.CountTokensAsync(answer.Text, Continue).ConfigureAwait(false) is > 0 and var left
            ? (continued.With(o => o.MaxOutputTokens = (int)left), overlap)
            : null;
    }

    private ModelRequest? Continue(ChatMessage answer) => options.Continue(request.Messages, answer) is { } messages ? request with { Messages = messages } : null;

    /// <summary>Returns what follows the known beginning of some updates. If they begin otherwise, it returns nothing.</summary>
    private async IAsyncEnumerable<ChatResponseUpdate> AfterAsync(ChatResponseUpdate beginning, IAsyncEnumerable<ChatResponseUpdate?> updates)
    {
        var replay = new AnswerReplay(beginning);
        await foreach (var update in updates.ConfigureAwait(false))
        {
            if (update is null || !replay.TryRemoveReceived(update))
            {
                yield break;
            }

            if (replay.IsComplete && (update.Contents.Count > 0 || update.FinishReason is not null || update.AdditionalProperties is not null || update.ConversationId is not null))
            {
                yield return update;
            }
        }

        _isFinished = replay.IsComplete;
    }

    /// <summary>Holds a continuation back until it differs from the answer's beginning. If it doesn't, or the model refuses the request, the only item is null.</summary>
    private async IAsyncEnumerable<ChatResponseUpdate?> UnlessRestartedAsync(ModelRequest continued)
    {
        var beginning = string.Concat(_answer.Contents.Where(static c => c is TextContent or TextReasoningContent)).TrimStart();
        beginning = beginning[..Math.Min(beginning.Length, RestartLength)];
        var (held, text) = (new List<ChatResponseUpdate>(), "");
        var updates = continued.StreamAsync().GetAsyncEnumerator();
        await using var disposal = updates.ConfigureAwait(false);
        var (hasMore, isRefused) = (true, false);
        try
        {
            while (text.Length < beginning.Length && beginning.StartsWith(text, StringComparison.Ordinal) && (hasMore = await updates.MoveNextAsync().ConfigureAwait(false)))
            {
                held.Add(updates.Current);
                text = (text + string.Concat(updates.Current.Contents.Where(static c => c is TextContent or TextReasoningContent))).TrimStart();
                if (updates.Current.Contents.Any(static c => c is ToolCallContent))
                {
                    // Reading on could run the function before the caller knows of it.
                    break;
                }
            }
        }
        catch (Exception e) when (ContinuationProbe.IsRefusal(e))
        {
            isRefused = true;
            _obstacle = "it refused the text so far";
            _refusal = e;
        }

        if (isRefused || (beginning.Length > 0 && text.StartsWith(beginning, StringComparison.Ordinal)))
        {
            yield return null;
            yield break;
        }

        foreach (var update in held)
        {
            yield return update;
        }

        while (hasMore && await updates.MoveNextAsync().ConfigureAwait(false))
        {
            yield return updates.Current;
        }
    }
}
