using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using RpcNet.Cluster.Membership;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Transports;

/// <summary>
/// The transport of an <see cref="Configuration.InspectedHost"/>. Only the host itself reaches its listeners, and only
/// calls leave the process.
/// </summary>
/// <param name="network">Reaches other servers.</param>
/// <param name="engine">Runs the connections within the process.</param>
internal sealed class PortlessTransport(Lazy<ITransport> network, TcpTransport engine) : ITransport
{
    private readonly ConcurrentQueue<Listener> _listeners = new();
    private int _lastPort;

    public string Name => "Portless";

    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        var port = options.EndPoint.Port == 0 ? Interlocked.Increment(ref _lastPort) : options.EndPoint.Port;
        var address = AdvertisedAddress.IsWildcard(options.EndPoint.Address) ? IPAddress.Loopback : options.EndPoint.Address;
        var listener = new Listener(new IPEndPoint(address, port), options, engine);
        _listeners.Enqueue(listener);
        return new(listener);
    }

    public async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        if (!options.ApplicationProtocols.Contains(RpcProtocol.Alpn))
        {
            throw new TransportException(TransportError.ConnectionRefused, "a host that a tool inspects joins no cluster");
        }

        if (options.EndPoint is IPEndPoint server && _listeners.FirstOrDefault(l => l.WouldReceive(server)) is { } own)
        {
            // The server is this process, whose certificate may be a temporary one without the deployment's names.
            var tls = options.Tls.With(options.Tls.TargetHost ?? $"{server.Address}", validate: static _ => null);
            return await engine.ConnectAsync(_ => Task.FromResult(own.Open()), options.With(server, tls), cancellationToken)
                .ConfigureAwait(false);
        }

        return await network.Value.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
    }

    private sealed class Listener(IPEndPoint address, TransportListenerOptions options, TcpTransport engine) : ITransportListener
    {
        private readonly Channel<Carrier> _waiting = Channel.CreateUnbounded<Carrier>();

        public IPEndPoint LocalEndPoint => address;

        /// <summary>Whether a real listener with these options would get a connection to an address.</summary>
        public bool WouldReceive(IPEndPoint server)
        {
            if (AdvertisedAddress.IsWildcard(options.EndPoint.Address))
            {
                return server.Port == address.Port && AdvertisedAddress.IsOfThisMachine(server.Address);
            }

            return server.Equals(address);
        }

        /// <summary>Returns the client's end of a new connection.</summary>
        public Carrier Open()
        {
            var (client, server) = PipeCarrier.CreatePair(address);
            if (!_waiting.Writer.TryWrite(server))
            {
                server.Dispose();
            }

            return client;
        }

        public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default)
        {
            await foreach (var carrier in _waiting.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                if (await engine.AcceptAsync(carrier, options, cancellationToken).ConfigureAwait(false) is { } connection)
                {
                    return connection;
                }

                carrier.Dispose();
            }

            throw new TransportException(TransportError.Disposed, "The listener was disposed.");
        }

        public ValueTask DisposeAsync()
        {
            _waiting.Writer.TryComplete();
            return default;
        }
    }
}
