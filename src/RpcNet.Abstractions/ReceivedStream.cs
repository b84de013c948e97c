namespace RpcNet;

/// <summary>The content of the <see cref="RpcFile"/> that the receiver of a <see cref="Stream"/> gets.</summary>
/// <remarks>
/// The call's token and deadline also cover reading a result. A token that's passed to a read cancels only that read. If the caller's
/// own stream throws, the caller gets that exception, and the handler's read throws <c>OperationCanceledException</c>.
/// </remarks>
internal sealed class ReceivedStream(ChunkReader reader) : Stream
{
    private const int MaxSpanBytes = 64 * 1024;

    private volatile bool _isDisposed;

    /// <summary>A handler that returns this stream passes its sender's <see cref="StreamInfo.Version"/> on.</summary>
    public long? Version { get; init; }

    public override bool CanRead => !_isDisposed;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw CreateUnsupported();

    public override long Position
    {
        get => throw CreateUnsupported();
        set => throw CreateUnsupported();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => reader.ReadAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);

        // A filter that awaits must not wait for the thread that is blocked here.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            var read = reader.ReadAsync(buffer.AsMemory(offset, count), CancellationToken.None);
            return read.IsCompletedSuccessfully ? read.Result : read.AsTask().GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    // The base class rents an array of the span's size for each read.
    public override int Read(Span<byte> buffer) => base.Read(buffer[..Math.Min(buffer.Length, MaxSpanBytes)]);

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw CreateUnsupported();

    public override void SetLength(long value) => throw CreateUnsupported();

    public override void Write(byte[] buffer, int offset, int count) => throw CreateUnsupported();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync().ConfigureAwait(false);
        await reader.CloseAsync().ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        _ = reader.CloseAsync();
        base.Dispose(disposing);
    }

    private static NotSupportedException CreateUnsupported() =>
        new("The stream of a call can only be read, from its beginning to its end. To seek, copy it to a file or a MemoryStream.");
}
