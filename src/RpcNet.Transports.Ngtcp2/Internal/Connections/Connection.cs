using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// One QUIC connection. It owns the connection's state, from the handshake to the end, and decides when its modules act. Each module
/// owns a part of the protocol, and its summary says which.
/// </summary>
/// <remarks>
/// The application calls the members of <see cref="ITransportConnection"/> on any thread. They record what is asked and request
/// attention; everything else runs on the I/O thread, which alone calls libngtcp2. <see cref="ConnectionFactory"/> creates connections.
/// </remarks>
internal sealed class Connection : LoopMember, ITransportConnection, IWatchedConnection, IMeasuredPath, IStreamLossReporter
{
    // In nanoseconds. Each failed allocation costs a full garbage collection.
    private const ulong AbortRetryDelay = 100_000_000;

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PeerCertificates? _peerCertificates;
    private OutOfMemoryException? _abortCause;
    private int _requested;
    private bool _isHalfOpen;

    public Connection(
        EndpointLoop loop, UdpSocket? socket, ConnectionOwner owner, TransportConnectionOptions options, in SockAddr local,
        in SockAddr remote, string? targetHost)
        : base(loop)
    {
        Options = options;
        IsServer = options is TransportListenerOptions;
        Owner = owner;
        _isHalfOpen = IsServer;
        Native = new NativeConnection(loop);
        Path = new ConnectionPath(this, owner, socket, in local, in remote);
        MaxPayload = Loop.Options.MaxUdpPayloadSizeTo(RemoteEndPoint.Address);
        Handshake = new Handshake(this, owner, targetHost);
        Closer = new ConnectionCloser(this);
        LocalIds = new LocalConnectionIds(this, owner);
        PeerIds = new PeerConnectionIds(Native);
        Chunks = new ChunkAccount(loop.Chunks, options.Memory);
        FlowControl = new FlowControl(loop, Native, options, Chunks.Memory);
        Scheduler = new SendScheduler(loop, Native);
        Streams = new ConnectionStreams(this);
        Sender = new PacketSender(this);
        KeepAlive = new KeepAlive(this);
        Prober = new Prober(this);
        Congestion = new CongestionControl(this);
        Delivery = new DeliveryWatch(this);
        LostStreams = new LostStreams(this);
    }

    public ConnectionOwner Owner { get; }

    public ChunkAccount Chunks { get; }

    public TransportConnectionOptions Options { get; }

    public bool IsServer { get; }

    /// <summary>The largest UDP payload that this side may send.</summary>
    public int MaxPayload { get; }

    /// <summary>How a listener's client has proved its address.</summary>
    public AddressProof Proof { get; init; }

    /// <summary>The address that the client has proved, if any.</summary>
    public IPAddress? ProvenAddress { get; set; }

    public NativeConnection Native { get; }

    public ConnectionPath Path { get; }

    public Handshake Handshake { get; }

    public ConnectionCloser Closer { get; }

    public LocalConnectionIds LocalIds { get; }

    public PeerConnectionIds PeerIds { get; }

    public FlowControl FlowControl { get; }

    public SendScheduler Scheduler { get; }

    public PacketSender Sender { get; }

    public KeepAlive KeepAlive { get; }

    public Prober Prober { get; }

    public CongestionControl Congestion { get; }

    public DeliveryWatch Delivery { get; }

    public LostStreams LostStreams { get; }

    public Task StreamsLost => LostStreams.Reported;

    public PeerWatch? Watch => KeepAlive.Watch;

    public ConnectionStreams Streams { get; }

    /// <summary>The stage of its life. I/O thread.</summary>
    public ConnectionState State { get; private set; }

    /// <summary>Whether the application has had the connection, or may have. I/O thread.</summary>
    public bool IsEstablished { get; private set; }

    /// <summary>Whether it is neither closed nor closing. I/O thread.</summary>
    public bool IsLive => State < ConnectionState.Closing;

    /// <summary>Whether the peer has sent a stateless reset: it no longer knows the connection.</summary>
    public bool IsReset { get; set; }

    /// <summary>Completes when both sides accept each other, and faults when the handshake fails. Any thread.</summary>
    public Task Ready => _ready.Task;

    public Task<TransportException> Closed => Closer.Closed;

    public SslApplicationProtocol ApplicationProtocol => Handshake.ApplicationProtocol;

    public IPEndPoint LocalEndPoint => Path.LocalEndPoint;

    public IPEndPoint RemoteEndPoint => Path.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate => _peerCertificates?.Certificate;

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() => _peerCertificates?.LoadIntermediates() ?? [];

    public PathMeasurement MeasurePath() => Delivery.Measurement;

