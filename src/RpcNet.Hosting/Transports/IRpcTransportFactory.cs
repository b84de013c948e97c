using RpcNet.Transports;

namespace RpcNet.Hosting;

/// <summary>Creates the transport engine that RpcNet:Transport:Engine names.</summary>
/// <remarks>
/// To add engines, register your own implementation before AddRpcNet. To use one engine with your own options, register an <see cref="ITransport"/>.
/// </remarks>
internal interface IRpcTransportFactory
{
    /// <summary>Creates the engine.</summary>
    /// <exception cref="RpcNetStartupException">It can't be loaded on this machine; the message names what to install.</exception>
    ITransport Create(RpcTransportEngine engine);
}
