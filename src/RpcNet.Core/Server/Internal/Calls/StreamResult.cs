using System.Runtime.CompilerServices;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>What a server does when a handler has returned a Stream, which the first chunk tells.</summary>
internal static class StreamResult
{
    public static async IAsyncEnumerable<RpcStreamChunk> SendAsync(
        IncomingCall call,
        IAsyncEnumerable<RpcStreamChunk> chunks,
        bool canResume,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var isFirst = true;
        await foreach (var chunk in chunks.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            if (isFirst)
            {
                isFirst = false;
                FreeSlot(call, chunk.Source);
                chunk.Info = Describe(call, chunk.Source, canResume);
            }

            yield return chunk;
        }
    }

    /// <summary>A slot doesn't wait for a slow reader, unless only the slots keep such results from filling the memory.</summary>
    private static void FreeSlot(IncomingCall call, ChunkSource? source)
    {
        if (call.Admission.Grant is not null)
        {
            // The other half is for the calls that would otherwise be refused.
            var bytes = source?.BytesInMemory ?? 0;
            var budget = call.Memory.Budget;
            if (budget.Used + bytes > budget.Limit / 2)
            {
                return;
            }

            call.Memory.Add(bytes);
        }

        call.Admission.Owner!.FreeSlot(call, fault: null);
    }

    private static StreamInfo? Describe(IncomingCall call, ChunkSource? source, bool canResume)
    {
        var info = call.Range is { } range ? source?.Select(range) : source?.Info;
        if (call.Range is null && !canResume)
        {
            return info;
        }

        // Copies of one file can differ in their modification times, so the handler's own word comes first.
        var metadata = call.Context!.ResponseMetadataOrNull;
        var stated = metadata?["etag"] ?? metadata?["last-modified"];
        var version = stated is null ? source?.FindVersion() : SlotSettings.HashOf(stated);
        if (version is null)
        {
            return info;
        }

        info ??= new StreamInfo(Length: null, Name: null, ContentType: null);
        return info with { Version = version };
    }
}
