using System.ClientModel;
using Anthropic;
using Microsoft.Extensions.AI;
using OllamaSharp;
using OpenAI;

namespace RpcNet.AI.Tests.Servers;

public enum Api
{
    OpenAI,
    Anthropic,
    Ollama,
}

/// <summary>Creates the real clients, with their default settings.</summary>
internal static class Clients
{
    public static IChatClient Chat(Api api, Uri server) => api switch
    {
        Api.OpenAI => OpenAI(server).GetChatClient("tiny").AsIChatClient(),
        Api.Anthropic => new AnthropicClient { BaseUrl = server.AbsoluteUri.TrimEnd('/'), ApiKey = "key" }.AsIChatClient("tiny"),
        _ => new OllamaApiClient(server, "tiny"),
    };

    /// <summary>Anthropic has no embeddings.</summary>
    public static IEmbeddingGenerator<string, Embedding<float>> Embeddings(Api api, Uri server) =>
        api == Api.OpenAI ? OpenAI(server).GetEmbeddingClient("tiny").AsIEmbeddingGenerator() : new OllamaApiClient(server, "tiny");

    public static OpenAIClient OpenAI(Uri server, TimeSpan? timeout = null) => new(
        new ApiKeyCredential("key"),
        new OpenAIClientOptions { Endpoint = new Uri(server, "v1"), NetworkTimeout = timeout });
}
