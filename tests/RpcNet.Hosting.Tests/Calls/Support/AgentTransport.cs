using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>Listens as an agent. The address belongs to its hub, which starts and stops with it.</summary>
internal sealed class AgentTransport(ITransport engine, TimeProvider? time = null) : ITransport
{
    /// <summary>The node id under which <see cref="CreateTarget"/> lists a hub, in place of gossip.</summary>
    public static string HubId { get; } = new FakeMembership().Local.Id.Value;

    public string Name => engine.Name;

    /// <summary>The hub's ends of the agent's connections.</summary>
    public ConcurrentQueue<ITransportConnection> AtHub { get; } = new();

    public static RpcTarget CreateTarget(ITransport engine, IPEndPoint hub, RpcChannelOptions options, Action<IAsyncDisposable> own)
    {
        var directory = new AgentDirectory(new AgentAccess(engine, new TcpTransport { AllowTls12 = Needs.Tls12 }, TimeProvider.System, NullLogger.Instance)
        {
            CreateOptions = found => ToHub(found.Address, options.IdleTimeout, options.ConnectTimeout, options.PauseTimeout),
            ValidateAgent = static (peer, name) =>
                TestCertificates.Shared.Trust(peer with { TargetHost = name == "worker" ? "localhost" : null }),
        });
        own(directory);
        directory.SetHubs([new HubAddress(HubId, 1, hub)]);
        return new RpcTarget("agents:", new AgentResolver(directory, TagExpression.Any));
    }

    public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public async ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken)
    {
        var hub = new AgentHub(new FakeMembership(), maxAgents: 1, time ?? TimeProvider.System, NullLogger.Instance)
        {
            RefuseAgent = (connection, _) =>
            {
                AtHub.Enqueue(connection);
                return null;
            },
            RefuseCaller = static _ => null,
            StreamLimit = 2,
            PauseTimeout = PauseTolerance.DefaultTimeout,
        };

        // As in a host, the hub shares its port with a server.
        var server = new RpcServer(new RpcServiceMap(), new RpcServerOptions());
        var port = await RpcListener.StartAsync(engine, options.EndPoint, options.Tls, [server, hub], Tolerate, null, cancellationToken);
        var inner = options.At(port.LocalEndPoint);
        inner.DisableIdleTimeout();
        var listener = new Listener(engine, port, inner, time ?? TimeProvider.System);
        await Eventually.True(() => hub.Agents.Count == 1);
        return listener;

        TransportListenerOptions Tolerate(TransportListenerOptions o) =>
            new() { EndPoint = o.EndPoint, Tls = o.Tls, ApplicationProtocols = o.ApplicationProtocols, IdleTimeout = options.IdleTimeout };
    }

    private static TransportConnectOptions ToHub(EndPoint hub, TimeSpan idleTimeout, TimeSpan handshakeTimeout, TimeSpan pauseTimeout) => new()
    {
        PauseTimeout = pauseTimeout,
        EndPoint = hub,
        ApplicationProtocols = [AgentProtocol.Alpn],
        IdleTimeout = idleTimeout,
        KeepAliveInterval = idleTimeout / 4,
        HandshakeTimeout = handshakeTimeout,
        Tls = new TlsClientOptions
        {
            TargetHost = "localhost",
            SelectIdentity = static () => TestCertificates.Shared.Client,
            ValidateServer = TestCertificates.Shared.Trust,
        },
    };

    private sealed class Listener : ITransportListener
    {
        private readonly Channel<ITransportConnection> _accepted = Channel.CreateUnbounded<ITransportConnection>();
        private readonly RpcListener _hub;
        private readonly Agent _agent;

        public Listener(ITransport engine, RpcListener hub, TransportListenerOptions options, TimeProvider time)
        {
            var patience = TimeSpan.FromSeconds(20);
            var dialer = new HubDialer(
                [hub.LocalEndPoint], engine, (found, _) => ToHub(found, patience, patience, PauseTolerance.DefaultTimeout), TimeProvider.System);
            _hub = hub;
            _agent = new Agent(dialer, carrier => _ = AcceptAsync(carrier), time, NullLogger.Instance);
            _agent.Start(new AgentRecord("worker", Random.Shared.Next(), 0, []), Task.CompletedTask);

            async Task AcceptAsync(Carrier carrier) =>
                _ = await new TcpTransport { AllowTls12 = Needs.Tls12 }.AcceptAsync(carrier, options, default) is { } accepted && _accepted.Writer.TryWrite(accepted);
        }

        public IPEndPoint LocalEndPoint => _hub.LocalEndPoint;

        public ValueTask<ITransportConnection> AcceptAsync(CancellationToken token) => _accepted.Reader.ReadAsync(token);

        public async ValueTask DisposeAsync()
        {
            await _agent.DisposeAsync();
            await _hub.DisposeAsync();
        }
    }
}
