using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>An engine whose connections report a long path with many losses. Nothing is really lost.</summary>
internal sealed class LossyTransport(ITransport engine) : ITransport
{
    public string Name => engine.Name;

    public bool CompletesOnCallersContext => engine.CompletesOnCallersContext;

    /// <summary>One for each accepted connection. Completing it has the connection report lost streams.</summary>
    public ConcurrentQueue<TaskCompletionSource> StreamLosses { get; } = new();

    public async ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
        new Listener(this, await engine.ListenAsync(options, cancellationToken));

    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
        new Connection(await engine.ConnectAsync(options, cancellationToken).ConfigureAwait(false));

    private sealed class Listener(LossyTransport owner, ITransportListener inner) : ITransportListener
    {
        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken)
        {
            var connection = new Connection(await inner.AcceptAsync(cancellationToken));
            owner.StreamLosses.Enqueue(connection.StreamLoss);
            return connection;
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class Connection(ITransportConnection inner)
        : ITransportConnection, IWatchedConnection, IMeasuredPath, IStreamLossReporter
    {
        private long _losses;

        public TaskCompletionSource StreamLoss { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StreamsLost => StreamLoss.Task;

        public PeerWatch? Watch => PeerWatch.Of(inner);

        public SslApplicationProtocol ApplicationProtocol => inner.ApplicationProtocol;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public X509Certificate2? RemoteCertificate => inner.RemoteCertificate;

        public Task<TransportException> Closed => inner.Closed;

        public PathMeasurement MeasurePath() => new(TimeSpan.FromMilliseconds(40), Interlocked.Add(ref _losses, 1000));

        public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken) =>
            inner.OpenStreamAsync(direction, cancellationToken);

        public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken) => inner.AcceptStreamAsync(cancellationToken);

        public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken) => inner.CloseAsync(errorCode, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
