namespace RpcNet.Transports.Tcp;

/// <summary>
/// One end of a stream, as the application sees it. Its two sides own the state, which the connection's lock guards.
/// </summary>
internal sealed class TcpStream(StreamControl control) : ITransportStream, IPacketSharingStream
{
    public TcpReceivingSide Receiving { get; } = new(control);

    public TcpSendingSide Sending { get; } = new(control);

    public long Id => control.Id;

    public bool CanRead => control.CanRead;

    public bool CanWrite => control.CanWrite;

    public Task WritesClosed => Sending.WritesClosed;

    public bool SharesPackets { get; set; }

    public void AllowInlineReads() => Receiving.AllowInlineReads();

    public void Prioritize() => Sending.Prioritize();

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Receiving.ReadAsync(buffer, cancellationToken);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default) =>
        Sending.WriteAsync(buffer, endStream, SharesPackets, cancellationToken);

    public void AbortRead(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (control.Context.Gate)
        {
            Receiving.Abort(errorCode);
        }
    }

    public void AbortWrite(long errorCode)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        lock (control.Context.Gate)
        {
            Sending.Abort(errorCode);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (control.Context.Gate)
        {
            Sending.Close();
            Receiving.Close();
        }

        return ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="StreamControl.OnAccepted"/>
    public void OnAccepted() => control.OnAccepted();
}
