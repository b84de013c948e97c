using System.Text;
using Microsoft.Extensions.AI;
using RpcNet.AI.Failures;
using RpcNet.AI.Json;
using RpcNet.Client;

namespace RpcNet.AI.Embeddings;

/// <summary>An IEmbeddingGenerator whose model runs on workers. It spreads long lists of texts over them.</summary>
internal sealed class RpcEmbeddingGenerator(RpcChannel workers, RpcCallOptions? callOptions, string? model)
    : IEmbeddingGenerator<string, Embedding<float>>
{
    /// <summary>Few enough that several workers get a part, and enough that a model fills its batches.</summary>
    private const int TextsPerCall = 64;

    private const int MaxParallelCalls = 16;

    private readonly IEmbeddingService _workers = workers.CreateAdvisedClient<IEmbeddingService>(ModelRetries.Instance, callOptions);
    private readonly EmbeddingGeneratorMetadata _metadata = new("rpcnet", defaultModelId: model);

    public async Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
        IEnumerable<string> values, EmbeddingGenerationOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        string[] texts = [.. values];
        var json = Write(options);
        var embeddings = new Embedding<float>[texts.Length];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelCalls, CancellationToken = cancellationToken };
        var parts = new (byte[]? Usage, byte[]? Properties)[(texts.Length + TextsPerCall - 1) / TextsPerCall];
        await Parallel.ForAsync(0, parts.Length, parallel, async (part, token) =>
        {
            var range = (part * TextsPerCall)..Math.Min((part + 1) * TextsPerCall, texts.Length);
            var call = new EmbeddingCall { Model = options?.ModelId ?? model, Texts = texts[range], Options = json, IsCurrent = true };
            var vectors = await _workers.GenerateAsync(call, token).ConfigureAwait(false);
            VectorCodec.Read(vectors, embeddings.AsSpan(range));
            parts[part] = (vectors.Usage, vectors.Properties);
        }).ConfigureAwait(false);
        return new(embeddings)
        {
            Usage = EmbeddedText.Sum(parts.Select(static p => p.Usage is { } usage ? AIJson.Read<UsageDetails>(usage) : null)),
            AdditionalProperties = AIJson.ReadProperties(parts.FirstOrDefault().Properties),
        };
    }

    public object? GetService(Type serviceType, object? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(serviceType);
        return serviceKey is not null ? null
            : serviceType == typeof(EmbeddingGeneratorMetadata) ? _metadata
            : serviceType.IsInstanceOfType(this) ? this
            : null;
    }

    /// <summary>The channel belongs to the host.</summary>
    public void Dispose()
    {
    }

    /// <summary>Texts with the same options share a batch, so the name of the model isn't among them.</summary>
    private static string? Write(EmbeddingGenerationOptions? options)
    {
        if (options is null or { Dimensions: null, AdditionalProperties: null or { Count: 0 } })
        {
            return null;
        }

        var settings = options.Clone();
        settings.ModelId = null;
        return Encoding.UTF8.GetString(AIJson.Write(settings));
    }
}
