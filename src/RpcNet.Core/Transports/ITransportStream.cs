namespace RpcNet.Transports;

/// <summary>A stream: an ordered sequence of bytes with flow control.</summary>
/// <remarks>
/// <para>
/// There can be one read and one write at a time; another one can throw <see cref="InvalidOperationException"/>. The abort methods can be
/// called at any time, even after disposal. Reading without <see cref="CanRead"/> and writing without <see cref="CanWrite"/> throw
/// <see cref="InvalidOperationException"/>. The caller can reuse its buffer when the operation has completed.
/// </para>
/// <para>
/// An operation whose token is already cancelled has no effect. After a cancelled read, the next read continues without losing data. After a
/// cancelled write, it's unknown how much was sent, so the write side is reset with
/// <see cref="TransportConnectionOptions.DefaultStreamErrorCode"/>.
/// </para>
/// <para>
/// Disposing the stream resets its write side if it isn't finished, stops its read side if not all was read, and ends pending operations with
/// <see cref="TransportError.Disposed"/>. Data that was written with FIN is still delivered. Disposal doesn't wait for the peer, and can be
/// repeated.
/// </para>
/// </remarks>
public interface ITransportStream : IAsyncDisposable
{
    /// <summary>The stream id (RFC 9000 section 2.1).</summary>
    long Id { get; }

    /// <summary>Whether this side can read.</summary>
    bool CanRead { get; }

    /// <summary>Whether this side can write.</summary>
    bool CanWrite { get; }

    /// <summary>
    /// Reads at least one byte. Returns 0 at the end of the stream (FIN), and always for an empty buffer. Bytes that arrived before a reset can
    /// be lost.
    /// </summary>
    /// <exception cref="TransportException">
    /// <see cref="TransportError.StreamAborted"/> with the peer's code after a reset,
    /// <see cref="TransportError.Disposed"/> after a local <see cref="AbortRead"/>, or the connection's end.
    /// </exception>
    ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lets the engine continue the reader in the middle of its I/O after a successful read. The reader must not block or
    /// run user code before it reads again. After a failure or the end of the stream, the reader continues where it may
    /// block. Engines can ignore this.
    /// </summary>
    void AllowInlineReads()
    {
    }

    /// <summary>
    /// Writes all bytes, and the FIN if <paramref name="endStream"/> is true. Completes when the engine has buffered the bytes, not when the peer
    /// has received them. The buffer is limited, so a slow peer slows the writer. An empty write without FIN has no effect.
    /// </summary>
    /// <exception cref="TransportException">
    /// <see cref="TransportError.StreamAborted"/> with the peer's code after its stop-sending,
    /// <see cref="TransportError.Disposed"/> after a local <see cref="AbortWrite"/> or a write after FIN, or the
    /// connection's end.
    /// </exception>
    ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lets the engine continue the writer in the middle of its I/O, with the same conditions as <see cref="AllowInlineReads"/>. Engines can ignore
    /// this.
    /// </summary>
    void AllowInlineWrites()
    {
    }

    /// <summary>
    /// Sends the data of this stream before that of other streams, so that short messages don't wait for bulk data. The other streams must still
    /// make progress. Engines can ignore this.
    /// </summary>
    void Prioritize()
    {
    }

    /// <summary>
    /// Asks the peer to stop sending (STOP_SENDING). Pending and later reads fail. It has no effect if the stream was read to its end, if either
    /// side already aborted it, or if this side can't read.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The code isn't in the range 0 … 2^62−1.</exception>
    void AbortRead(long errorCode);

    /// <summary>
    /// Resets the write side (RESET_STREAM). Pending and later writes fail. It has no effect if the peer has acknowledged the FIN, if either side
    /// already aborted the stream, or if this side can't write. If nothing was sent before, the peer still gets the stream.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The code isn't in the range 0 … 2^62−1.</exception>
    void AbortWrite(long errorCode);

    /// <summary>
    /// Completes when the peer has acknowledged everything including the FIN. Fails with a <see cref="TransportException"/> if the write side
    /// ended in another way: <see cref="TransportError.StreamAborted"/> if the peer stopped it, <see cref="TransportError.Disposed"/> if this side
    /// aborted it, or the reason for the end of the connection. Already completed if this side can't write. You don't have to await it: its
    /// exception is never reported as unobserved.
    /// </summary>
    Task WritesClosed { get; }
}
