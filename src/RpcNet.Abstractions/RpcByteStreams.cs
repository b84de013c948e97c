using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Converts between a <see cref="Stream"/> and the items of a call, for generated code. Don't call it from your own code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcByteStreams
{
    /// <summary>Serializes the items.</summary>
    public static RpcMarshaller<RpcStreamChunk> Marshaller { get; } = new ChunkMarshaller();

    /// <summary>Returns the items of a caller's stream, which stays open.</summary>
    /// <exception cref="ArgumentException">The stream can't be read.</exception>
    public static IAsyncEnumerable<RpcStreamChunk> SendArgument(Stream? stream, string parameter) => stream switch
    {
        null => new DescribedChunks(AsyncEnumerable.Empty<RpcStreamChunk>(), info: null) { CanRepeat = true },
        { CanRead: false } => throw new ArgumentException("The stream is closed, or isn't open for reading.", parameter),
        _ => new ChunkSource(stream),
    };

    /// <summary>Runs a handler, returns the items of its stream, and disposes the stream.</summary>
    /// <exception cref="RpcSerializationException">The handler returned null, but the contract doesn't allow that.</exception>
    public static async IAsyncEnumerable<RpcStreamChunk> SendResult(
        Func<ValueTask<Stream?>> handler, bool isNotNull, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var stream = await handler().ConfigureAwait(false);
        if (stream is null && !isNotNull)
        {
            yield break;
        }

        await using var closing = RpcMarshaller.EnsureNotNull(stream, "the result").ConfigureAwait(false);
        if (!stream.CanRead)
        {
            throw new InvalidOperationException("The handler returned a stream that can't be read. Don't dispose it: RpcNet does that after it has sent the stream.");
        }

        await foreach (var chunk in new ChunkSource(stream).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            yield return chunk;
        }
    }

    /// <summary>Starts a call and waits until its handler has returned. The result is null only if the contract allows that.</summary>
    public static async ValueTask<Stream> ReceiveResultAsync(IAsyncEnumerable<RpcStreamChunk> call, bool isNotNull, CancellationToken cancellationToken) =>
        await OpenAsync(call, cancellationToken).ConfigureAwait(false)
        ?? (isNotNull ? throw new RpcFaultException(RpcStatusCode.Internal, "The server returned no Stream, but the contract doesn't allow null.") : null!);

    /// <summary>Runs a handler with the caller's stream, which is null only if the contract allows that.</summary>
    public static async ValueTask<T> ReceiveArgumentAsync<T>(IAsyncEnumerable<RpcStreamChunk> input, bool isNotNull, Func<Stream, ValueTask<T>> handler)
    {
        var stream = await OpenArgumentAsync(input, isNotNull).ConfigureAwait(false);
        await using var closing = (stream ?? Stream.Null).ConfigureAwait(false);
        return await handler(stream!).ConfigureAwait(false);
    }

    /// <summary>Runs a handler that streams its result. The caller's stream stays open until the result ends.</summary>
    public static async IAsyncEnumerable<T> ReceiveArgument<T>(
        IAsyncEnumerable<RpcStreamChunk> input, bool isNotNull, Func<Stream, IAsyncEnumerable<T>> handler, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var stream = await OpenArgumentAsync(input, isNotNull).ConfigureAwait(false);
        await using var closing = (stream ?? Stream.Null).ConfigureAwait(false);
        var items = handler(stream!) ?? throw new InvalidOperationException("The handler returned null instead of a stream of messages.");
        await foreach (var item in items.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            yield return item;
        }
    }

    private static ValueTask<Stream?> OpenArgumentAsync(IAsyncEnumerable<RpcStreamChunk> input, bool isNotNull) => isNotNull
        ? new(CreateFile(new ChunkReader(input, CancellationToken.None), (input as IStreamInput)?.Info))
        : OpenAsync(input, CancellationToken.None);

    private static RpcFile CreateFile(ChunkReader reader, StreamInfo? info) =>
        new(new ReceivedStream(reader) { Version = info?.Version }, info?.Name, info?.ContentType, info?.Length);

    private static async ValueTask<Stream?> OpenAsync(IAsyncEnumerable<RpcStreamChunk> chunks, CancellationToken callToken)
    {
        var reader = new ChunkReader(chunks, callToken);
        Stream? stream = null;
        try
        {
            if (await reader.PeekAsync(CancellationToken.None).ConfigureAwait(false) is { } first)
            {
                stream = CreateFile(reader, first.Info ?? (chunks as IStreamInput)?.Info);
            }

            return stream;
        }
        finally
        {
            if (stream is null)
            {
                await reader.CloseAsync().ConfigureAwait(false);
            }
        }
    }
}
