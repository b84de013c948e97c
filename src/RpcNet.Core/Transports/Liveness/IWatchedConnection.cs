namespace RpcNet.Transports.Liveness;

/// <summary>A connection whose engine lets a <see cref="PeerWatch"/> decide when silence ends it.</summary>
internal interface IWatchedConnection
{
    /// <summary>Null if this connection has only the engine's own idle timeout.</summary>
    PeerWatch? Watch { get; }

    /// <summary>The connection is silent while one of these is. A relayed connection has several, and no watch of its own.</summary>
    IReadOnlyList<PeerStatus> Hops => Watch is { } watch ? [watch.Status] : [];
}
