using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using RpcNet.Client;

namespace RpcNet.AI.Chat;

/// <summary>An IChatClient whose model runs on workers.</summary>
internal sealed class RpcChatClient(RpcChannel workers, RpcCallOptions? callOptions, string? model) : IChatClient
{
    private readonly ChatClientMetadata _metadata = new("rpcnet", defaultModelId: model);

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options = null, CancellationToken cancellationToken = default) =>
        await Ask(messages, options, isWhole: true).ReadWholeAsync(cancellationToken).ConfigureAwait(false);

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var update in Ask(messages, options, isWhole: false).ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return update;
        }
    }

    public object? GetService(Type serviceType, object? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(serviceType);
        return serviceKey is not null ? null
            : serviceType == typeof(ChatClientMetadata) ? _metadata
            : serviceType.IsInstanceOfType(this) ? this
            : null;
    }

    /// <summary>The channel belongs to the host.</summary>
    public void Dispose()
    {
    }

    private AnswerReader Ask(IEnumerable<ChatMessage> messages, ChatOptions? options, bool isWhole)
    {
        ArgumentNullException.ThrowIfNull(messages);
        IList<ChatMessage> all = [.. messages];
        var ofConversation = (callOptions ?? new RpcCallOptions()) with { AffinityKey = ConversationKey.Of(all, options) };
        return new AnswerReader(workers, ChatCall.Create(model, all, options, isWhole), ofConversation);
    }
}
