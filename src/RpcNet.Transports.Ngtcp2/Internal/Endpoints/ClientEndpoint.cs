using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>
/// The outgoing connections of a transport. Their I/O threads exist from the first connection to the last. Every connection
/// has a connected socket, so that the kernel reports a port that nobody listens on.
/// </summary>
internal sealed class ClientEndpoint : ConnectionOwner
{
    private const int MaxResets = 3;

    private readonly Lock _gate = new();
    private readonly Ngtcp2TransportOptions _engine;
    private readonly byte[] _secret;
    private readonly ILogger _logger;
    private readonly TimeProvider _timeProvider;

    // The number of connections of each thread.
    private readonly int[] _connections;

    public ClientEndpoint(Ngtcp2TransportOptions engine, byte[] secret, ILogger logger, TimeProvider timeProvider)
    {
        _engine = engine;
        _secret = secret;
        _logger = logger;
        _timeProvider = timeProvider;
        _connections = new int[engine.ThreadCount];
        Resumption = new ResumptionCache(engine.ResumptionCacheSize);
    }

    /// <summary>The tickets and tokens with which later connections resume.</summary>
    public ResumptionCache Resumption { get; }

    public override ReadOnlySpan<byte> ResetKey => _secret;

    /// <summary>The I/O threads; null while there's no connection.</summary>
    public LoopGroup? Loops { get; private set; }

    public async Task<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        var (name, addresses, port) = await HostAddresses.ResolveAsync(options.EndPoint, cancellationToken).ConfigureAwait(false);
        var host = options.Tls.TargetHost ?? name;
        return await HostAddresses.ConnectAsync(
            name, addresses, port, (remote, token) => ConnectAsync(options, remote, host, token), _timeProvider, cancellationToken)
            .ConfigureAwait(false);
    }

    private async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, IPEndPoint remote, string host, CancellationToken cancellationToken)
    {
        var start = _timeProvider.GetTimestamp();
        var resets = 0;
        while (true)
        {
            var attempt = new Attempt();
            try
            {
                return await AttemptAsync(attempt, options, remote, host, start, cancellationToken).ConfigureAwait(false);
            }
            catch (TransportException) when (attempt.Connection is { IsReset: true, IsEstablished: false } && resets++ < MaxResets)
            {
                // The server has forgotten the handshake, after a restart or under load. It hasn't refused it, so try again.
            }
            catch (TransportException e) when (e.Error is TransportError.HandshakeTimeout
                && options.HandshakeTimeout != Timeout.InfiniteTimeSpan
                && _timeProvider.GetElapsedTime(start) < options.HandshakeTimeout)
            {
                // libngtcp2 ends an unanswered handshake at the idle timeout. Try again until the handshake timeout.
            }
        }
    }

    public override UdpSocket? OpenSocket(IPEndPoint remote, IPacketSink sink)
    {
        try
        {
            return UdpSocket.Connect(remote, sink, _engine);
        }
        catch (TransportException)
        {
            // There is no route to the peer now. If there is none for the idle timeout, the connection ends.
            return null;
        }
    }

    public override bool OnEstablished(Connection connection) => true;

    public override void OnFinished(Connection connection, TransportException reason, bool wasEstablished)
    {
    }

    public override void OnFreed(Connection connection)
    {
        connection.Loop.RemoveSocket(connection.Path.Socket);
        Release(connection.Loop);
    }

    private async Task<Connection> AttemptAsync(
        Attempt attempt, TransportConnectOptions options, IPEndPoint remote, string host, long start, CancellationToken cancellationToken)
    {
        var sink = new Sink(options.OnAnswered);
        var loop = Acquire();
        var started = new TaskCompletionSource<Connection>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() => Start(loop, sink, options, remote, host, started));
        var connection = await started.Task.ConfigureAwait(false);
        attempt.Connection = connection;
        try
        {
            var limit = options.HandshakeTimeout == Timeout.InfiniteTimeSpan
                ? Timeout.InfiniteTimeSpan
                : Max(options.HandshakeTimeout - _timeProvider.GetElapsedTime(start), TimeSpan.Zero);
            await connection.Ready.WaitAsync(limit, _timeProvider, cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch (TimeoutException)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw new TransportException(TransportError.HandshakeTimeout, $"{remote} did not complete the handshake within the handshake timeout.");
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw e is TransportException failure ? failure.Again() : e;
        }
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private void Start(
        EndpointLoop loop, Sink sink, TransportConnectOptions options, IPEndPoint remote, string host,
        TaskCompletionSource<Connection> started)
    {
        UdpSocket? socket = null;
        try
        {
            socket = UdpSocket.Connect(remote, sink, _engine);
            loop.AddSocket(socket);
            sink.Connection = ConnectionFactory.Connect(loop, socket, this, Resumption, options, SockAddr.From(remote), host);
            started.SetResult(sink.Connection);
        }
#pragma warning disable CA1031 // The exception belongs to the caller. The I/O thread serves other connections too.
        catch (Exception e)
#pragma warning restore CA1031
        {
            // If libngtcp2 refused the connection, its socket is removed already.
            if (socket is null || socket.Fd >= 0)
            {
                if (socket is not null)
                {
                    loop.RemoveSocket(socket);
                }

                Release(loop);
            }

            started.SetException(e);
        }
    }

    /// <summary>Returns the thread with the fewest connections, or a new one while all threads have some.</summary>
    private EndpointLoop Acquire()
    {
        lock (_gate)
        {
            Loops ??= new LoopGroup("client", _engine, _logger, _timeProvider);
            var index = Array.IndexOf(_connections, _connections.Min());
            var loop = index < Loops.All.Count ? Loops.All[index] : StartLoop(Loops);
            _connections[loop.Index]++;
            return loop;
        }
    }

    private EndpointLoop StartLoop(LoopGroup loops)
    {
        try
        {
            return loops.StartLoop();
        }
        catch (Exception e) when (loops.All.Count > 0 && e is TransportException or OutOfMemoryException or ThreadStartException)
        {
            Ngtcp2Log.ThreadsUnavailable(_logger, loops.All.Count, e.Message);
            return loops.All[0];
        }
    }

    private void Release(EndpointLoop loop)
    {
        lock (_gate)
        {
            _connections[loop.Index]--;
            if (!_connections.ContainsAnyExcept(0))
            {
                Loops!.Stop();
                Loops = null;
            }
        }
    }

    private sealed class Attempt
    {
        public Connection? Connection { get; set; }
    }

    private sealed class Sink(Action? onAnswered) : IPacketSink
    {
        private Action? _onFirstPacket = onAnswered;

        public Connection? Connection { get; set; }

        public unsafe void OnPacket(UdpSocket socket, in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
        {
            _onFirstPacket?.Invoke();
            _onFirstPacket = null;
            Connection?.ReceiveConnected(ecn, data, length);
        }

        public void OnSocketError(int error) => Connection?.Path.OnSocketError(error);
    }
}
