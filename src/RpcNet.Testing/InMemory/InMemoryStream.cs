using RpcNet.Transports;

namespace RpcNet.Testing.InMemory;

/// <summary>One end of a stream. Guarded by the connection's lock. Its state changes before it sends messages.</summary>
internal sealed partial class InMemoryStream : ITransportStream
{
    private readonly InMemoryStreamContext _context;
    private readonly InMemoryStreams _streams;
    private bool _disposed;

    public InMemoryStream(InMemoryStreamContext context, InMemoryStreams streams, long id, TransportStreamDirection direction, bool isLocal)
    {
        _context = context;
        _streams = streams;
        Id = id;
        Direction = direction;
        IsLocal = isLocal;
        IsTaken = isLocal;
        _sendCredit = context.PeerStreamWindow;
        _sendEnded = !CanWrite;
        _receiveEnded = !CanRead;
        if (!CanWrite)
        {
            _writesClosed.SetResult();
        }
    }

    public long Id { get; }

    public bool CanRead => Direction == TransportStreamDirection.Bidirectional || !IsLocal;

    public bool CanWrite => Direction == TransportStreamDirection.Bidirectional || IsLocal;

    public TransportStreamDirection Direction { get; }

    /// <summary>Whether this side opened it.</summary>
    public bool IsLocal { get; }

    /// <summary>Whether the application has accepted or opened it.</summary>
    public bool IsTaken { get; set; }

    /// <summary>Whether both directions have ended.</summary>
    public bool HasEnded { get; private set; }

    public ValueTask DisposeAsync()
    {
        lock (_context.Gate)
        {
            if (!_disposed)
            {
                _disposed = true;
                if (!_finSent)
                {
                    ResetCore(_context.Options.DefaultStreamErrorCode);
                }

                StopCore(_context.Options.DefaultStreamErrorCode);
            }
        }

        return ValueTask.CompletedTask;
    }

    public void Receive(in Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.Fin:
                ReceiveFin();
                break;
            case MessageKind.Reset:
                ReceiveReset(message.Value);
                break;
            case MessageKind.FinAcknowledged:
                ReceiveFinAcknowledged();
                break;
            case MessageKind.StopSending:
                // RFC 9000 section 3.5: STOP_SENDING is answered with a reset.
                ResetCore(message.Value, isAskedByPeer: true);
                break;
            case MessageKind.StreamCredit:
                _sendCredit += message.Value;
                Unblock();
                break;
            default:
                throw new InvalidOperationException($"A stream cannot receive {message.Kind}.");
        }
    }

    public void ConnectionEnded(TransportException why)
    {
        EndSending(why);
        EndReceiving(why);
    }

    private void EndIfDone()
    {
        if (_sendEnded && _receiveEnded && !HasEnded)
        {
            HasEnded = true;
            _streams.OnEnded(this);
        }
    }

    private TransportException Disposed(string what) => new(TransportError.Disposed, $"{what} of stream {Id} was aborted or disposed.");

    private TransportException Aborted(long code) =>
        new(TransportError.StreamAborted, $"The peer aborted stream {Id} with code {code}.", code);
}
