namespace RpcNet;

/// <summary>What the sender of a <see cref="Stream"/> says about it.</summary>
/// <param name="Length">The bytes from the stream's position to its end, whatever range was asked for.</param>
internal sealed record StreamInfo(long? Length, string? Name, string? ContentType)
{
    /// <summary>Whether the sender has applied the call's <see cref="StreamRange"/>.</summary>
    public bool HasRange { get; init; }

    /// <summary>Changes when a file changes; null if unknown. Only a call that can resume or has a range gets it.</summary>
    public long? Version { get; init; }

    /// <summary>The XXH3 of the first bytes, if the call has asked for that in their place.</summary>
    public long? Hash { get; init; }

    /// <summary>Whether the application has stated something, so that the call must fail if that can't be sent.</summary>
    public bool IsStated => Name is not null || ContentType is not null;
}

/// <summary>The part of a <see cref="Stream"/> result that an HTTP caller wants. Only a stream that can seek follows it.</summary>
/// <param name="Count">Null for the rest.</param>
internal sealed record StreamRange(long Skip, long? Count)
{
    /// <summary>Whether the call can't resume with another version of its file, even if the bytes agree. It isn't sent.</summary>
    public bool NeedsOneVersion { get; init; }
}

/// <summary>The input of a call, if it may be the chunks of a <see cref="Stream"/>.</summary>
internal interface IStreamInput
{
    /// <summary>Null if nothing is known.</summary>
    StreamInfo? Info { get; }

    /// <summary>Whether another enumeration would give the same bytes. It can become false. Any thread may ask.</summary>
    bool CanRepeat { get; }
}

/// <summary>Chunks, and what their sender has said about them.</summary>
internal sealed class DescribedChunks(IAsyncEnumerable<RpcStreamChunk> chunks, StreamInfo? info)
    : IAsyncEnumerable<RpcStreamChunk>, IStreamInput
{
    public StreamInfo? Info => info;

    public bool CanRepeat { get; init; }

    public IAsyncEnumerator<RpcStreamChunk> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        chunks.GetAsyncEnumerator(cancellationToken);
}
