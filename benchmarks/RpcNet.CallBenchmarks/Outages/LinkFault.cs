namespace RpcNet.CallBenchmarks.Outages;

/// <summary>How a host's link is down.</summary>
internal enum LinkFault
{
    /// <summary>The router drops the host's packets in both directions, without telling anyone.</summary>
    Drop,

    /// <summary>The router drops only the packets that the host sends.</summary>
    Outgoing,

    /// <summary>The router drops only the packets for the host.</summary>
    Incoming,

    /// <summary>The router answers in both directions that the network is unreachable.</summary>
    Unreachable,

    /// <summary>The host loses its device, address and route, as when Wi-Fi or a VPN reconnects.</summary>
    Device,
}
