namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection
{
    // A TLS record has up to 16 KiB, and SslStream returns one at a time.
    private const int ReceiveBytes = 16 * 1024;

    /// <summary>The stream of a data frame that hasn't arrived completely.</summary>
    private TcpStream? _dataStream;

    private long _dataLeft;
    private bool _dataIsLast;

    private async Task ReceiveAsync()
    {
        byte[]? buffer = null;
        try
        {
            buffer = BufferPool.Rent(ReceiveBytes);
            var kept = 0;
            while (await _tls.ReadAsync(buffer.AsMemory(kept), CancellationToken.None).ConfigureAwait(false) is var read and > 0)
            {
                OnHeard();
                kept += read;
                var used = Receive(buffer.AsSpan(0, kept));
                buffer.AsSpan(used, kept - used).CopyTo(buffer);
                kept -= used;
            }

            throw new EndOfStreamException("the peer closed it without a reason");
        }
        catch (Exception e)
        {
            EndAfter(e);
        }
        finally
        {
            if (buffer is not null)
            {
                BufferPool.Return(buffer);
            }
        }
    }

    /// <summary>Handles all complete frames, and data of incomplete ones. Returns the number of bytes used.</summary>
    private int Receive(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var used = 0;
            while (Volatile.Read(ref _end) is null)
            {
                var size = _dataStream is null ? ReceiveFrame(bytes[used..]) : ReceiveData(bytes[used..]);
                used += size;
                if (size == 0 && Volatile.Read(ref _end) is null)
                {
                    return used;
                }
            }
        }
        catch (TransportException violation)
        {
            EndAfter(violation);
        }

        // After the end, this side only waits until the peer closes the connection.
        return bytes.Length;
    }

    private int ReceiveData(ReadOnlySpan<byte> bytes)
    {
        var stream = _dataStream!;
        bytes = bytes[..(int)Math.Min(bytes.Length, _dataLeft)];
        int read;
        lock (Gate)
        {
            if (_end is not null || bytes.IsEmpty)
            {
                return 0;
            }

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
            lock (Gate)
            {
                if (_end is null)
                {
                    _owesSign |= frame.Kind != FrameKind.Pong;
                    Handle(frame);
                }
            }
        }

        return size;
    }

    private void Handle(in Frame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Data or FrameKind.LastData:
                BeginData(frame);
                break;
            case FrameKind.Reset:
                FindOpenStream(frame).ReceiveReset(frame.Second);
                break;
            case FrameKind.AllReceived:
                FindOpenStream(frame).ReceiveAllReceived();
                break;
            case FrameKind.StopSending:
                FindStream(frame.First)?.ReceiveStopSending(frame.Second);
                break;
            case FrameKind.StreamCredit:
                FindStream(frame.First)?.ReceiveCredit(frame.Second);
                break;
            case FrameKind.BidirectionalStreams:
                ReceiveStreams(TransportStreamDirection.Bidirectional, frame.First);
                break;
            case FrameKind.UnidirectionalStreams:
                ReceiveStreams(TransportStreamDirection.Unidirectional, frame.First);
                break;
            case FrameKind.Ping:
                _pongDue = true;
                WakeSender();
                break;
            case FrameKind.Pong:
                break;
            case FrameKind.Close:
                End(
                    new TransportException(
                        TransportError.ConnectionAborted, $"The peer closed the connection with code {frame.First}.", frame.First),
                    last: null);
                break;
            case FrameKind.Fail:
                End(Failures.FromPeer(frame.First), last: null);
                break;
            default:
                throw Failures.Violation($"an unexpected frame {frame.Kind}");
        }
    }

    private void BeginData(in Frame frame)
    {
        var stream = FindOpenStream(frame);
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
        FindStream(frame.First) ?? throw Failures.Violation($"{frame.Kind} after the end of stream {frame.First}");
}
