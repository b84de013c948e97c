using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Failures;

/// <summary>What we know about the clients of OpenAI, Anthropic and OllamaSharp. It goes by names, so that this package depends on none of them.</summary>
internal static class Providers
{
    /// <summary>Whether a type belongs to one of these clients.</summary>
    public static bool Owns(Type type) =>
        type.Namespace is { } name && (name.StartsWith("OpenAI", StringComparison.Ordinal) || name.StartsWith("Anthropic.", StringComparison.Ordinal)
            || name.StartsWith("OllamaSharp", StringComparison.Ordinal) || name.StartsWith("System.ClientModel", StringComparison.Ordinal));

    /// <summary>OllamaSharp's exceptions for the status 400.</summary>
    public static bool IsRefusal(Exception exception) => exception.GetType().FullName
        is "OllamaSharp.Models.Exceptions.OllamaException" or "OllamaSharp.Models.Exceptions.ModelDoesNotSupportToolsException";

    /// <summary>An error that the server has sent in the middle of an answer.</summary>
    public static bool IsStreamError(Exception exception) => exception.GetType().FullName
        is "OllamaSharp.Models.Exceptions.ResponseError" or "Anthropic.Exceptions.AnthropicSseException";

    /// <summary>
    /// Whether an answer is unfinished after this update; null if the update doesn't tell. These clients end a stream without an error if the server closes it
    /// too early, but their APIs end each whole answer with a reason.
    /// </summary>
    public static bool? IsUnfinished(ChatResponseUpdate update) =>
        update.FinishReason is not null ? false
        : update.RawRepresentation?.GetType() is not { } raw || !Owns(raw) ? null

        // OpenAI's Responses API ends with the first at the limit of tokens, and Ollama's reason is optional.
        : raw.Name is not ("StreamingResponseIncompleteUpdate" or "ChatDoneResponseStream");

    /// <summary>OpenAI's Responses API reports a failed answer with the status 200, and its client only notes that in a property.</summary>
    public static bool HasFailed(ChatResponse response) => response.AdditionalProperties?.GetValueOrDefault("Error") is { } error && Owns(error.GetType());

    /// <summary>Whether an update only stands for an error in the stream. OllamaSharp makes an empty one of it, which would begin a new message.</summary>
    public static bool IsStreamError(ChatResponseUpdate update) =>
        update is { Role.Value: "unknown", Text: "", RawRepresentation: { } raw } && raw.GetType().FullName == "OllamaSharp.Models.Chat.ChatResponseStream";

    /// <summary>
    /// Whether a chat client or generator is one of these, with at most middleware that only observes calls or sets options. Such a client runs no functions,
    /// calls no other servers, and does the same whether it streams or not.
    /// </summary>
    public static bool IsPlain(object client)
    {
        var type = client.GetType();
        return type.Assembly.GetName().Name switch
        {
            "Microsoft.Extensions.AI.OpenAI" or "Anthropic" or "OllamaSharp" => true,
            "Microsoft.Extensions.AI" => type.Name switch
            {
                "LoggingChatClient" or "OpenTelemetryChatClient" or "ConfigureOptionsChatClient" => IsPlain(InnerClient((DelegatingChatClient)client)),
                "LoggingEmbeddingGenerator`2" or "OpenTelemetryEmbeddingGenerator`2" or "ConfigureOptionsEmbeddingGenerator`2" =>
                    IsPlain(Generators<string, Embedding<float>>.Inner((DelegatingEmbeddingGenerator<string, Embedding<float>>)client)),
                _ => false,
            },
            _ => false,
        };
    }

    /// <summary>Whether one of these clients is behind any middleware.</summary>
    public static bool IsBehind(IChatClient client) => client.GetService<ChatClientMetadata>()?.ProviderName is "openai" or "anthropic" or "ollama";

    /// <summary>Whether a client has the middleware of UseFunctionInvocation.</summary>
    public static bool InvokesFunctions(IChatClient client) =>
        Type.GetType("Microsoft.Extensions.AI.FunctionInvokingChatClient, Microsoft.Extensions.AI") is { } type && client.GetService(type) is not null;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_InnerClient")]
    private static extern IChatClient InnerClient(DelegatingChatClient client);

    private static class Generators<TInput, TEmbedding>
        where TEmbedding : Embedding
    {
        [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_InnerGenerator")]
        public static extern IEmbeddingGenerator<TInput, TEmbedding> Inner(DelegatingEmbeddingGenerator<TInput, TEmbedding> generator);
    }
}
