using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Memory;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Many streams over one TLS connection. It owns the lock and the end of the connection. <see cref="FrameReceiver"/> reads
/// frames, <see cref="FrameSender"/> writes them, <see cref="TcpStreams"/> keeps the streams, and <see cref="TcpLiveness"/>
/// watches the peer. One lock guards all parts and streams, and nobody awaits anything while holding it.
/// </summary>
internal sealed class TcpConnection : ITransportConnection, IWatchedConnection
{
    /// <summary>How long a connection waits after its end until the peer has received the reason.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SslStream _tls;
    private readonly TransportConnectionOptions _options;
    private readonly PeerCertificateCheck _certificateCheck;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly MemoryAccount _memory;
    private readonly ReceiveBudget _budget;
    private readonly FrameSender _sender;
    private readonly FrameReceiver _receiver;
    private readonly TcpStreams _streams;
    private readonly TcpLiveness _liveness;
    private readonly TaskCompletionSource<TransportException> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _sending = Task.CompletedTask;
    private Task _receiving = Task.CompletedTask;
    private Task _running = Task.CompletedTask;
    private Task? _disposing;
    private volatile TransportException? _end;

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
        RouteOfPeer = peerSettings.Route;
        _tls = tls;
        _certificateCheck = certificateCheck;
        _logger = logger;
        _time = time;
        _options = options;
        _memory = new MemoryAccount(options.Memory);
        _budget = new ReceiveBudget(options, _memory);
        ApplicationProtocol = tls.NegotiatedApplicationProtocol;
        RemoteCertificate = tls.RemoteCertificate is { } certificate ? X509CertificateLoader.LoadCertificate(certificate.GetRawCertData()) : null;
        _sender = new FrameSender(_gate, tls, _memory, time);
        var context = new StreamContext(_gate, _sender, _budget, _memory, peerSettings.StreamWindow, options.DefaultStreamErrorCode);
        _streams = new TcpStreams(context, isClient: !tls.IsServer, options, peerSettings, Closed);
        _liveness = new TcpLiveness(carrier, _sender, options, peerSettings, time);
        _receiver = new FrameReceiver(_gate, tls, _streams, _sender, _liveness, End);
    }

    public SslApplicationProtocol ApplicationProtocol { get; }

    public Carrier Carrier { get; }

    /// <inheritdoc cref="PeerSettings.Route"/>
    public TcpRoute? RouteOfPeer { get; }

    public TransportPath Path => Carrier.Path;

    public IPEndPoint LocalEndPoint => Carrier.LocalEndPoint;

    public IPEndPoint RemoteEndPoint => Carrier.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate { get; }

    public Task<TransportException> Closed => _closed.Task;

    public PeerWatch? Watch => _liveness.Watch;

    public IReadOnlyList<PeerStatus> Hops => Watch is null ? Carrier.Hops : [Watch.Status];

    /// <inheritdoc cref="TcpLiveness.ReportStallsTo"/>
    public void ReportStallsTo(RecentFailures stalls) => _liveness.ReportStallsTo(stalls);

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
            lock (_gate)
            {
                if (_end is null)
                {
                    _liveness.Start(OnTimer);
                }
            }
        }
    }

    public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken = default) =>
        _streams.OpenAsync(direction, cancellationToken);

    public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default) =>
        _streams.AcceptAsync(cancellationToken);

    public async ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        cancellationToken.ThrowIfCancellationRequested();
        _sender.SendShared();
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
        lock (_gate)
        {
            return new(_disposing ??= DisposeOnceAsync());
        }
    }

    private async Task DisposeOnceAsync()
    {
        End(ClosedHere(), new Frame(FrameKind.Close, _options.DefaultCloseErrorCode));
        await _running.ConfigureAwait(false);
        RemoteCertificate?.Dispose();
    }

    private async Task SendAsync()
    {
        try
        {
            await _sender.RunAsync().ConfigureAwait(false);
            await Carrier.EndWritesAsync().ConfigureAwait(false);
        }
        catch (OutOfMemoryException e) when (_end is null)
        {
            // The thread may be a writer's, which must not run a logger. The socket still works, so the peer can be told.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            EndAfter(e);
            await SendAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The peer may have closed the connection. The receiver is about to read why, or that there's no reason.
            await Task.WhenAny(_receiving, Task.Delay(s_closeTimeout, _time)).ConfigureAwait(false);
            EndAfter(e);
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            await _receiver.RunAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            EndAfter(e);
        }
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            if (_end is { } why)
            {
                FinishEnd(why);
                return;
            }

            if (!_liveness.CheckDelivery())
            {
                EndStalled();
                return;
            }

            if (_liveness.CheckSilence() is { } loss)
            {
                End(loss, new Frame(FrameKind.Fail, (long)Failure.Idle));
                return;
            }
        }

        // The pool may have no thread for the sender.
        _sender.RunHereIfQueued();
    }

    // A frame would wait behind the data that doesn't get through. A reset tells the peer at once.
    private void EndStalled()
    {
        var message = $"{RemoteEndPoint} didn't acknowledge data within the idle timeout. The network may drop large packets.";
        End(new TransportException(TransportError.ConnectionAborted, message), last: null);
        Carrier.Socket!.Close(timeout: 0);
    }

    /// <summary>Ends the connection and everything on it, unless it has already ended.</summary>
    /// <param name="why">What callers on this side get.</param>
    /// <param name="last">What the peer gets; null if it ended the connection or can't be reached.</param>
    private void End(TransportException why, Frame? last)
    {
        lock (_gate)
        {
            if (_end is null)
            {
                _end = why;
                _receiver.End();
                _sender.End(last);
                FinishEnd(why);
            }
        }
    }

    /// <summary>Tells the application of the end. That needs memory, so each step can be repeated, and the timer tries again.</summary>
    private void FinishEnd(TransportException why)
    {
        try
        {
            _liveness.OnEnded(why);
            _streams.End(why);
            _budget.Close();
            _memory.Dispose();
            _closed.TrySetResult(why);
            _sender.Wake();
            _liveness.Dispose();
        }
        catch (OutOfMemoryException)
        {
            _liveness.FireSoon();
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
}
