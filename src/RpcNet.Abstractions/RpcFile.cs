namespace RpcNet;

/// <summary>A stream with a name and a content type. Send one as a <see cref="Stream"/> result or argument.</summary>
/// <remarks>
/// Every stream that RpcNet receives is an <see cref="RpcFile"/>. It can't seek, but it has a <see cref="Length"/> if the sender's stream
/// had one. The length, the name and the type are what the sender has stated, so don't trust them more than other arguments.
/// </remarks>
public sealed class RpcFile : Stream
{
    private readonly long? _length;
    private long _read;
    private bool _isDisposed;

    /// <summary>Describes a stream. Disposing the file disposes the stream.</summary>
    /// <param name="content">The bytes, from the stream's current position.</param>
    /// <param name="name">The file's name. A browser saves a file that has a name, instead of showing it.</param>
    /// <param name="contentType">The media type, such as "application/pdf".</param>
    /// <param name="length">How many bytes a stream that can't seek will give. If it gives fewer, the call fails.</param>
    /// <exception cref="ArgumentOutOfRangeException">The length is negative.</exception>
    public RpcFile(Stream content, string? name = null, string? contentType = null, long? length = null)
    {
        ArgumentNullException.ThrowIfNull(content);
        ArgumentOutOfRangeException.ThrowIfNegative(length ?? 0, nameof(length));
        Content = content;
        Name = name;
        ContentType = contentType;
        _length = length ?? (content as RpcFile)?.Remaining;
        HasStatedLength = content is not ReceivedStream && (length is not null || content is RpcFile { HasStatedLength: true });
    }

    /// <summary>The file's name; null for none. Never use a caller's name as a path without checking it.</summary>
    public string? Name { get; }

    /// <summary>The media type; null for none.</summary>
    public string? ContentType { get; }

    /// <summary>Whether <see cref="Length"/> is known.</summary>
    public bool HasLength => CanSeek || _length is not null;

    /// <inheritdoc/>
    public override bool CanRead => Content.CanRead;

    /// <inheritdoc/>
    public override bool CanSeek => Content.CanSeek;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <summary>The number of bytes.</summary>
    /// <exception cref="NotSupportedException"><see cref="HasLength"/> is false.</exception>
    public override long Length => CanSeek
        ? Content.Length
        : _length ?? throw new NotSupportedException("The stream's length isn't known. To get it, copy the stream to a file.");

    /// <summary>The position. In a stream that can't seek, it's the number of bytes that have been read.</summary>
    public override long Position
    {
        get => CanSeek ? Content.Position : _read;
        set => Content.Position = value;
    }

    internal Stream Content { get; }

    /// <summary>Whether the length is from this application, and not from the stream's sender.</summary>
    internal bool HasStatedLength { get; }

    /// <summary>What is left of a stated length.</summary>
    internal long? Remaining => _length is { } length ? Math.Max(0, length - _read) : null;

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Count(await Content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false));

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Count(Content.Read(buffer, offset, count));

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer) => Count(Content.Read(buffer));

    /// <inheritdoc/>
    public override IAsyncResult BeginRead(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(ReadAsync(buffer, offset, count), callback, state);

    /// <inheritdoc/>
    public override int EndRead(IAsyncResult asyncResult) => TaskToAsyncResult.End<int>(asyncResult);

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => Content.Seek(offset, origin);

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override void SetLength(long value) => throw CreateReadOnly();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw CreateReadOnly();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            await Content.DisposeAsync().ConfigureAwait(false);
        }

        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing && !Interlocked.Exchange(ref _isDisposed, true))
        {
            Content.Dispose();
        }

        base.Dispose(disposing);
    }

    private static NotSupportedException CreateReadOnly() => new("An RpcFile can only be read.");

    private int Count(int bytes)
    {
        _read += bytes;
        return bytes;
    }
}