    public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken = default) =>
        Streams.OpenAsync(direction, cancellationToken);

    public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default) =>
        Streams.AcceptAsync(cancellationToken);

    public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default)
    {
        Streams.SendShared();
        return Closer.RequestAsync(errorCode, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync(Options.DefaultCloseErrorCode).ConfigureAwait(false);
        _peerCertificates?.Dispose();
    }

    /// <summary>Has the loop call <see cref="ProcessRequests"/>. Any thread.</summary>
    public void RequestAttention()
    {
        if (Interlocked.Exchange(ref _requested, 1) == 0)
        {
            Loop.PostReady(this);
        }
    }

    public override void ProcessRequests()
    {
        // Cleared before the requests are read, so that a later one requests attention again.
        Interlocked.Exchange(ref _requested, 0);
        if (!IsLive)
        {
            Streams.DropRequests();
            return;
        }

        if (Closer.ProcessRequest())
        {
            return;
        }

        // In this order: a stream was opened before it made a request.
        var requests = Streams.TakeRequests();
        Streams.OpenRequested();
        if (!IsLive)
        {
            return;
        }

        // A stream that the application has finished with is no reason to send. Its acknowledgement can travel with an answer.
        if (FlowControl.ExtendByRead() | Streams.ProcessRequests(requests))
        {
            Loop.ScheduleWrite(this);
        }
    }

    /// <summary>Creates the connection in libngtcp2.</summary>
    /// <exception cref="TransportException">libngtcp2 refused. The connection is freed.</exception>
    public unsafe void Start(GnuTlsSession session, NgCid* dcid, NgCid* scid, uint version, NgSettings* settings, NgTransportParams* parameters)
    {
        Loop.AddConnection(this);
        Owner.OnStarted();
        SockAddr local = Path.Local, remote = Path.Remote;
        var path = ConnectionPath.Of(&local, &remote);
        Handshake.Use(session);
        var result = Native.Create(this, dcid, scid, &path, version, settings, parameters);
        if (result != 0)
        {
            Free();
            throw Failures.FromLibrary(result, established: false);
        }

        session.Attach(Native.Handle);
    }

    /// <summary>Processes one received packet.</summary>
    public unsafe void Receive(in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        try
        {
            ReadPacket(in local, in remote, ecn, data, length);
        }
        catch (OutOfMemoryException e)
        {
            Abort(e);
        }
    }

    /// <summary>Processes one packet from a connected socket, whose addresses are known.</summary>
    public unsafe void ReceiveConnected(byte ecn, byte* data, int length) => Receive(in Path.Local, in Path.Remote, ecn, data, length);

    public override void Abort(OutOfMemoryException cause)
    {
        _abortCause = cause;
        try
        {
            Closer.Abort(cause);
        }
        catch (OutOfMemoryException)
        {
            // Telling the application needs memory too.
            if (State != ConnectionState.Freed)
            {
                State = ConnectionState.Draining;
                Loop.SetTimer(this, Loop.Now + AbortRetryDelay);
            }
        }
    }

    public override void OnTimer()
    {
        if (_abortCause is { } cause)
        {
            Abort(cause);
            return;
        }

        if (!IsLive)
        {
            Free();
            return;
        }

        if (State == ConnectionState.Validating && !Handshake.IsPeerAccepted)
        {
            Closer.CloseWithTransportCode(
                new TransportException(
                    TransportError.HandshakeTimeout, $"The certificate of {RemoteEndPoint} was not validated within the handshake timeout."),
                QuicError.ConnectionRefused);
            return;
        }

        if (KeepAlive.FindLoss() is { } loss)
        {
            Closer.EndSilently(loss);
            return;
        }

        var result = NgApi.HandleExpiry(Native.Handle, Native.Clock.Now);
        if (result != 0)
        {
            // A connection that is idle, or was never answered, ends silently (RFC 9000 section 10.1).
            Closer.EndSilently(Failures.FromLibrary(result, IsEstablished));
            return;
        }

        Loop.ScheduleWrite(this);
    }

    public override void Write()
    {
        // While the peer's certificate is being validated nothing is sent: the peer's handshake ends with the result.
        if (!IsLive || (State == ConnectionState.Validating && !Handshake.IsPeerAccepted))
        {
            return;
        }

        Congestion.BeforeSending();
        if (!Delivery.Check())
        {
            Closer.CloseWithTransportCode(Failures.NoViablePath(byPeer: false), QuicError.NoViablePath);
            return;
        }

        LostStreams.Check();
        Scheduler.ResumeWaiting();
        var more = false;
        var result = Prober.Send();
        if (result == 0)
        {
            result = Sender.Send(out more);
        }

        if (result != 0)
        {
            Closer.OnWriteFailed(result);
            if (!IsLive)
            {
                return;
            }
        }

        if (Handshake.IsConfirmed)
        {
            Sender.UpdateKeys();
        }

        Congestion.AfterSending();
        var deadline = Math.Min(Math.Min(KeepAlive.Deadline, Prober.Deadline), Math.Min(Delivery.Deadline, LostStreams.Deadline));
        Loop.SetTimer(this, Math.Min(Sender.NextExpiry(), deadline));
        if (more)
        {
            Loop.ScheduleWrite(this);
        }
    }

    /// <summary>The peer's certificate was validated, or there is none.</summary>
    /// <param name="chain">The peer's certificates; null when it sent none.</param>
    /// <param name="rejection">Why the peer is not accepted; null when it is.</param>
    /// <param name="alert">The TLS alert for a peer that is not accepted.</param>
    public void OnPeerValidated(byte[][]? chain, string? rejection, byte alert)
    {
        if (State != ConnectionState.Validating)
        {
            return;
        }

        if (rejection is not null)
        {
            var peer = IsServer ? "client" : "server";
            Closer.CloseWithAlert(
                new TransportException(TransportError.AuthenticationFailed, $"The {peer}'s certificate was not accepted: {rejection}."),
                alert);
            return;
        }

        _peerCertificates = chain is null ? null : new PeerCertificates(chain);
        Handshake.AcceptPeer();
        Loop.ScheduleWrite(this);
        Establish();
    }

    /// <summary>The peer has confirmed the handshake. Called from a callback of libngtcp2.</summary>
    public void OnConfirmed()
    {
        Handshake.IsConfirmed = true;
        if (!IsServer && Handshake.IsPeerAccepted)
        {
            // Not now: the connection may not be used before the callback returns.
            Loop.Post(Establish);
        }
    }

    /// <summary>The connection has ended but still exists: late packets must find it for three PTOs (RFC 9000 section 10.2).</summary>
    public void EnterFinalPeriod(ConnectionState state)
    {
        State = state;
        Loop.SetTimer(this, Loop.Now + (3 * NgApi.GetPto(Native.Handle)));
    }

    /// <summary>The connection has ended: fails everything that waits for it. Called again only if it has thrown.</summary>
    public void OnFinished(TransportException reason)
    {
        EndHalfOpen();
        Streams.Fail(reason);
        Owner.OnFinished(this, reason, IsEstablished);
        _ready.TrySetException(reason);
        _ = _ready.Task.Exception;
    }

    /// <summary>Frees everything native. The last thing that happens to a connection; later calls do nothing.</summary>
    public void Free()
    {
        Loop.AssertOwned();
        if (State == ConnectionState.Freed)
        {
            return;
        }

        State = ConnectionState.Freed;
        Loop.RemoveConnection(this);
        LocalIds.Clear();
        Native.Delete();
        Scheduler.Clear();
        Streams.Free();
        Chunks.Dispose();
        FlowControl.Budget.Close();
        Handshake.Free();
        Owner.OnFreed(this);
    }

    private unsafe void ReadPacket(in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        if (!IsLive)
        {
            if (State == ConnectionState.Closing)
            {
                Closer.OnLatePacket();
            }

            return;
        }

        if (PeerIds.IsResetOfRetiredId(data, length))
        {
            return;
        }

        var info = new NgPacketInfo { Ecn = ecn };
        var unacknowledged = KeepAlive.IsStalled ? Native.BytesInFlight : 0;
        int result;
        ConnectionCallbacks.SetReading(this);
        fixed (SockAddr* from = &local, to = &remote)
        {
            var path = ConnectionPath.Of(from, to);
            result = NgApi.ReadPacket(Native.Handle, &path, NgApi.PacketInfoVersion, &info, data, (nuint)length, Native.Clock.Now);
        }

        ConnectionCallbacks.SetReading(null);
        if (result != 0)
        {
            Closer.OnReadFailed(result);
            return;
        }

        if (KeepAlive.IsStalled && Native.BytesInFlight < unacknowledged)
        {
            KeepAlive.EndStall();
        }

        Sender.OnReceived(length);
        Handshake.FreeSessionIfDone();
        Streams.ReportStopped();
        if (State == ConnectionState.Handshaking && Handshake.IsCompleted)
        {
            State = ConnectionState.Validating;
            Handshake.ValidatePeer();
        }

        Loop.ScheduleWrite(this);
    }

    // A client's connection is ready when the server has accepted the client too, which HANDSHAKE_DONE tells.
    private void Establish()
    {
        if (State != ConnectionState.Validating || !Handshake.IsPeerAccepted || (!IsServer && !Handshake.IsConfirmed))
        {
            return;
        }

        State = ConnectionState.Established;
        IsEstablished = true;
        KeepAlive.Start();
        EndHalfOpen();

        // Before the application gets the connection, since it looks at the task.
        _ready.TrySetResult();
        if (Owner.OnEstablished(this))
        {
            Loop.ScheduleWrite(this);
            return;
        }

        IsEstablished = false;
        Closer.CloseWithTransportCode(
            new TransportException(TransportError.ConnectionRefused, "The listener's backlog is full."), QuicError.ConnectionRefused);
    }

    private void EndHalfOpen()
    {
        if (_isHalfOpen)
        {
            _isHalfOpen = false;
            Owner.OnHandshakeEnded(this);
        }
    }
}
