using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>Counts the connections and streams that one side opens.</summary>
internal sealed class CountingTransport(ITransport engine) : ITransport
{
    private int _openedStreams;

    public int OpenedStreams => Volatile.Read(ref _openedStreams);

    /// <summary>One for each connection. Completing it has the connection report lost streams.</summary>
    public ConcurrentQueue<TaskCompletionSource> Losses { get; } = new();

    public string Name => engine.Name;

    public async ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken) =>
        new Listener(this, await engine.ListenAsync(options, cancellationToken));

    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken) =>
        new Connection(this, await engine.ConnectAsync(options, cancellationToken));

    private Task AddLoss()
    {
        var loss = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Losses.Enqueue(loss);
        return loss.Task;
    }

    private sealed class Listener(CountingTransport owner, ITransportListener inner) : ITransportListener
    {
        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken) =>
            new Connection(owner, await inner.AcceptAsync(cancellationToken));

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class Connection(CountingTransport owner, ITransportConnection inner)
        : ITransportConnection, IMeasuredPath, IStreamLossReporter
    {
        public Task StreamsLost { get; } = owner.AddLoss();

        public SslApplicationProtocol ApplicationProtocol => inner.ApplicationProtocol;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public X509Certificate2? RemoteCertificate => inner.RemoteCertificate;

        public Task<TransportException> Closed => inner.Closed;

        public PathMeasurement MeasurePath() => ((IMeasuredPath)inner).MeasurePath();

        public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref owner._openedStreams);
            return inner.OpenStreamAsync(direction, cancellationToken);
        }

        public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken) => inner.AcceptStreamAsync(cancellationToken);

        public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken) => inner.CloseAsync(errorCode, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
