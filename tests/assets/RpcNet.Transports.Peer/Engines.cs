using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Peer;

internal static class Engines
{
    /// <param name="name">An engine, or a QUIC engine and "+Tcp". With "+Later" after that, TCP doesn't race QUIC on a busy machine.</param>
    public static ITransport Create(string name) => name.Split('+') switch
    {
        [var quic, "Tcp"] => new QuicAndTcpTransport(Create(quic), new TcpTransport()),
        [var quic, "Tcp", "Later"] => new QuicAndTcpTransport(Create(quic), new TcpTransport(), time: new StoppedTimers()),
        ["Ngtcp2"] => new Ngtcp2Transport(),
        ["Tcp"] => new TcpTransport(),
        _ => new SystemNetQuicTransport(),
    };

    private sealed class StoppedTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
