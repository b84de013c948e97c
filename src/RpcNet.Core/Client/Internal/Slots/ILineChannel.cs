using RpcNet.Balancing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>What the lines see of their channel. Any thread may read it.</summary>
internal interface ILineChannel
{
    EndpointSelector Selector { get; }

    IServerView Servers { get; }

    /// <summary>Raised when a connection changes its state, and when the channel is closed.</summary>
    Signal ConnectionsChanged { get; }

    TimeProvider Time { get; }

    bool IsClosed { get; }
}
