using System.Net;
using System.Runtime.CompilerServices;

namespace RpcNet.Lifetime;

/// <summary>Registered in test hosts. There an agent listens too, so that a test can call it without a cluster.</summary>
internal sealed class TestHostMarker(int port)
{
    private readonly ConditionalWeakTable<RpcInvoker, object?> _channels = [];

    /// <summary>The host's channels. The start of another test host waits until they know that host.</summary>
    public IEnumerable<RpcInvoker> Channels => _channels.Select(static entry => entry.Key);

    /// <summary>
    /// Returns the target to call instead of a channel's own. It also gets the client's contract or gRPC class, if the channel
    /// belongs to a client. Null leaves all targets as they are.
    /// </summary>
    public Func<string, Type?, string>? Redirect { get; init; }

    /// <summary>Whether the host serves only fakes of the services that a test's application calls.</summary>
    public bool IsStandIn { get; init; }

    /// <summary>Notes a channel without keeping it alive.</summary>
    public void AddChannel(RpcInvoker channel) => _channels.Add(channel, null);

    /// <summary>A WebSocket would leave the test's network, so its URL stands for the test host of that name.</summary>
    public EndPoint Replace(Uri url) => new DnsEndPoint(url.Host, port);
}
