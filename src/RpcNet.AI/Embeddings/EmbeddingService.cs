using RpcNet.AI.Models;

namespace RpcNet.AI.Embeddings;

/// <summary>Serves this process's embedding models.</summary>
internal sealed class EmbeddingService(ServedModels<EmbeddingModel> models) : IEmbeddingService
{
    public async ValueTask<EmbeddingVectors> GenerateAsync(EmbeddingCall call, CancellationToken cancellationToken) =>
        VectorCodec.Write(await models.Find(call.Model).GenerateAsync(call, cancellationToken).ConfigureAwait(false));
}
