using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>Accepts TCP connections, and does many handshakes at the same time.</summary>
internal sealed class TcpTransportListener : ITransportListener
{
    public const int MaxHandshakes = 1024;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly TransportListenerOptions _options;
    private readonly TcpHandshake _handshake;
    private readonly TcpConnections _connections;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly LogLimiter _refusals;
    private readonly ClientLimit _handshakes = new(MaxHandshakes);
    private readonly HandshakeTurns _turns;
    private readonly BackgroundTasks _running = new();
    private readonly Channel<TcpConnection> _ready;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Task _accepting;
    private Task? _disposing;

    /// <param name="socket">Listens already.</param>
    /// <param name="options">The listener's options.</param>
    /// <param name="policy">The versions of TLS.</param>
    /// <param name="isOnlyForTethers">Whether it refuses all other connections.</param>
    /// <param name="logger">The logger.</param>
    /// <param name="time">The clock.</param>
    public TcpTransportListener(
        Socket socket, TransportListenerOptions options, TlsPolicy policy, bool isOnlyForTethers, ILogger logger, TimeProvider time)
    {
        _socket = socket;
        _options = options;
        _handshake = new TcpHandshake(policy, logger, time);
        _connections = new TcpConnections(logger, time);
        _turns = new HandshakeTurns(time);
        _logger = logger;
        _time = time;
        _refusals = new LogLimiter(time, TimeSpan.FromSeconds(1));
        _ready = Channel.CreateBounded<TcpConnection>(options.Backlog);
        LocalEndPoint = (IPEndPoint)socket.LocalEndPoint!;
        Tethers = new TetherAcceptor(isOnlyForTethers ? LocalEndPoint.Port : 0);
        using (ExecutionContext.SuppressFlow())
        {
            _accepting = Task.Run(AcceptSocketsAsync);
        }
    }

    public IPEndPoint LocalEndPoint { get; }

    public TetherAcceptor Tethers { get; }

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            return await _ready.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw new TransportException(TransportError.Disposed, $"The listener at {LocalEndPoint} was disposed.");
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            return new(_disposing ??= DisposeOnceAsync());
        }
    }

    private async Task AcceptSocketsAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await _socket.AcceptAsync(_stop.Token).ConfigureAwait(false);
                _running.Add(ServeAsync(socket));
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
            {
                // The client has given up already.
                TcpLog.HandshakeFailed(_logger, e, LocalEndPoint);
            }
            catch (SocketException e)
            {
                // For example, the process has too many open files.
                if (_refusals.ShouldLog(out var suppressed))
                {
                    TcpLog.AcceptFailed(_logger, e, LocalEndPoint, suppressed);
                }

                await Task.Delay(s_pause, _time, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        EndPoint client = LocalEndPoint;
        try
        {
            client = Sockets.Unmapped(socket.RemoteEndPoint);
            var address = ((IPEndPoint)client).Address;
            if (_handshakes.TryEnter(address) is { } reason)
            {
                LogRefusal(client, $"too many handshakes are in progress: {reason}");
                socket.Dispose();
                return;
            }

            try
            {
                await ShakeHandsAsync(socket, client).ConfigureAwait(false);
            }
            finally
            {
                _handshakes.Leave(address);
            }
        }
        catch (Exception e)
        {
            TcpLog.HandshakeFailed(_logger, e, client);
            socket.Dispose();
        }
    }

    private async Task ShakeHandsAsync(Socket socket, EndPoint client)
    {
        Sockets.Prepare(socket);
        using var timeout = new CancellationTokenSource(_options.HandshakeTimeout, _time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, timeout.Token);
        if (Tethers.LoopbackPort != 0 || await TetherAcceptor.IsTetherAsync(socket, limit.Token).ConfigureAwait(false))
        {
            await Tethers.AcceptAsync(socket, _running.Add, limit.Token, _stop.Token).ConfigureAwait(false);
            return;
        }

        // The wait for a turn isn't the client's fault.
        timeout.CancelAfter(Timeout.InfiniteTimeSpan);
        var carrier = new SocketCarrier(socket);
        var turn = await _turns.WaitAsync(socket, _stop.Token).ConfigureAwait(false);
        SecureCarrier secure;
        try
        {
            timeout.CancelAfter(_options.HandshakeTimeout);
            secure = await _handshake.RunAsync(carrier, Begin, limit.Token).ConfigureAwait(false);
        }
        finally
        {
            turn.End();
        }

        var connection = await _connections.AcceptAsync(secure, _options, limit.Token).ConfigureAwait(false);
        if (connection is not null && !_ready.Writer.TryWrite(connection))
        {
            if (!_stop.IsCancellationRequested)
            {
                LogRefusal(client, $"{_options.Backlog} connections wait to be accepted");
            }

            await connection.RefuseAsync().ConfigureAwait(false);
        }

        Task<SecureCarrier> Begin()
        {
            var accepting = _handshake.AcceptAsync(carrier, _options, turn);
            turn.End();
            return accepting;
        }
    }

    private void LogRefusal(EndPoint client, string reason)
    {
        if (_refusals.ShouldLog(out var suppressed))
        {
            TcpLog.ClientRefused(_logger, client, reason, suppressed);
        }
    }

    private async Task DisposeOnceAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _ready.Writer.TryComplete();
        await _accepting.ConfigureAwait(false);
        _socket.Dispose();
        await _running.WhenDoneAsync().ConfigureAwait(false);
        while (_ready.Reader.TryRead(out var untaken))
        {
            await untaken.DisposeAsync().ConfigureAwait(false);
        }

        _stop.Dispose();
    }
}
