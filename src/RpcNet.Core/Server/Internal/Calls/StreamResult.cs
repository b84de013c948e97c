using System.IO.Hashing;
using System.Runtime.CompilerServices;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>What a server does when a handler has returned a Stream, which the first chunk tells.</summary>
internal static class StreamResult
{
    private static readonly StreamInfo Unknown = new(Length: null, Name: null, ContentType: null);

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
                if (canResume && call.HashedBytes > 0 && chunk.Source is { } source)
                {
                    var hash = new XxHash3();
                    await source.SkipAsync(call.HashedBytes, hash.Append, cancellationToken).ConfigureAwait(false);
                    chunk.Info = (chunk.Info ?? Unknown) with { Hash = (long)hash.GetCurrentHashAsUInt64() };
                }
            }

            yield return chunk;
        }
    }

    /// <summary>A slot doesn't wait for a slow reader, unless only the slots keep such results from filling the memory.</summary>
    private static void FreeSlot(IncomingCall call, ChunkSource? source)
    {
        if (call.Admission.Grant is not null)
        {
            // A stream doesn't say how much memory it holds, so only the heap itself can tell.
            var budget = call.Memory.Budget;
            var mayFillHeap = source is not { IsFile: true } && !budget.IsHeapMostlyFree;
            if (mayFillHeap || budget.IsTight)
            {
                return;
            }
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
        return version is null ? info : (info ?? Unknown) with { Version = version };
    }
}
