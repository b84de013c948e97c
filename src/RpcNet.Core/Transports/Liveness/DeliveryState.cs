namespace RpcNet.Transports.Liveness;

/// <summary>What an engine knows about the data that it sends. Keep-alives don't show that: they're small, and go one way.</summary>
internal enum DeliveryState
{
    Works,

    /// <summary>Nothing is acknowledged. The network may be away in one direction, so this counts as silence.</summary>
    Stalled,

    /// <summary>Some packets get through in both directions, and the data doesn't. Only a new connection helps.</summary>
    Broken,
}
