namespace RpcNet.Transports.Tcp;

/// <summary>
/// What the two sides of a stream share. It owns the frames other than data that are due, and knows which sides have ended.
/// When both have, it gives up the stream's place. The connection's lock guards it.
/// </summary>
internal sealed class StreamControl(long id, TransportStreamDirection direction, bool isLocal, StreamContext context, TcpStreams streams)
{
    /// <summary>The most bytes that <see cref="WriteDueFrames"/> adds.</summary>
    public const int MaxBytes = 4 * Frame.MaxSize;

    private Due _due;
    private long _resetCode;
    private long _stopCode;
    private long _creditToGrant;
    private bool _isAccepted;
    private bool _hasEnded;

    [Flags]
    private enum Due : byte
    {
        None = 0,
        Reset = 1,
        StopSending = 2,
        AllReceived = 4,
        Credit = 8,
    }

    public long Id => id;

    public StreamContext Context => context;

    public bool IsBidirectional => direction == TransportStreamDirection.Bidirectional;

    public bool CanRead => IsBidirectional || !isLocal;

    public bool CanWrite => IsBidirectional || isLocal;

    /// <summary>Whether the peer has everything, or gets a reset. True from the start if this side can't write.</summary>
    public bool HasSendingEnded { get => field || !CanWrite; private set; }

    /// <summary>
    /// Whether the peer sends no more and the application has read everything or doesn't want it. True from the start if
    /// this side can't read.
    /// </summary>
    public bool HasReceivingEnded { get => field || !CanRead; private set; }

    public void SendReset(long code)
    {
        _resetCode = code;
        Send(Due.Reset);
    }

    public void SendStopSending(long code)
    {
        _stopCode = code;
        Send(Due.StopSending);
    }

    public void SendCredit(long credit)
    {
        _creditToGrant += credit;
        Send(Due.Credit);
    }

    public void SendAllReceived()
    {
        Send(Due.AllReceived);
        _due &= ~Due.Credit;
    }

    /// <summary>Writes the frames that are due. There's always room for <see cref="MaxBytes"/>.</summary>
    public void WriteDueFrames(FrameBuffer frames)
    {
        if (_due.HasFlag(Due.AllReceived))
        {
            frames.Add(new Frame(FrameKind.AllReceived, id));
        }

        if (_due.HasFlag(Due.Credit))
        {
            frames.Add(new Frame(FrameKind.StreamCredit, id, _creditToGrant));
            _creditToGrant = 0;
        }

        if (_due.HasFlag(Due.Reset))
        {
            frames.Add(new Frame(FrameKind.Reset, id, _resetCode));
        }

        if (_due.HasFlag(Due.StopSending))
        {
            frames.Add(new Frame(FrameKind.StopSending, id, _stopCode));
        }

        _due = Due.None;
    }

    public void EndSending()
    {
        HasSendingEnded = true;
        EndIfDone();
    }

    public void EndReceiving()
    {
        HasReceivingEnded = true;
        EndIfDone();
    }

    /// <summary>
    /// The application has taken this stream of the peer. Until then, it counts against the peer's limit even if it has
    /// ended.
    /// </summary>
    public void OnAccepted()
    {
        _isAccepted = true;
        if (_hasEnded)
        {
            streams.GrantStream(direction);
        }
    }

    private void Send(Due frame)
    {
        if (_due == Due.None)
        {
            context.Sender.QueueControl(this);
        }

        _due |= frame;
    }

    private void EndIfDone()
    {
        if (HasSendingEnded && HasReceivingEnded && !_hasEnded)
        {
            _hasEnded = true;
            streams.Remove(id);
            if (_isAccepted)
            {
                streams.GrantStream(direction);
            }
        }
    }
}
