using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Memory;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Many streams over one TLS connection. One loop reads frames and hands their data to the streams. Another one collects the frames of all
/// streams and writes them together. <see cref="Gate"/> guards everything else, and nobody awaits anything while holding it.
/// </summary>
internal sealed partial class TcpConnection : ITransportConnection
{
    /// <summary>How long a connection waits after its end until the peer has received the reason.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private readonly SslStream _tls;
    private readonly PeerCertificateCheck _certificateCheck;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly bool _isClient;
    private readonly TaskCompletionSource<TransportException> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _sending = Task.CompletedTask;
    private Task _receiving = Task.CompletedTask;
    private Task _running = Task.CompletedTask;
    private Task? _disposing;
    private TransportException? _end;

    /// <summary>Creates the connection after the handshake. <see cref="Start"/> follows.</summary>
    public TcpConnection(
        Carrier carrier,
        SslStream tls,
        TransportConnectionOptions options,
        PeerSettings peerSettings,
        PeerCertificateCheck certificateCheck,
        ILogger logger,
        TimeProvider time)
    {
        Carrier = carrier;
        _tls = tls;
        _certificateCheck = certificateCheck;
        _logger = logger;
        _time = time;
        _isClient = !tls.IsServer;
        Options = options;
        PeerSettings = peerSettings;
        Memory = new MemoryAccount(options.Memory);
        Budget = new ReceiveBudget(options, Memory);
        ApplicationProtocol = tls.NegotiatedApplicationProtocol;
        RemoteCertificate = tls.RemoteCertificate is { } certificate ? X509CertificateLoader.LoadCertificate(certificate.GetRawCertData()) : null;
        _openCredits = [peerSettings.BidirectionalStreams, peerSettings.UnidirectionalStreams];
        _inboundLimits = [options.MaxInboundBidirectionalStreams, options.MaxInboundUnidirectionalStreams];
        _idleTimeout = options.GetIdleTimeout(peerSettings.IdleTimeout);
        _stall = _idleTimeout == Timeout.InfiniteTimeSpan ? null : new TcpStall(_idleTimeout);
        Watch = _idleTimeout == Timeout.InfiniteTimeSpan ? null : new PeerWatch(_idleTimeout, time) { CanWait = true };
    }

    public SslApplicationProtocol ApplicationProtocol { get; }

    public Carrier Carrier { get; }

    public TransportPath Path => Carrier.Path;

    public IPEndPoint LocalEndPoint => Carrier.LocalEndPoint;

    public IPEndPoint RemoteEndPoint => Carrier.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate { get; }

    public Task<TransportException> Closed => _closed.Task;

    /// <summary>Guards the connection and its streams.</summary>
    internal Lock Gate { get; } = new();

    internal TransportConnectionOptions Options { get; }

    internal PeerSettings PeerSettings { get; }

    internal ReceiveBudget Budget { get; }

    internal MemoryAccount Memory { get; }

    internal TimeProvider Time => _time;

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() =>
        [.. _certificateCheck.Intermediates.Select(static der => X509CertificateLoader.LoadCertificate(der))];

    public void Start()
    {
        // The connection outlives the call that opened it, so it mustn't keep that call's ambient data.
        using (ExecutionContext.SuppressFlow())
        {
            Carrier.AllowInlineReads();
            _sending = SendAsync();
            _receiving = Task.Run(ReceiveAsync);
            _running = Task.Run(RunAsync);
            StartTimer();
        }
    }

    public async ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        cancellationToken.ThrowIfCancellationRequested();
        End(ClosedHere(), new Frame(FrameKind.Close, errorCode));
        await _sending.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Closes the connection because the listener has no room for it.</summary>
    public ValueTask RefuseAsync()
    {
        End(ClosedHere(), new Frame(FrameKind.Fail, (long)Failure.Refused));
        return DisposeAsync();
    }

    public ValueTask DisposeAsync()
    {
        lock (Gate)
        {
            return new(_disposing ??= DisposeOnceAsync());
        }
    }

    private async Task DisposeOnceAsync()
    {
        End(ClosedHere(), new Frame(FrameKind.Close, Options.DefaultCloseErrorCode));
        await _running.ConfigureAwait(false);
        RemoteCertificate?.Dispose();
    }

    /// <summary>Ends the connection and everything on it, unless it has already ended.</summary>
    /// <param name="why">What callers on this side get.</param>
    /// <param name="last">What the peer gets; null if it ended the connection or can't be reached.</param>
    private void End(TransportException why, Frame? last)
    {
        lock (Gate)
        {
            if (_end is null)
            {
                _end = why;
                _lastFrame = last;
                NoteStall(why);
                HurryRetransmissions(isHurried: false);
                EndStreams(why);
                Budget.Close();
                Memory.Dispose();
                _timer?.Dispose();
                _closed.TrySetResult(why);
                WakeSender();
            }
        }
    }

    /// <summary>Ends the connection because one of its loops failed, which usually means that the TCP connection is lost.</summary>
    private void EndAfter(Exception e)
    {
        switch (e)
        {
            case TransportException violation:
                End(violation, new Frame(FrameKind.Fail, (long)Failure.ProtocolViolation));
                break;
            case IOException or SocketException or ObjectDisposedException:
                var message = Carrier.Socket is null ? e.Message : $"The TCP connection to {RemoteEndPoint} was lost: {e.Message}";
                End(new(TransportError.ConnectionAborted, message, innerException: e), last: null);
                break;
            default:
                TcpLog.ConnectionFailed(_logger, e, RemoteEndPoint);
                End(new(TransportError.Internal, $"The connection to {RemoteEndPoint} failed: {e.Message}", innerException: e), new Frame(FrameKind.Fail, (long)Failure.Internal));
                break;
        }
    }

    // A socket that is closed with unread data resets the connection, and then the peer may lose the last frame. So this side reads until
    // the peer has closed too.
    private async Task RunAsync()
    {
        await _closed.Task.ConfigureAwait(false);
        var loops = Task.WhenAll(_sending, _receiving);
        try
        {
            await loops.WaitAsync(s_closeTimeout, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            TcpLog.PeerKeptOpen(_logger, RemoteEndPoint);
        }

        Carrier.Dispose();
        await loops.ConfigureAwait(false);
        await _tls.DisposeAsync().ConfigureAwait(false);
    }

    private TransportException ClosedHere() => new(TransportError.Disposed, $"The connection to {RemoteEndPoint} was closed by this side.");

    private void ThrowIfEnded()
    {
        if (Volatile.Read(ref _end) is { } end)
        {
            throw end.Again();
        }
    }
}
