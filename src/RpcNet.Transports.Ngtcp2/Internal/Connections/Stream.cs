using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// One QUIC stream. The application's calls change its state under the stream's lock and request attention. The I/O thread then calls
/// libngtcp2.
/// </summary>
internal sealed partial class Stream : ITransportStream, ICompletion
{
    private readonly Lock _gate = new();
    private readonly Connection _connection;
    private readonly bool _local;
    private long? _abortRead;
    private long? _abortWrite;
    private int _requested;
    private int _streamCredit;
    private int _allowance;
    private volatile int _creditStep;
    private bool _accepted;
    private bool _closed;
    private bool _disposed;
    private bool _granted;
    private volatile bool _urgent;

    // How much the peer may send before it's read. It grows on long paths. I/O thread.
    private int _window;
    private ulong _extendedAt;

    public Stream(Connection connection, long id, bool bidirectional, bool local)
    {
        _connection = connection;
        _local = local;
        Id = id;
        IsBidirectional = bidirectional;
        CanRead = bidirectional || !local;
        CanWrite = bidirectional || local;
        _allowance = bidirectional ? connection.FlowControl.Budget.Share : connection.Options.StreamReceiveWindow;
        _window = connection.Options.StreamReceiveWindow;
        _creditStep = CreditStep(_allowance);
    }

    public long Id { get; }

    LoopMember ICompletion.Owner => _connection;

    public bool CanRead { get; }

    public bool CanWrite { get; }

    public bool IsBidirectional { get; }

    /// <summary>Whether this side has opened it.</summary>
    public bool IsLocal => _local;

    /// <summary>Whether the stream was opened in libngtcp2. I/O thread.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Whether it is in a queue of <see cref="SendScheduler"/>. I/O thread.</summary>
    public bool SendQueued { get; set; }

    /// <summary>Whether its data is sent before that of other streams.</summary>
    public bool IsUrgent => _urgent;

    /// <summary>The number of bytes sent since it was queued. I/O thread.</summary>
    public int Burst { get; set; }

    /// <summary>Whether the application can neither read nor write any more.</summary>
    public bool HasEnded
    {
        get
        {
            lock (_gate)
            {
                var hasReadingEnded = !CanRead || _finDelivered || _readEnd is not null;
                var hasWritingEnded = !CanWrite || _writesDone || _writeEnd is not null;
                return hasReadingEnded && hasWritingEnded;
            }
        }
    }

    /// <summary>Whether it had ended at the last check of <see cref="LostStreams"/>. I/O thread.</summary>
    public bool HadEnded { get; set; }

    /// <summary>The next stream in the connection's list of streams with requests.</summary>
    public Stream? NextRequest { get; set; }

    /// <summary>The next stream in <see cref="OpenedStreams"/>.</summary>
    public Stream? NextOpen { private get; set; }

    /// <summary>Leaves <see cref="OpenedStreams"/> and returns the next stream in it.</summary>
    public Stream? TakeNextOpen()
    {
        var next = NextOpen;
        NextOpen = null;
        return next;
    }

    public ValueTask DisposeAsync()
    {
        bool unfinished;
        lock (_gate)
        {
            if (_disposed)
            {
                return ValueTask.CompletedTask;
            }

            _disposed = true;
        }

        var code = _connection.Options.DefaultStreamErrorCode;
        AbortRead(code);
        lock (_gate)
        {
            unfinished = CanWrite && !_finRequested;
        }

        if (unfinished)
        {
            AbortWrite(code);
        }

        RequestAttention();
        return ValueTask.CompletedTask;
    }

    public void Prioritize() => _urgent = true;

    public void MarkAccepted()
    {
        lock (_gate)
        {
            _accepted = true;
            if (!_closed || _granted)
            {
                return;
            }
        }

        RequestAttention();
    }

    public void Complete()
    {
        CompleteRead();
        CompleteWrite();
    }

    /// <summary>Does what the application has asked for. I/O thread.</summary>
    /// <returns>Whether there is something to send now.</returns>
    public bool ProcessRequests(nint native)
    {
        // Cleared before the requests are read, so that a later one requests attention again.
        Interlocked.Exchange(ref _requested, 0);
        long? abortRead, abortWrite;
        int credit;
        bool send;
        lock (_gate)
        {
            (abortRead, _abortRead) = (_abortRead, null);
            (abortWrite, _abortWrite) = (_abortWrite, null);
            (credit, _streamCredit) = (_finReceived ? 0 : _streamCredit, 0);
            send = MaySend;
        }

        var isOpen = IsOpen && !_closed;
        if (isOpen)
        {
            if (abortRead is { } readCode)
            {
                _ = NgApi.ShutdownStreamRead(native, 0, Id, (ulong)readCode);

                // The library discards whatever arrives from now on.
                ReturnAllowance(needed: 0);
                _connection.LostStreams.Watch();
            }
            else if (credit > 0)
            {
                GrantStreamCredit(credit);
            }

            if (abortWrite is { } writeCode)
            {
                _ = NgApi.ShutdownStreamWrite(native, 0, Id, (ulong)writeCode);
                ForgetInFlight();
            }

            if (send)
            {
                _connection.Scheduler.Enqueue(this);
            }
        }

        return ReleaseIfDone() || (isOpen && (send || credit > 0 || abortRead is not null || abortWrite is not null));
    }

    /// <summary>Both directions have ended, and libngtcp2 has forgotten the stream. I/O thread.</summary>
    public void OnClosed(long? code)
    {
        lock (_gate)
        {
            _closed = true;
        }

        ForgetInFlight();
        EndWriting(code);
        EndReading(code);
        ReleaseIfDone();
    }

    /// <summary>The connection has ended. I/O thread.</summary>
    public void Fail(TransportException reason)
    {
        FailWriting(reason);
        FailReading(reason);
    }

    /// <summary>Returns true once for a stream of the peer, after the application has accepted it.</summary>
    public bool TryGiveUpPlace()
    {
        lock (_gate)
        {
            var holdsPlace = !_local && _accepted && !_granted;
            _granted |= holdsPlace;
            return holdsPlace;
        }
    }

    // The peer may open another stream only once this one is closed and the application has accepted and read it. That limits the data
    // that waits for the application. Returns whether the peer should learn of it now.
    private bool ReleaseIfDone()
    {
        bool grant;
        lock (_gate)
        {
            if (!_closed || _received.Length > 0)
            {
                return false;
            }

            grant = TryGiveUpPlace();
        }

        ReturnAllowance(needed: 0);
        return grant && _connection.FlowControl.ReplaceStream(IsBidirectional);
    }

    private void RequestAttention()
    {
        if (Interlocked.Exchange(ref _requested, 1) == 0)
        {
            _connection.Streams.AddRequest(this);
        }
    }
}
