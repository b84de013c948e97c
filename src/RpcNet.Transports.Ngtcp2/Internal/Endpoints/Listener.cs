using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>Accepts connections at one address.</summary>
internal sealed class Listener : ConnectionOwner, ITransportListener
{
    private readonly byte[] _secret;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disposed;

    public Listener(
        TransportListenerOptions options, Ngtcp2TransportOptions engine, byte[] secret, Func<ReadOnlyMemory<byte>> ticketSecret, ILogger logger,
        TimeProvider timeProvider)
    {
        Options = options;
        Engine = engine;
        _secret = secret;
        Logger = logger;
        TicketKeys = engine.SessionTickets ? new TicketKeys(ticketSecret) : null;
        Port = ListenerPort.Claim(options.EndPoint, engine, logger, timeProvider);
        Handshakes = new HandshakeLimits(engine, Port.Loops.Clock);
        Port.Listener = this;
        Ngtcp2Log.Listening(logger, LocalEndPoint, NativeLibraries.Version, NativeLibraries.Loaded?.Path);
    }

    public TransportListenerOptions Options { get; }

    public Ngtcp2TransportOptions Engine { get; }

    public ILogger Logger { get; }

    /// <summary>The secret from which stateless reset tokens and address tokens are derived.</summary>
    public override ReadOnlySpan<byte> ResetKey => _secret;

    /// <summary>The keys of session tickets; null if tickets are turned off.</summary>
    public TicketKeys? TicketKeys { get; }

    public IPEndPoint LocalEndPoint => Port.LocalEndPoint;

    public bool IsDisposed => Volatile.Read(ref _disposed) != 0;

    /// <summary>The established connections that the application hasn't accepted yet.</summary>
    public AcceptQueue<Connection> Accepted { get; } = new();

    public HandshakeLimits Handshakes { get; }

    public ListenerPort Port { get; }

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default) =>
        await Accepted.TakeAsync(cancellationToken).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            await _stopped.Task.ConfigureAwait(false);
            return;
        }

        Port.Listener = null;
        var untaken = Accepted.Close(Failures.Disposed("The listener")).ToHashSet();
        var keepsPort = false;
        await ForEachConnectionAsync(connection =>
        {
            if (connection.Owner == this && !connection.IsEstablished)
            {
                connection.Closer.CloseWithTransportCode(Failures.Disposed("The listener"), QuicError.ConnectionRefused);
            }
            else if (untaken.Contains(connection))
            {
                connection.Closer.CloseWithApplicationCode(Failures.Disposed("The listener"), Options.DefaultCloseErrorCode);
            }
            else if (connection.IsLive || connection.Owner != this)
            {
                keepsPort = true;
            }
        }).ConfigureAwait(false);

        // Closed connections that still wait for late packets don't keep the port.
        if (!keepsPort)
        {
            await ForEachConnectionAsync(static connection => connection.Free()).ConfigureAwait(false);
        }

        await Port.ReleaseAsync().ConfigureAwait(false);
        _stopped.SetResult();
    }

    public override unsafe void NewId(NgCid* id, Connection connection) => ShardOf(connection).NewId(id);

    public override void AddRoute(CidKey id, Connection connection) => ShardOf(connection).AddRoute(id, connection);

    public override void RemoveRoute(CidKey id, Connection connection) => ShardOf(connection).RemoveRoute(id);

    public override void OnStarted() => Port.OnConnectionStarted();

    public override bool OnEstablished(Connection connection) => Accepted.TryAdd(connection, Options.Backlog);

    public override void OnHandshakeEnded(Connection connection) => Handshakes.End(connection.ProvenAddress);

    public override void OnFinished(Connection connection, TransportException reason, bool wasEstablished)
    {
        if (wasEstablished || IsDisposed)
        {
            return;
        }

        var log = Handshakes.AddFailure(out var unlogged);
        if (unlogged > 0)
        {
            Ngtcp2Log.MoreHandshakesFailed(Logger, unlogged, LocalEndPoint);
        }

        if (log && reason.Error == TransportError.AuthenticationFailed)
        {
            Ngtcp2Log.AuthenticationFailed(Logger, connection.RemoteEndPoint, reason.Message);
        }
        else if (log)
        {
            Ngtcp2Log.HandshakeFailed(Logger, connection.RemoteEndPoint, reason.Message);
        }
    }

    public override void OnFreed(Connection connection) => Port.OnConnectionFreed();

    public override unsafe int WriteAddressToken(byte* token, in SockAddr remote)
    {
        if (Engine.AddressTokenLifetime == TimeSpan.Zero)
        {
            return 0;
        }

        fixed (byte* secret = _secret)
        fixed (SockAddr* address = &remote)
        {
            var length = NgCrypto.GenerateRegularToken(
                token, secret, (nuint)_secret.Length, (byte*)address, address->Length, Port.Loops.Clock.ReadWallClock());
            return (int)Math.Max(length, 0);
        }
    }

    private ListenerShard ShardOf(Connection connection) => Port.Shards[connection.Loop.Index];

    /// <summary>Visits each connection of the port on its I/O thread, including those of earlier listeners.</summary>
    private Task ForEachConnectionAsync(Action<Connection> visit) => Task.WhenAll(Port.Loops.All.Select(loop =>
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Post(() =>
        {
            try
            {
                loop.Members.Cast<Connection>().ToList().ForEach(visit);
                done.SetResult();
            }
            catch (OutOfMemoryException e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }));
}
