namespace RpcNet.Transports.Liveness;

/// <summary>What a side of a QUIC connection says in its SETTINGS if its handshake announced no idle timeout. Zero means absent.</summary>
/// <param name="IdleMilliseconds">Its idle timeout.</param>
/// <param name="TetherToken">What the client sends to attach its <see cref="Tether"/>.</param>
/// <param name="TetherPort">See <see cref="TetherAcceptor.LoopbackPort"/>.</param>
internal readonly record struct PauseSettings(int IdleMilliseconds, long TetherToken, int TetherPort);
