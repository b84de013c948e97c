using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Models;

namespace RpcNet.AI.Chat;

/// <summary>A chat model that this process serves.</summary>
internal sealed class ChatModel(string name, IChatClient client, ChatModelOptions options, ILogger logger) : IServedModel, IDisposable
{
    private readonly ModelSlots _slots = new(name, options.MaxConcurrency, options.MaxWaiting);

    public string Name => name;

    /// <summary>Generates an answer, or the rest of one.</summary>
    /// <param name="messages">The messages of the call.</param>
    /// <param name="settings">The options of the call.</param>
    /// <param name="received">What the caller has of the answer; null for a new one.</param>
    /// <param name="cancellationToken">Stops the model.</param>
    public async IAsyncEnumerable<ChatResponseUpdate> GenerateAsync(
        IList<ChatMessage> messages, ChatOptions? settings, ChatResponseUpdate? received, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var slot = await _slots.EnterAsync(cancellationToken).ConfigureAwait(false);
        var updates = received is null ? client.GetStreamingResponseAsync(messages, settings, cancellationToken)
            : options.IsDeterministic ? RepeatAsync(messages, settings, received, cancellationToken)
            : ContinueAsync(messages, settings, received, cancellationToken);
        await foreach (var update in ModelFaults.TranslateAsync(updates, name, logger, cancellationToken).ConfigureAwait(false))
        {
            if (received is not null)
            {
                // For the caller, it's still the same message.
                update.ResponseId = received.ResponseId ?? update.ResponseId;
                update.MessageId = received.MessageId ?? update.MessageId;
            }

            yield return update;
        }
    }

    public void Dispose()
    {
        _slots.Dispose();
        client.Dispose();
    }

    /// <summary>Generates the whole answer again, and returns what the caller doesn't have.</summary>
    private async IAsyncEnumerable<ChatResponseUpdate> RepeatAsync(
        IList<ChatMessage> messages, ChatOptions? settings, ChatResponseUpdate received, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var replay = new AnswerReplay(received);
        await foreach (var update in client.GetStreamingResponseAsync(messages, settings, cancellationToken).ConfigureAwait(false))
        {
            if (!replay.TryRemoveReceived(update))
            {
                break;
            }

            if (update.Contents.Count > 0 || update.FinishReason is not null)
            {
                yield return update;
            }
        }

        if (!replay.IsComplete)
        {
            AILog.AnswerDiffers(logger, name);
            await foreach (var update in ContinueAsync(messages, settings, received, cancellationToken).ConfigureAwait(false))
            {
                yield return update;
            }
        }
    }

    /// <summary>Lets the model go on from the text that the caller has.</summary>
    private IAsyncEnumerable<ChatResponseUpdate> ContinueAsync(
        IList<ChatMessage> messages, ChatOptions? settings, ChatResponseUpdate received, CancellationToken cancellationToken)
    {
        var answer = new ChatMessage(ChatRole.Assistant, [.. received.Contents.Where(static c => c is not UsageContent)]);
        if (answer.Contents.Count > 0)
        {
            messages = options.Continue([.. messages], answer) is { } continued ? [.. continued] : throw new RpcFaultException(
                RpcStatusCode.Aborted,
                $"The worker that generated this answer was lost, and the model '{name}' can't continue it. Send the messages again for a new answer.");
            AILog.AnswerContinued(logger, name, answer.Text.Length);
        }

        return client.GetStreamingResponseAsync(messages, settings, cancellationToken);
    }
}
