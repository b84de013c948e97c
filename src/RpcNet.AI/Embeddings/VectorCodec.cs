using System.Buffers.Binary;
using Microsoft.Extensions.AI;
using RpcNet.AI.Json;

namespace RpcNet.AI.Embeddings;

/// <summary>Converts embeddings to <see cref="EmbeddingVectors"/> and back.</summary>
internal static class VectorCodec
{
    public static EmbeddingVectors Write(EmbeddedText[] texts)
    {
        var embeddings = Array.ConvertAll(texts, static t => t.Embedding);
        var dimensions = embeddings.Length == 0 ? 0 : embeddings[0].Vector.Length;
        var values = new byte[embeddings.Length * dimensions * sizeof(float)];
        var at = 0;
        foreach (var embedding in embeddings)
        {
            if (embedding.Vector.Length != dimensions)
            {
                throw new RpcFaultException(RpcStatusCode.Internal, "The model returned vectors of different lengths.");
            }

            foreach (var value in embedding.Vector.Span)
            {
                BinaryPrimitives.WriteSingleLittleEndian(values.AsSpan(at), value);
                at += sizeof(float);
            }
        }

        return new EmbeddingVectors
        {
            Values = values,
            ModelId = embeddings.FirstOrDefault()?.ModelId,
            Usage = EmbeddedText.Sum(texts.Select(static t => t.Usage)) is { } usage ? AIJson.Write(usage) : null,
            Properties = AIJson.WriteProperties(texts.FirstOrDefault()?.Properties),
            CreatedAt = embeddings.Any(static e => e.CreatedAt is not null) ? Array.ConvertAll(embeddings, static e => e.CreatedAt) : null,
            VectorProperties = embeddings.Any(static e => e.AdditionalProperties is not null)
                ? Array.ConvertAll(embeddings, static e => AIJson.WriteProperties(e.AdditionalProperties))
                : null,
        };
    }

    /// <param name="vectors">The vectors.</param>
    /// <param name="embeddings">Gets an embedding for each text.</param>
    public static void Read(EmbeddingVectors vectors, Span<Embedding<float>> embeddings)
    {
        var size = vectors.Values.Length / embeddings.Length;
        if (size * embeddings.Length != vectors.Values.Length || size % sizeof(float) != 0)
        {
            throw new RpcFaultException(RpcStatusCode.DataLoss, $"{vectors.Values.Length} bytes aren't vectors for {embeddings.Length} texts.");
        }

        for (var i = 0; i < embeddings.Length; i++)
        {
            var vector = new float[size / sizeof(float)];
            for (var j = 0; j < vector.Length; j++)
            {
                vector[j] = BinaryPrimitives.ReadSingleLittleEndian(vectors.Values.AsSpan((i * size) + (j * sizeof(float))));
            }

            embeddings[i] = new Embedding<float>(vector)
            {
                ModelId = vectors.ModelId,
                CreatedAt = vectors.CreatedAt?.ElementAtOrDefault(i),
                AdditionalProperties = AIJson.ReadProperties(vectors.VectorProperties?.ElementAtOrDefault(i)),
            };
        }
    }
}
