using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Scale;

/// <summary>Notes the connections that a member opens, and the bidirectional streams of both sides on them.</summary>
internal sealed class CountingTransport(ITransport inner, ConcurrentQueue<ITransportConnection> connections, Action countStream) : ITransport
{
    public string Name => inner.Name;

    public bool CompletesOnCallersContext => inner.CompletesOnCallersContext;

    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
        inner.ListenAsync(options, cancellationToken);

    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        var connection = new Connection(await inner.ConnectAsync(options, cancellationToken), countStream);
        connections.Enqueue(connection);
        return connection;
    }

    private sealed class Connection(ITransportConnection inner, Action countStream) : ITransportConnection
    {
        public SslApplicationProtocol ApplicationProtocol => inner.ApplicationProtocol;

        public TransportPath Path => inner.Path;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public X509Certificate2? RemoteCertificate => inner.RemoteCertificate;

        public Task<TransportException> Closed => inner.Closed;

        public async ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken) =>
            Count(await inner.OpenStreamAsync(direction, cancellationToken));

        public async ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken) =>
            Count(await inner.AcceptStreamAsync(cancellationToken));

        public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken) => inner.CloseAsync(errorCode, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private ITransportStream Count(ITransportStream stream)
        {
            if (stream.CanRead && stream.CanWrite)
            {
                countStream();
            }

            return stream;
        }
    }
}
