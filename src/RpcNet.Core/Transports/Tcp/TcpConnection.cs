using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Memory;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Many streams over <see cref="ResumableBytes"/>. It owns the lock and the end of the connection. <see cref="FrameReceiver"/> reads
/// frames, <see cref="FrameSender"/> writes them, <see cref="TcpStreams"/> keeps the streams, and <see cref="TcpLiveness"/>
/// watches the peer. One lock guards all parts and streams, and nobody awaits anything while holding it.
/// </summary>
internal sealed class TcpConnection : ITransportConnection, IWatchedConnection
{
    /// <summary>How long a connection waits after its end until the peer has received the reason.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SecureCarrier _first;
    [SuppressMessage("Usage", "CA2213", Justification = "RunAsync disposes it when the connection has ended.")]
    private readonly ResumableBytes _bytes;
    private readonly TransportConnectionOptions _options;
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
    /// <param name="first">The first carrier.</param>
    /// <param name="options">This side's options.</param>
    /// <param name="peer">The peer's settings.</param>
    /// <param name="redial">Null at a server, and at a client that can't dial again.</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="time">The clock.</param>
    public TcpConnection(
        SecureCarrier first, TransportConnectionOptions options, PeerSettings peer, Redial? redial, ILogger logger, TimeProvider time)
    {
        _first = first;
        _logger = logger;
        _time = time;
        _options = options;
        _memory = new MemoryAccount(options.Memory);
        _budget = new ReceiveBudget(options, _memory);
        RemoteCertificate = first.Certificate is { } certificate ? X509CertificateLoader.LoadCertificate(certificate) : null;
        var idleTimeout = options.GetIdleTimeout(peer.IdleTimeout);
        Watch = idleTimeout == Timeout.InfiniteTimeSpan ? null : new PeerWatch(idleTimeout, time) { CanWait = true };
        var canContinue = peer.CanContinue && (first.IsServer || redial is not null);
        _bytes = new ResumableBytes(first, _memory, canContinue ? Watch : null, redial, OnTimer, time);
        _sender = new FrameSender(_gate, _bytes, _memory, time) { Scheduler = Carrier.Scheduler };
        var context = new StreamContext(_gate, _sender, _budget, _memory, peer.StreamWindow, options.DefaultStreamErrorCode);
        _streams = new TcpStreams(context, isClient: !first.IsServer, options, peer, Closed);
        _liveness = new TcpLiveness(_bytes, _sender, options, Watch, RemoteEndPoint, time);
        _receiver = new FrameReceiver(_gate, _bytes, _streams, _sender, _liveness, End);
    }

    public SslApplicationProtocol ApplicationProtocol => _first.Protocol;

    /// <summary>The first carrier, whose addresses the connection keeps.</summary>
    public Carrier Carrier => _first.Carrier;

    /// <inheritdoc cref="PeerSettings.Route"/>
    public TcpRoute? RouteOfPeer => _first.RouteOfPeer;

    /// <inheritdoc cref="SecureCarrier.IsServersOwnAddress"/>
    public bool IsServersOwnAddress => _first.IsServersOwnAddress;

    public TransportPath Path => Carrier.Path;

    public IPEndPoint LocalEndPoint => Carrier.LocalEndPoint;

    public IPEndPoint RemoteEndPoint => Carrier.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate { get; }

    public Task<TransportException> Closed => _closed.Task;

    public PeerWatch? Watch { get; }

    public IReadOnlyList<PeerStatus> Hops => Watch is null ? Carrier.Hops : [Watch.Status];

    /// <inheritdoc cref="TcpLiveness.ReportStallsTo"/>
    public void ReportStallsTo(RecentFailures stalls) => _liveness.ReportStallsTo(stalls);

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() =>
        [.. _first.Intermediates.Select(static der => X509CertificateLoader.LoadCertificate(der))];

    public void Start()
    {
        // The connection outlives the call that opened it, so it mustn't keep that call's ambient data.
        using (ExecutionContext.SuppressFlow())
        {
            lock (_gate)
            {
                _liveness.Start(OnTimer);
            }

            Carrier.AllowInlineReads();
            _sending = SendAsync();
            _receiving = Task.Run(ReceiveAsync);
            _running = Task.Run(RunAsync);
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

    /// <summary>At a server, continues the connection on a carrier whose client knows its secret.</summary>
    public bool TryContinue(SecureCarrier carrier) => carrier.HasSamePeerAs(_first) && _bytes.TryContinue(carrier, receivedByPeer: null);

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
            await _bytes.EndWritesAsync().ConfigureAwait(false);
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

            if (_liveness.CheckDelivery() is { } stalled)
            {
                GiveUp(stalled);
            }

            if (_end is null && _liveness.CheckSilence() is { } loss)
            {
                End(loss, new Frame(FrameKind.Fail, (long)Failure.Idle));
                return;
            }
        }

        // The pool may have no thread for the sender.
        _sender.RunHereIfQueued();
    }

    // A frame would wait behind the data that doesn't get through. A reset tells the peer at once.
    private void GiveUp(Carrier stalled)
    {
        // A second carrier has smaller packets. If it stalls too, further ones would only let the calls hang.
        if (!_bytes.CanContinue || stalled != Carrier)
        {
            var message = $"{RemoteEndPoint} didn't acknowledge data within the idle timeout. The network may drop large packets.";
            End(new TransportException(TransportError.ConnectionAborted, message), last: null);
        }

        stalled.Reset();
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
                _bytes.Stop();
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
            case TransportException { Error: TransportError.ConnectionAborted } loss when _end is null:
                TcpLog.CannotContinue(_logger, RemoteEndPoint, loss.Message);
                End(loss, last: null);
                break;
            case TransportException violation:
                End(violation, new Frame(FrameKind.Fail, (long)Failure.ProtocolViolation));
                break;
            case IOException or SocketException or ObjectDisposedException:
                var message = Carrier is not SocketCarrier ? e.Message : $"The TCP connection to {RemoteEndPoint} was lost: {e.Message}";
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

        await _bytes.DisposeAsync().ConfigureAwait(false);
        await loops.ConfigureAwait(false);
    }

    private TransportException ClosedHere() => new(TransportError.Disposed, $"The connection to {RemoteEndPoint} was closed by this side.");
}
