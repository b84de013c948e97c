using System.Reflection;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Failures;

/// <summary>What we know about the clients of OpenAI, Anthropic and OllamaSharp. It goes by names, so that this package depends on none of them.</summary>
internal static class Providers
{
    private const BindingFlags Protected = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly string[] Packages = ["OpenAI", "Anthropic", "OllamaSharp", "System.ClientModel"];

    // GetService finds middleware of a given type, but can't show that there's no other.
    private static readonly PropertyInfo? InnerClient = typeof(DelegatingChatClient).GetProperty("InnerClient", Protected);
    private static readonly PropertyInfo? InnerGenerator =
        typeof(DelegatingEmbeddingGenerator<string, Embedding<float>>).GetProperty("InnerGenerator", Protected);

    /// <summary>If false, all middleware counts as the application's own.</summary>
    public static bool CanUnwrap => InnerClient is not null && InnerGenerator is not null;

    /// <summary>Whether a type belongs to one of these clients. It may move to another namespace or assembly.</summary>
    public static bool Owns(Type type) => IsOfAPackage(type.Namespace, '.') || IsOfAPackage(type.Assembly.FullName, ',');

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
    /// <param name="update">The update.</param>
    /// <param name="keepsUpdates">See <see cref="KeepsUpdates"/>.</param>
    public static bool? IsUnfinished(ChatResponseUpdate update, bool keepsUpdates)
    {
        if (update.FinishReason is not null)
        {
            return false;
        }

        if (update.RawRepresentation?.GetType() is { } raw && Owns(raw))
        {
            // OpenAI's Responses API ends with the first at the limit of tokens, and Ollama's reason is optional.
            return raw.Name is not ("StreamingResponseIncompleteUpdate" or "ChatDoneResponseStream");
        }

        if (keepsUpdates && update.Contents.Any(static c => c is TextContent { Text: not "" } or TextReasoningContent { Text: not "" }))
        {
            return true;
        }

        return null;
    }

    /// <summary>OpenAI's Responses API reports a failed answer with the status 200, and its client doesn't throw.</summary>
    public static bool HasFailed(ChatResponse response)
    {
        var contents = response.Messages.SelectMany(static m => m.Contents);
        if (response.FinishReason is null && contents.LastOrDefault() is ErrorContent { ErrorCode: not "Refusal" })
        {
            return true;
        }

        // An answer without a message has the error only here.
        return response.AdditionalProperties?.GetValueOrDefault("Error") is { } error && Owns(error.GetType());
    }

    /// <summary>Whether a content reports an exception or an error of the provider's server, rather than a part of the answer.</summary>
    /// <param name="error">The content.</param>
    /// <param name="raw">The RawRepresentation of its update or message.</param>
    public static bool IsFailure(ErrorContent error, object? raw) =>
        error.RawRepresentation is Exception || raw is Exception || (error.ErrorCode != "Refusal" && raw is not null && Owns(raw.GetType()));

    /// <summary>Whether an update only stands for an error in the stream. OllamaSharp makes an empty one of it, which would begin a new message.</summary>
    public static bool IsStreamError(ChatResponseUpdate update) =>
        update is { Role.Value: "unknown", Text: "", RawRepresentation: { } raw } && raw.GetType().FullName == "OllamaSharp.Models.Chat.ChatResponseStream";

    /// <summary>
    /// Whether a chat client or generator is one of these, with at most middleware that only observes calls or sets options. Such a client runs no functions,
    /// calls no other servers, and does the same whether it streams or not.
    /// </summary>
    public static bool IsPlain(object client) => IsKnown(client, allowsFunctions: false);

    /// <summary>Whether a client is plain, except that it may run functions. So all text and finish reasons are the server's.</summary>
    public static bool KeepsUpdates(object client) => IsKnown(client, allowsFunctions: true);

    /// <summary>Whether one of these clients is behind any middleware.</summary>
    public static bool IsBehind(IChatClient client) => client.GetService<ChatClientMetadata>()?.ProviderName is "openai" or "anthropic" or "ollama";

    /// <summary>Whether a client has the middleware of UseFunctionInvocation.</summary>
    public static bool InvokesFunctions(IChatClient client) =>
        Type.GetType("Microsoft.Extensions.AI.FunctionInvokingChatClient, Microsoft.Extensions.AI") is { } type && client.GetService(type) is not null;

    private static bool IsOfAPackage(ReadOnlySpan<char> name, char separator)
    {
        foreach (var package in Packages)
        {
            if (name.StartsWith(package))
            {
                return name.Length == package.Length || name[package.Length] == separator;
            }
        }

        return false;
    }

    private static bool IsKnown(object? client, bool allowsFunctions) => client?.GetType().Assembly.GetName().Name switch
    {
        "Microsoft.Extensions.AI.OpenAI" or "Anthropic" or "OllamaSharp" => true,
        "Microsoft.Extensions.AI" => IsKnownMiddleware(client.GetType(), allowsFunctions) && IsKnown(Unwrap(client), allowsFunctions),
        _ => false,
    };

    private static bool IsKnownMiddleware(Type type, bool allowsFunctions) => type.Name switch
    {
        "LoggingChatClient" or "OpenTelemetryChatClient" or "ConfigureOptionsChatClient" => true,
        "LoggingEmbeddingGenerator`2" or "OpenTelemetryEmbeddingGenerator`2" or "ConfigureOptionsEmbeddingGenerator`2" => true,
        "FunctionInvokingChatClient" => allowsFunctions,
        _ => false,
    };

    private static object? Unwrap(object middleware) => middleware switch
    {
        DelegatingChatClient => InnerClient?.GetValue(middleware),
        DelegatingEmbeddingGenerator<string, Embedding<float>> => InnerGenerator?.GetValue(middleware),
        _ => null,
    };
}
