using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.QuicAndTcp;

/// <summary>A connection by TCP that would rather be one by QUIC.</summary>
internal sealed class SecondChoiceConnection(ITransportConnection tcp, TransportError quicFailure) : ITransportConnection, IWatchedConnection
{
    public PeerWatch? Watch => PeerWatch.Of(tcp);

    public TransportPath Path { get; } = tcp.Path with { QuicFailure = quicFailure };

    public SslApplicationProtocol ApplicationProtocol => tcp.ApplicationProtocol;

    public IPEndPoint LocalEndPoint => tcp.LocalEndPoint;

    public IPEndPoint RemoteEndPoint => tcp.RemoteEndPoint;

    public X509Certificate2? RemoteCertificate => tcp.RemoteCertificate;

    public Task<TransportException> Closed => tcp.Closed;

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() => tcp.GetRemoteIntermediates();

    public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken = default) =>
        tcp.OpenStreamAsync(direction, cancellationToken);

    public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default) => tcp.AcceptStreamAsync(cancellationToken);

    public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default) => tcp.CloseAsync(errorCode, cancellationToken);

    public ValueTask DisposeAsync() => tcp.DisposeAsync();
}
