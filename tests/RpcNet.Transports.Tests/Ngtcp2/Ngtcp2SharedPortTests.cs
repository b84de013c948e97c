using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>A listener with several threads has its address to itself, just like a listener with one thread.</summary>
/// <remarks>It runs alone, because a process that another test is starting keeps closed sockets open for a moment.</remarks>
[TestClass(DisableParallelization = true)]
public sealed class Ngtcp2SharedPortTests
{
    private const int SolSocket = 1;
    private const int SoReuseAddress = 2;
    private const int SoReusePort = 15;

    private static readonly int[][] s_sharingOptions = [[], [SoReuseAddress], [SoReusePort], [SoReuseAddress, SoReusePort]];
    private static readonly Rival s_dualStack = new("::", IsDualStack: true);
    private static readonly Rival[] s_ipv4 = [new("127.0.0.1"), new("0.0.0.0"), new("::ffff:127.0.0.1", IsDualStack: true), s_dualStack];
    private static readonly Rival[] s_ipv6 = [new("::1"), new("::"), s_dualStack];

    // With more than ten sockets, Linux uses another table to look for conflicts.
    [Theory]
    [InlineData(0, "127.0.0.1")]
    [InlineData(0, "0.0.0.0")]
    [InlineData(0, "::1")]
    [InlineData(0, "::")]
    [TierData(Tier.Nightly, 1, "::")]
    [TierData(Tier.Nightly, 4, "127.0.0.1")]
    [TierData(Tier.Nightly, 4, "0.0.0.0")]
    [TierData(Tier.Nightly, 4, "::1")]
    [TierData(Tier.Nightly, 4, "::")]
    [TierData(Tier.Nightly, 16, "0.0.0.0")]
    [InlineData(16, "::")]
    public async Task Address_OnAnyNumberOfThreads_IsInUseUntilTheListenerEnds(int ioThreads, string address)
    {
        await using var pair = await SeveralThreads.StartAsync(ioThreads, address);
        var port = pair.Listener.LocalEndPoint.Port;
        await AssertOwnsAddressAsync(pair);

        await pair.Listener.DisposeAsync();
        await Eventually.True(() => new Rival(address).TryBind(port, []));
    }

    private static async Task AssertOwnsAddressAsync(Ngtcp2Pair pair)
    {
        var endPoint = pair.Listener.LocalEndPoint;
        Assert.Empty(
            from rival in RivalsOf(endPoint.Address)
            from options in s_sharingOptions
            where rival.TryBind(endPoint.Port, options)
            select $"{rival} with options [{string.Join(", ", options)}]");

        foreach (var ioThreads in (int[])[0, 1, 2])
        {
            var e = await Assert.ThrowsAsync<TransportException>(
                () => Ngtcp2Pair.StartAsync(Ngtcp2Pair.ListenerOptions(endPoint), new() { IoThreads = ioThreads }));
            Assert.Equal(TransportError.AddressInUse, e.Error);
        }

        // Whatever keeps the others out must neither take packets nor disturb their steering.
        var loopback = endPoint.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Loopback : IPAddress.IPv6Loopback;
        var (client, server) = await pair.ConnectAsync(Ngtcp2Pair.ConnectOptions(new IPEndPoint(loopback, endPoint.Port)));
        await Ngtcp2PacketTests.EchoAsync(client, server);
        Assert.Equal(0, SeveralThreads.PortOf(pair).ForwardedPackets);
        await client.DisposeAsync();
        await server.DisposeAsync();
        await Eventually.True(() => SeveralThreads.PortOf(pair).Loops.All.All(static loop => loop.Members.Count == 0));
    }

    private static IEnumerable<Rival> RivalsOf(IPAddress address)
    {
        if (address.Equals(IPAddress.IPv6Any))
        {
            return s_ipv4.Union(s_ipv6);
        }

        return address.AddressFamily == AddressFamily.InterNetworkV6
            ? s_ipv6
            : s_ipv4.Where(static rival => Socket.OSSupportsIPv6 || !rival.IsDualStack);
    }

    /// <summary>The socket of another program.</summary>
    private sealed record Rival(string Address, bool IsDualStack = false)
    {
        public bool TryBind(int port, int[] options)
        {
            var address = IPAddress.Parse(Address);
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            if (IsDualStack)
            {
                socket.DualMode = true;
            }

            foreach (var option in options)
            {
                socket.SetRawSocketOption(SolSocket, option, BitConverter.GetBytes(1));
            }

            try
            {
                socket.Bind(new IPEndPoint(address, port));
                return true;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                return false;
            }
        }
    }
}
