using RpcNet.Transports;

namespace RpcNet.ClusterNode;

/// <summary>A QUIC engine on a network without UDP.</summary>
internal sealed class UdpLessTransport(ITransport engine) : ITransport
{
    public string Name => engine.Name;

    public bool CompletesOnCallersContext => engine.CompletesOnCallersContext;

    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
        engine.ListenAsync(options, cancellationToken);

    public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default) =>
        throw new TransportException(TransportError.ConnectionRefused, "there's no UDP");
}
