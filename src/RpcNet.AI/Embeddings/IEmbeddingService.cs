using System.Text;
using Microsoft.Extensions.AI;
using Nerdbank.MessagePack;
using RpcNet.AI.Json;

namespace RpcNet.AI.Embeddings;

/// <summary>A worker's embedding models.</summary>
[RpcService("ai.v1.Embeddings")]
internal interface IEmbeddingService
{
    /// <summary>Computes a vector for each text.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<EmbeddingVectors> GenerateAsync(EmbeddingCall call, CancellationToken cancellationToken = default);
}

/// <summary>Texts for a model.</summary>
internal sealed record EmbeddingCall
{
    /// <summary>The model's name; null if the worker has only one.</summary>
    [Key(0)]
    public string? Model { get; init; }

    [Key(1)]
    public required string[] Texts { get; init; }

    /// <summary>The EmbeddingGenerationOptions as JSON, or null.</summary>
    [Key(2)]
    public string? Options { get; init; }

    /// <inheritdoc cref="Chat.ChatCall.IsCurrent"/>
    [Key(3)]
    public bool IsCurrent { get; init; }

    public EmbeddingGenerationOptions? ReadOptions()
    {
        var options = Options is null ? null : AIJson.Read<EmbeddingGenerationOptions>(Encoding.UTF8.GetBytes(Options));
        AIJson.Unwrap(options?.AdditionalProperties);
        return options;
    }
}

/// <summary>Vectors, all of the same length, in the order of their texts.</summary>
internal sealed record EmbeddingVectors
{
    /// <summary>The numbers of all vectors, one vector after the other: little-endian, 4 bytes each.</summary>
    [Key(0)]
    public required byte[] Values { get; init; }

    /// <summary>How the model calls itself, or null.</summary>
    [Key(1)]
    public string? ModelId { get; init; }

    /// <summary>The UsageDetails as JSON, or null.</summary>
    [Key(2)]
    public byte[]? Usage { get; init; }

    /// <summary>The additional properties of the result as JSON, or null.</summary>
    [Key(3)]
    public byte[]? Properties { get; init; }

    /// <summary>For each text, when its vector was created. Null if the model doesn't say.</summary>
    [Key(4)]
    public DateTimeOffset?[]? CreatedAt { get; init; }

    /// <summary>For each text, the additional properties of its vector as JSON. Null if none has any.</summary>
    [Key(5)]
    public byte[]?[]? VectorProperties { get; init; }
}
