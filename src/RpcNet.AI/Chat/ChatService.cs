using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Models;
using RpcNet.Server.Internal;

namespace RpcNet.AI.Chat;

/// <summary>Serves this process's chat models.</summary>
internal sealed class ChatService(ServedModels<ChatModel> models) : IChatService
{
    /// <summary>Returns the slots of the model that a call asks for.</summary>
    public static SlotQueue? FindSlots(RpcCallContext context)
    {
        var (call, _) = ((ChatCall, int))context.Request!;
        return context.Services!.GetRequiredService<ServedModels<ChatModel>>().Find(call.Model).Slots;
    }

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
                // The tool runs when the next chunk is read. If this worker is lost then, the caller has to know.
                await receipt.MoveNextAsync().ConfigureAwait(false);
            }
        }
    }
}
