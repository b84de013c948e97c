namespace RpcNet.Transports.Tcp;

/// <summary>One end of a stream. The connection's lock guards it.</summary>
internal sealed partial class TcpStream : ITransportStream
{
    /// <summary>The most bytes that <see cref="WriteControl"/> adds.</summary>
    public const int MaxControlBytes = 4 * Frame.MaxSize;

    private readonly TcpConnection _connection;
    private Due _due;
    private long _resetCode;
    private long _stopCode;
    private bool _disposed;

    public TcpStream(TcpConnection connection, long id, bool isLocal)
    {
        _connection = connection;
        _received = new ByteQueue(connection.Memory);
        _backlog = new ByteQueue(connection.Memory);
        Id = id;
        Direction = StreamIds.DirectionOf(id);
        IsLocal = isLocal;
        IsTaken = isLocal;
        _sendCredit = connection.PeerSettings.StreamWindow;
        _allowance = connection.Budget.Share;
        _receiveCredit = _allowance;
        _sendEnded = !CanWrite;
        _receiveEnded = !CanRead;
    }

    [Flags]
    private enum Due
    {
        None = 0,
        Reset = 1,
        StopSending = 2,
        AllReceived = 4,
        Credit = 8,
    }

    public long Id { get; }

    public TransportStreamDirection Direction { get; }

    /// <summary>Whether this side opened it.</summary>
    public bool IsLocal { get; }

    /// <summary>Whether the application has opened or accepted it.</summary>
    public bool IsTaken { get; set; }

    /// <summary>Whether both directions have ended.</summary>
    public bool HasEnded { get; private set; }

    public bool CanRead => Direction == TransportStreamDirection.Bidirectional || !IsLocal;

    public bool CanWrite => Direction == TransportStreamDirection.Bidirectional || IsLocal;

    private bool IsBidirectional => Direction == TransportStreamDirection.Bidirectional;

    public ValueTask DisposeAsync()
    {
        lock (_connection.Gate)
        {
            if (!_disposed)
            {
                _disposed = true;
                var code = _connection.Options.DefaultStreamErrorCode;
                if (!_isFinished)
                {
                    AbortWriteCore(code);
                }

                AbortReadCore(code);
            }
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Writes the frames that are due. There's always room for <see cref="MaxControlBytes"/>.</summary>
    public void WriteControl(FrameBuffer frames)
    {
        if (_due.HasFlag(Due.AllReceived))
        {
            frames.Add(new Frame(FrameKind.AllReceived, Id));
        }

        if (_due.HasFlag(Due.Credit))
        {
            frames.Add(new Frame(FrameKind.StreamCredit, Id, _creditToGrant));
            _creditToGrant = 0;
        }

        if (_due.HasFlag(Due.Reset))
        {
            frames.Add(new Frame(FrameKind.Reset, Id, _resetCode));
        }

        if (_due.HasFlag(Due.StopSending))
        {
            frames.Add(new Frame(FrameKind.StopSending, Id, _stopCode));
        }

        _due = Due.None;
    }

    public void ConnectionEnded(TransportException why)
    {
        EndSending(why);
        EndReceiving(why);
    }

    private void Send(Due frame)
    {
        if (_due == Due.None)
        {
            _connection.SendControl(this);
        }

        _due |= frame;
    }

    private void EndIfDone()
    {
        if (_sendEnded && _receiveEnded && !HasEnded)
        {
            HasEnded = true;
            _connection.StreamEnded(this);
        }
    }

    private TransportException Disposed(string what) =>
        new(TransportError.Disposed, $"{what} of stream {Id} was aborted, finished or disposed by this side.");

    private TransportException Aborted(long code) =>
        new(TransportError.StreamAborted, $"The peer aborted stream {Id} with code {code}.", code);
}
