using System.Runtime.CompilerServices;
using RpcNet.AI.Models;

namespace RpcNet.AI.Chat;

/// <summary>Serves this process's chat models.</summary>
internal sealed class ChatService(ServedModels<ChatModel> models) : IChatService
{
    public async IAsyncEnumerable<ChatChunk> GenerateAsync(
        ChatCall call, IAsyncEnumerable<bool> receipts, int received, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var receipt = receipts.GetAsyncEnumerator(cancellationToken);
        await using var disposal = receipt.ConfigureAwait(false);
        await foreach (var chunk in models.Find(call.Model).GenerateAsync(call, cancellationToken).ConfigureAwait(false))
        {
            yield return chunk;
            if (chunk.RunsTool)
            {
                // The tool runs when the next chunk is read. If this worker is lost then, the caller has to know. Callers of 0.2 send no receipts.
                await receipt.MoveNextAsync().ConfigureAwait(false);
            }
        }
    }
}
