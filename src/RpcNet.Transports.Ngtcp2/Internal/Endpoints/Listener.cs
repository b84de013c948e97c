using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>Accepts connections at one address. Each I/O thread has a <see cref="ListenerShard"/> with its connections.</summary>
internal sealed class Listener : ITransportListener
{
    private readonly PortGroup _group;
    private readonly ListenerShard[] _shards;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disposed;

    public Listener(
        TransportListenerOptions options, Ngtcp2TransportOptions engine, byte[] secret, Func<ReadOnlyMemory<byte>> ticketSecret, ILogger logger,
        TimeProvider timeProvider)
    {
        Options = options;
        Engine = engine;
        Secret = secret;
        Logger = logger;
        TicketKeys = engine.SessionTickets ? new TicketKeys(ticketSecret) : null;
        _group = PortGroup.Claim(options.EndPoint, engine, logger, timeProvider);
        _shards = [.. _group.Ports.Select(port => new ListenerShard(this, port))];
        Ngtcp2Log.Listening(logger, LocalEndPoint, NativeLibraries.Version, NativeLibraries.Loaded?.Path);
    }

    public TransportListenerOptions Options { get; }

    public Ngtcp2TransportOptions Engine { get; }

    public ILogger Logger { get; }

    /// <summary>The secret from which stateless reset tokens and address tokens are derived.</summary>
    public byte[] Secret { get; }

    /// <summary>The keys of session tickets; null if tickets are turned off.</summary>
    public TicketKeys? TicketKeys { get; }

    public IPEndPoint LocalEndPoint => _group.LocalEndPoint;

    public bool IsDisposed => Volatile.Read(ref _disposed) != 0;

    /// <summary>The established connections that the application hasn't accepted yet.</summary>
    public AcceptQueue<Connection> Accepted { get; } = new();

    /// <summary>The approximate number of handshakes in progress.</summary>
    public int HalfOpen => _shards.Sum(static shard => shard.HalfOpen);

    /// <summary>The sockets that share the address, one for each I/O thread.</summary>
    public IReadOnlyList<ListenerPort> Ports => _group.Ports;

    /// <summary>The number of packets that arrived on another thread than their connection's.</summary>
    public long ForwardedPackets => _group.Ports.Sum(static port => port.ForwardedPackets);

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default) =>
        await Accepted.TakeAsync(cancellationToken).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            await _stopped.Task.ConfigureAwait(false);
            return;
        }

        var untaken = Accepted.Close(Failures.Disposed("The listener"));
        var closed = await Task.WhenAll(_shards.Select(shard => shard.CloseAsync(untaken))).ConfigureAwait(false);

        // Closed connections that still wait for late packets don't keep the port.
        var end = Array.TrueForAll(closed, static isClosed => isClosed);
        if (end)
        {
            await Task.WhenAll(_shards.Select(static shard => shard.AbandonAsync())).ConfigureAwait(false);
        }

        _group.Release(end);
        if (end)
        {
            await Task.WhenAll(_group.Ports.Select(static port => port.Loop.Ended)).ConfigureAwait(false);
        }

        _stopped.SetResult();
    }
}
