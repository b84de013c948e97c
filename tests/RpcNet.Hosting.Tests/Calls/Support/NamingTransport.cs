using System.Collections.Concurrent;
using System.Net;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>An engine whose names the test resolves.</summary>
internal sealed class NamingTransport(ITransport engine, Func<string, IReadOnlyList<IPAddress>> resolve) : ITransport
{
    /// <summary>Connections to this address are refused without touching the network.</summary>
    public static readonly IPAddress Unused = IPAddress.IPv6Loopback;

    public ITransport Engine => engine;

    public string Name => engine.Name;

    public bool CompletesOnCallersContext => engine.CompletesOnCallersContext;

    public ConcurrentQueue<ITransportConnection> Connections { get; } = new();

    /// <summary>Runs before each connection.</summary>
    public Func<CancellationToken, Task> ConnectDelay { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Says where a new connection really goes.</summary>
    public Func<EndPoint, EndPoint> Route { get; set; } = static endPoint => endPoint;

    /// <summary>Runs before each lookup.</summary>
    public Func<CancellationToken, Task> LookupDelay { get; set; } = static _ => Task.CompletedTask;

    public async ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken)
    {
        await LookupDelay(cancellationToken).ConfigureAwait(false);
        return resolve(name.Host) is { Count: > 0 } addresses
            ? addresses
            : throw new TransportException(TransportError.HostNotFound, $"'{name.Host}' is unknown");
    }

    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
        engine.ListenAsync(options, cancellationToken);

    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        if (options.EndPoint is IPEndPoint { Address: var address } && address.Equals(Unused))
        {
            throw new TransportException(TransportError.ConnectionRefused, "nothing listens there");
        }

        await ConnectDelay(cancellationToken).ConfigureAwait(false);
        var routed = options.With(Route(options.EndPoint), options.Tls);
        var connection = await engine.ConnectAsync(routed, cancellationToken).ConfigureAwait(false);
        Connections.Enqueue(connection);
        return connection;
    }
}
