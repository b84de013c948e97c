using System.Collections.Concurrent;
using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RpcNet.Memory;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// A connection that always accepts streams in the background, because System.Net.Quic only reports the end of a connection to a pending
/// accept. The queue has room for all streams that the peer can open, so this loop never waits for the application.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class SystemNetQuicConnection : ITransportConnection, IWatchedConnection, IMeasuredPath
{
    private readonly QuicConnection _native;
    private readonly TransportConnectionOptions _options;
    private readonly PeerCertificateCheck? _certificateCheck;
    private readonly BoundPorts.Lease? _listenersPort;
    private readonly ILogger _logger;
    private readonly Channel<QuicStream> _inbound;
    private readonly TaskCompletionSource<TransportException> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<Task, byte> _streamDisposals = new();

    // If a native open is cancelled while it waits for the peer's limit, its stream id is lost, and later streams never open. So it isn't
    // cancelled, and the next caller uses the pending open.
    private readonly ConcurrentQueue<Task<QuicStream>>[] _abandonedOpens = [new(), new()];
    private readonly PathMonitor? _path;
    private readonly SilenceMonitor? _silence;
    private readonly Task _pump;
    private readonly Lock _gate = new();
    private volatile TransportException? _loss;
    private Task? _closing;
    private Task? _disposing;

    public SystemNetQuicConnection(
        QuicConnection native,
        TransportConnectionOptions options,
        PeerCertificateCheck? check,
        BoundPorts.Lease? listenersPort,
        MsQuicSupport support,
        ILogger logger)
    {
        _native = native;
        _options = options;
        Memory = new MemoryAccount(options.Memory, isNative: true);
        _certificateCheck = check;
        _listenersPort = listenersPort;
        _logger = logger;
        LocalEndPoint = native.LocalEndPoint;
        RemoteCertificate = native.RemoteCertificate as X509Certificate2;
        var capacity = options.MaxInboundBidirectionalStreams + options.MaxInboundUnidirectionalStreams;
        _inbound = Channel.CreateBounded<QuicStream>(new BoundedChannelOptions(Math.Max(capacity, 1)));
        if (support.ReachesConnections)
        {
            _path = new PathMonitor(native, options is TransportListenerOptions, () => Watch?.IdleTimeout ?? options.IdleTimeout, OnUndelivered);
            _silence = SilenceMonitor.IsUsedFor(options, support) ? new SilenceMonitor(native, _path, options, EndAsIdle) : null;
            Buffers = new TightBuffers(new MsQuicParameters(native), options, Memory);
        }

        _pump = PumpAsync();
    }

    public PeerWatch? Watch => _silence?.Watch;

    public SslApplicationProtocol ApplicationProtocol => _native.NegotiatedApplicationProtocol;

    public IPEndPoint LocalEndPoint { get; }

    public IPEndPoint RemoteEndPoint => _native.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate { get; }

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() =>
        _certificateCheck is null ? [] : [.. _certificateCheck.Intermediates.Select(X509CertificateLoader.LoadCertificate)];

    public Task<TransportException> Closed => _closed.Task;

    /// <summary>An estimate, because msquic doesn't say what it buffers.</summary>
    internal MemoryAccount Memory { get; }

    /// <summary>Null if the engine can't set msquic's parameters.</summary>
    internal TightBuffers? Buffers { get; }

    internal long DefaultStreamErrorCode => _options.DefaultStreamErrorCode;

    public PathMeasurement MeasurePath() => _path is null || Closed.IsCompleted ? default : _path.Measurement;

    public async ValueTask<ITransportStream> OpenStreamAsync(
        TransportStreamDirection direction, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfClosed();
        var opening = _abandonedOpens[(int)direction].TryDequeue(out var abandoned) ? abandoned : StartOpen(direction);
        try
        {
            return new SystemNetQuicStream(this, await opening.WaitAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            _abandonedOpens[(int)direction].Enqueue(opening);
            throw new OperationCanceledException(cancellationToken);
        }
        catch (Exception e) when (IsEnd(e))
        {
            throw await EndOfAsync(ErrorMapping.OfConnection(e, RemoteEndPoint)).ConfigureAwait(false);
        }
    }

    public async ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfClosed();
        try
        {
            return new SystemNetQuicStream(this, await _inbound.Reader.ReadAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (ChannelClosedException)
        {
            throw (await Closed.ConfigureAwait(false)).Again();
        }
    }

    public async ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        cancellationToken.ThrowIfCancellationRequested();
        await CloseOnce(errorCode).WaitAsync(cancellationToken).ConfigureAwait(false);
        await Closed.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            return new(_disposing ??= DisposeOnceAsync());
        }
    }

    internal void OnWriting(int bytes)
    {
        Buffers?.Update();
        _path?.OnWriting(bytes);
    }

    /// <summary>Frees a stream in the background, because this waits for the peer's acknowledgements.</summary>
    internal void Release(QuicStream stream)
    {
        var disposal = ReleaseAsync(stream);
        if (!disposal.IsCompleted)
        {
            _streamDisposals.TryAdd(disposal, 0);
            disposal.ContinueWith(
                static (done, all) => ((ConcurrentDictionary<Task, byte>)all!).TryRemove(done, out _),
                _streamDisposals,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }

    /// <summary>Whether the exception means that the native object has ended, and not a wrong use of it.</summary>
    internal static bool IsEnd(Exception e) =>
        e is QuicException or ObjectDisposedException or AuthenticationException or SocketException;

    /// <summary>
    /// Returns why an operation ended. If the native error only says that it was aborted, the reason is <paramref name="abortedHere"/>, or else
    /// the end of the connection.
    /// </summary>
    internal async ValueTask<TransportException> EndOfAsync(TransportException e, bool abortedHere = false)
    {
        if (abortedHere || e.Error is TransportError.StreamAborted)
        {
            return e;
        }

        return e.Error is TransportError.Disposed or TransportError.Internal || Closed.IsCompleted
            ? (await Closed.ConfigureAwait(false)).Again()
            : e;
    }

    private void EndAsIdle() => EndAsLost(Watch!.DescribeLoss(RemoteEndPoint));

    private void OnUndelivered(DeliveryState delivery)
    {
        if (delivery == DeliveryState.Broken || _silence?.TryStall() != true)
        {
            var reason = $"Packets from {RemoteEndPoint} arrive, but it doesn't acknowledge data. The path's MTU may have shrunk.";
            EndAsLost(new TransportException(TransportError.ConnectionAborted, reason));
        }
    }

    // The close begins first. Otherwise, the application could abort a stream, and the call would count as cancelled.
    // Closing waits for the peer, but the application hears of the end at once.
    private void EndAsLost(TransportException reason)
    {
        var loss = _loss ??= reason;
        _ = CloseOnce(_options.DefaultCloseErrorCode);
        _closed.TrySetResult(loss);
        _inbound.Writer.TryComplete();
    }

    private async Task PumpAsync()
    {
        while (true)
        {
            QuicStream stream;
            try
            {
                stream = await _native.AcceptInboundStreamAsync().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _closed.TrySetResult(_loss ?? (IsEnd(e)
                    ? ErrorMapping.OfConnection(e, _native.RemoteEndPoint)
                    : new TransportException(TransportError.Internal, $"System.Net.Quic failed: {e.Message}", innerException: e)));
                _inbound.Writer.TryComplete();
                Memory.Dispose();
                _silence?.Dispose();
                _path?.Dispose();
                return;
            }

            var unwanted = _options.MaxInboundBidirectionalStreams == 0 && _options.MaxInboundUnidirectionalStreams == 0;
            if (unwanted || !_inbound.Writer.TryWrite(stream))
            {
                Release(stream);
            }
        }
    }

    private Task<QuicStream> StartOpen(TransportStreamDirection direction)
    {
        var type = direction == TransportStreamDirection.Bidirectional ? QuicStreamType.Bidirectional : QuicStreamType.Unidirectional;
        var opening = _native.OpenOutboundStreamAsync(type, CancellationToken.None).AsTask();
        if (!opening.IsCompleted)
        {
            _ = SystemNetQuicStream.Observed(opening);
        }

        return opening;
    }

    private Task CloseOnce(long errorCode)
    {
        lock (_gate)
        {
            return _closing ??= _disposing is null ? CloseAsync() : Task.CompletedTask;
        }

        async Task CloseAsync()
        {
            try
            {
                await _native.CloseAsync(errorCode, CancellationToken.None).ConfigureAwait(false);
            }
            catch (Exception e) when ((Closed.IsCompleted || _loss is not null) && IsEnd(e))
            {
                // The connection has already ended. Closed has the reason.
            }
        }
    }

    private async Task DisposeOnceAsync()
    {
        _silence?.Dispose();
        _path?.Dispose();
        await _native.DisposeAsync().ConfigureAwait(false);
        await _pump.ConfigureAwait(false);
        while (_inbound.Reader.TryRead(out var untaken))
        {
            Release(untaken);
        }

        foreach (var abandoned in _abandonedOpens.SelectMany(opens => opens))
        {
            if (abandoned.IsCompletedSuccessfully)
            {
                Release(abandoned.Result);
            }
        }

        await Task.WhenAll(_streamDisposals.Keys).ConfigureAwait(false);
        _listenersPort?.Dispose();
        RemoteCertificate?.Dispose();
    }

    private async Task ReleaseAsync(QuicStream stream)
    {
        try
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            SystemNetQuicLog.StreamDisposalFailed(_logger, e, stream.Id);
        }
    }

    private void ThrowIfClosed()
    {
        if (Closed.IsCompletedSuccessfully)
        {
            throw Closed.Result.Again();
        }
    }
}
