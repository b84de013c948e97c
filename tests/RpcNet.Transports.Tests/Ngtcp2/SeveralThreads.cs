using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Listeners as on a machine with four processors.</summary>
internal static class SeveralThreads
{
    public static ListenerPort PortOf(Ngtcp2Pair pair) => ((Listener)pair.Listener).Port;

    public static Task<Ngtcp2Pair> StartAsync(int ioThreads, string address)
    {
        Assert.SkipWhen(address.Contains(':') && !Socket.OSSupportsIPv6, "This machine has no IPv6.");
        var options = Ngtcp2Pair.ListenerOptions(new IPEndPoint(IPAddress.Parse(address), 0));
        return Ngtcp2Pair.StartAsync(options, new() { IoThreads = ioThreads, Processors = 4 });
    }
}
