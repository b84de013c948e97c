using Microsoft.Extensions.AI;
using RpcNet.AI.Failures;

namespace RpcNet.AI.Chat;

/// <summary>A caller's messages and options, and the model that answers them.</summary>
/// <param name="Client">The model.</param>
/// <param name="Runner">Calls it.</param>
/// <param name="Messages">The messages.</param>
/// <param name="Options">The options.</param>
/// <param name="CancellationToken">Stops the model.</param>
internal sealed record ModelRequest(
    IChatClient Client, ModelRunner Runner, IReadOnlyList<ChatMessage> Messages, ChatOptions? Options, CancellationToken CancellationToken)
{
    /// <summary>Returns the request with other options.</summary>
    public ModelRequest With(Action<ChatOptions> change)
    {
        var options = Options?.Clone() ?? new ChatOptions();
        change(options);
        return this with { Options = options };
    }

    /// <exception cref="ModelException">The model has failed.</exception>
    public async Task<ChatResponse> GetResponseAsync()
    {
        var response = await Runner.RunAsync(
            token => Client.GetResponseAsync(CopyMessages(), Options?.Clone(), token), Interrupt.AtPause | Interrupt.AtTimeout, CancellationToken).ConfigureAwait(false);
        foreach (var message in response.Messages)
        {
            ThrowIfFailure(message.Contents, message.RawRepresentation);
        }

        if (Providers.HasFailed(response))
        {
            throw CreateUnfinished(response.Messages.SelectMany(static m => m.Contents).OfType<ErrorContent>().LastOrDefault());
        }

        return response;
    }

    /// <summary>Ends without an exception only if the answer is whole.</summary>
    /// <exception cref="ModelException">The model has failed.</exception>
    public async IAsyncEnumerable<ChatResponseUpdate> StreamAsync()
    {
        bool? isUnfinished = Runner.IsPlain ? true : null;
        var isEmpty = true;
        var updates = Runner.StreamAsync(token => Client.GetStreamingResponseAsync(CopyMessages(), Options?.Clone(), token), Interrupt.AtPause, CancellationToken);
        await foreach (var update in updates.ConfigureAwait(false))
        {
            ThrowIfFailure(update.Contents, update.RawRepresentation);
            isUnfinished = Providers.IsUnfinished(update, Runner.KeepsUpdates) ?? isUnfinished;
            isEmpty = false;
            var isMadeByClient = Runner.IsPlain && update.RawRepresentation is null;
            if (isUnfinished == true && isMadeByClient && update.Contents.Any(static c => c is FunctionCallContent))
            {
                // At the end of a stream, OpenAI's client makes calls of whatever it has.
                break;
            }

            if (!Providers.IsStreamError(update))
            {
                yield return update;
            }
        }

        if (isUnfinished == true || (isEmpty && Providers.IsBehind(Client)))
        {
            throw new ModelException(RpcStatusCode.Unavailable, Remedy.Again, "Its server ended the answer without a finish reason, so a part may be missing.")
            {
                HasOwnMessage = true,
            };
        }

        if (isUnfinished is null && !Runner.KeepsUpdates && Providers.IsBehind(Client))
        {
            // This can't be a failure, because middleware may answer by itself.
            Runner.ReportUnknownEnd();
        }
    }

    /// <summary>As a part of the answer, the text of a failure would reach the caller.</summary>
    private static void ThrowIfFailure(IList<AIContent> contents, object? raw)
    {
        for (var i = 0; i < contents.Count; i++)
        {
            if (contents[i] is ErrorContent error && Providers.IsFailure(error, raw))
            {
                throw CreateUnfinished(error);
            }
        }
    }

    private static ModelException CreateUnfinished(ErrorContent? error) => new(
        RpcStatusCode.Unavailable,
        Remedy.Again,
        $"Its server didn't finish the answer. {error?.Message}".TrimEnd(),
        error?.RawRepresentation as Exception);

    /// <summary>Middleware may change what it gets, and the request may be made again.</summary>
    private List<ChatMessage> CopyMessages() => [.. Messages.Select(static message =>
    {
        var copy = message.Clone();
        copy.Contents = [.. message.Contents];
        return copy;
    })];
}
