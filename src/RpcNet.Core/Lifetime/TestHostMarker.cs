using System.Net;

namespace RpcNet.Lifetime;

/// <summary>Registered in test hosts. There an agent listens too, so that a test can call it without a cluster.</summary>
internal sealed class TestHostMarker(int port)
{
    /// <summary>A WebSocket would leave the test's network, so its URL stands for the test host of that name.</summary>
    public EndPoint Replace(Uri url) => new DnsEndPoint(url.Host, port);
}
