using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Peer;

internal static class Engines
{
    /// <param name="name">An engine, or a QUIC engine and "+Tcp".</param>
    public static ITransport Create(string name) => name.Split('+') switch
    {
        [var quic, "Tcp"] => new QuicAndTcpTransport(Create(quic), new TcpTransport()),
        ["Ngtcp2"] => new Ngtcp2Transport(),
        ["Tcp"] => new TcpTransport(),
        _ => new SystemNetQuicTransport(),
    };
}
