using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Learns what a call receives besides its response. Members must not block or throw.</summary>
internal interface ICallListener
{
    /// <inheritdoc cref="ReceivedMetadata.OnOpened"/>
    Action<ITransportConnection>? OnOpened { get; }

    /// <summary>Called with the attempt that counts: at a stream's first item, and when the call ends.</summary>
    void OnReceived(ReceivedMetadata received);
}
