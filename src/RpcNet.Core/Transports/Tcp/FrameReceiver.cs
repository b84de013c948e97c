namespace RpcNet.Transports.Tcp;

/// <summary>
/// Reads frames and hands each one to the part that it's for. It owns the receive buffer and the data frame that is under way,
/// which only its loop touches. It handles each frame under the connection's lock.
/// </summary>
/// <param name="gate">The connection's lock.</param>
/// <param name="input">The bytes of the peer. It gets the acknowledgements.</param>
/// <param name="streams">Gets the frames of streams.</param>
/// <param name="sender">Answers pings.</param>
/// <param name="liveness">Learns that the peer was heard.</param>
/// <param name="end">Ends the connection with a reason and a last frame. The loop goes on, so it can't return these.</param>
internal sealed class FrameReceiver(
    Lock gate, ResumableBytes input, TcpStreams streams, FrameSender sender, TcpLiveness liveness, Action<TransportException, Frame?> end)
{
    // A TLS record has up to 16 KiB, and SslStream returns one at a time.
    private const int ReceiveBytes = 16 * 1024;

    /// <summary>The stream of a data frame that hasn't arrived completely.</summary>
    private TcpReceivingSide? _dataStream;

    private long _dataLeft;
    private bool _dataIsLast;
    private volatile bool _hasEnded;

    /// <summary>From now on, what arrives is discarded. The caller holds the lock.</summary>
    public void End() => _hasEnded = true;

    /// <summary>Reads until the peer closes the connection or reading fails. It always ends with an exception.</summary>
    public async Task RunAsync()
    {
        var buffer = BufferPool.Rent(ReceiveBytes);
        try
        {
            var kept = 0;
            while (true)
            {
                kept += await input.ReadAsync(buffer.AsMemory(kept)).ConfigureAwait(false);
                liveness.OnHeard();
                var used = Receive(buffer.AsSpan(0, kept));
                buffer.AsSpan(used, kept - used).CopyTo(buffer);
                kept -= used;
            }
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }

    /// <summary>Handles all complete frames, and data of incomplete ones. Returns the number of bytes used.</summary>
    private int Receive(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var used = 0;
            while (!_hasEnded)
            {
                var size = _dataStream is null ? ReceiveFrame(bytes[used..]) : ReceiveData(bytes[used..]);
                used += size;
                if (size == 0 && !_hasEnded)
                {
                    return used;
                }
            }
        }
        catch (TransportException violation)
        {
            end(violation, new Frame(FrameKind.Fail, (long)Failure.ProtocolViolation));
        }

        // After the end, this side only waits until the peer closes the connection.
        return bytes.Length;
    }

    private int ReceiveData(ReadOnlySpan<byte> bytes)
    {
        var stream = _dataStream!;
        bytes = bytes[..(int)Math.Min(bytes.Length, _dataLeft)];
        int read;
        lock (gate)
        {
            if (_hasEnded || bytes.IsEmpty)
            {
                return 0;
            }

            // A sign that was sent in the middle of the frame hasn't acknowledged these bytes.
            sender.OweSign();
            _dataLeft -= bytes.Length;
            read = stream.ReceiveData(bytes, _dataIsLast && _dataLeft == 0);
        }

        if (_dataLeft == 0)
        {
            _dataStream = null;
        }

        if (read > 0)
        {
            stream.ResumeReader(read);
        }

        return bytes.Length;
    }

    private int ReceiveFrame(ReadOnlySpan<byte> bytes)
    {
        var size = Frame.TryRead(bytes, out var frame);
        if (size > 0)
        {
            lock (gate)
            {
                if (!_hasEnded)
                {
                    Handle(frame);
                }
            }
        }

        return size;
    }

    private void Handle(in Frame frame)
    {
        if (frame.Kind is not (FrameKind.Pong or FrameKind.Acknowledge))
        {
            sender.OweSign();
        }

        switch (frame.Kind)
        {
            case FrameKind.Data or FrameKind.LastData:
                BeginData(frame);
                break;
            case FrameKind.Reset:
                FindOpenStream(frame).Receiving.ReceiveReset(frame.Second);
                break;
            case FrameKind.AllReceived:
                FindOpenStream(frame).Sending.ReceiveAllReceived();
                break;
            case FrameKind.StopSending:
                streams.Find(frame.First)?.Sending.ReceiveStopSending(frame.Second);
                break;
            case FrameKind.StreamCredit:
                streams.Find(frame.First)?.Sending.ReceiveCredit(frame.Second);
                break;
            case FrameKind.BidirectionalStreams:
                streams.ReceiveCredit(TransportStreamDirection.Bidirectional, frame.First);
                break;
            case FrameKind.UnidirectionalStreams:
                streams.ReceiveCredit(TransportStreamDirection.Unidirectional, frame.First);
                break;
            case FrameKind.Ping:
                sender.SendPong();
                break;
            case FrameKind.Pong:
                break;
            case FrameKind.Acknowledge:
                input.Acknowledge(frame.First);
                break;
            case FrameKind.Close:
                var message = $"The peer closed the connection with code {frame.First}.";
                end(new TransportException(TransportError.ConnectionAborted, message, frame.First), null);
                break;
            case FrameKind.Fail:
                end(Failures.FromPeer(frame.First), null);
                break;
            default:
                throw Failures.Violation($"an unexpected frame {frame.Kind}");
        }
    }

    private void BeginData(in Frame frame)
    {
        var stream = FindOpenStream(frame).Receiving;
        var isLast = frame.Kind == FrameKind.LastData;
        stream.BeginData(frame.Second);
        if (frame.Second > 0)
        {
            (_dataStream, _dataLeft, _dataIsLast) = (stream, frame.Second, isLast);
        }
        else if (isLast)
        {
            stream.ReceiveData([], isLast);
        }
    }

    // These frames come before the peer's direction has ended, or answer what this side has sent. So the stream can't have ended here.
    private TcpStream FindOpenStream(in Frame frame) =>
        streams.Find(frame.First) ?? throw Failures.Violation($"{frame.Kind} after the end of stream {frame.First}");
}
