using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Tests.Ngtcp2;

namespace RpcNet.Transports.Tests.QuicAndTcp;

/// <summary>A system that assigns ports in sequence and reserves blocks of them for each protocol, as Windows with Hyper-V does.</summary>
public sealed class ReservedPortsTests
{
    private const int FirstAssigned = 50_000;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task PortZero_AmongReservedBlocks_FindsAPortForBothProtocols()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var (udp, tcp) = (new Engine("UDP", Reserve(random, seed % 3 != 0)), new Engine("TCP", Reserve(random, seed % 3 != 1)));

            await using var listener = await new QuicAndTcpTransport(udp, tcp).ListenAsync(At(0), Token);

            Assert.Equal([listener.LocalEndPoint.Port], udp.Open);
            Assert.Equal([listener.LocalEndPoint.Port], tcp.Open);
        }
    }

    [Fact]
    public async Task PortZero_EveryPortIsDenied_GivesUpAndLeavesNothingOpen()
    {
        var udp = new Engine("UDP", static _ => false);

        var e = await Assert.ThrowsAsync<TransportException>(
            async () => await new QuicAndTcpTransport(udp, new Engine("TCP", static _ => true)).ListenAsync(At(0), Token));

        Assert.StartsWith("The system denies access to the TCP port", e.Message, StringComparison.Ordinal);
        Assert.Empty(udp.Open);
    }

    [Theory]
    [InlineData("UDP")]
    [InlineData("TCP")]
    public async Task FixedPort_Reserved_IsExplainedAndNotReplaced(string protocol)
    {
        var (udp, tcp) = (new Engine("UDP", p => protocol == "UDP" && p == 61_000), new Engine("TCP", p => protocol == "TCP" && p == 61_000));

        var e = await Assert.ThrowsAsync<TransportException>(async () => await new QuicAndTcpTransport(udp, tcp).ListenAsync(At(61_000), Token));

        Assert.Equal(TransportError.AddressUnavailable, e.Error);
        Assert.Contains($"{protocol} port 127.0.0.1:61000", e.Message, StringComparison.Ordinal);
        Assert.Contains($"excludedportrange protocol={protocol.ToLowerInvariant()}", e.Message, StringComparison.Ordinal);
        Assert.Empty(udp.Open);
    }

    [Theory]
    [InlineData(true, "[::]:61000", "Hyper-V, WSL or Docker may have reserved it")]
    [InlineData(true, "[::]:61000", "netsh interface ipv6 show")]
    [InlineData(true, "0.0.0.0:443", "below 49152")]
    [InlineData(false, "0.0.0.0:443", "CAP_NET_BIND_SERVICE")]
    [InlineData(false, "0.0.0.0:61000", "SELinux")]
    public void Denial_NamesTheRemedyOfTheSystem(bool isWindows, string address, string expected) =>
        Assert.Contains(expected, BindErrors.ExplainDenial("TCP", IPEndPoint.Parse(address), isWindows), StringComparison.Ordinal);

    [Theory]
    [InlineData("[::]:61000", true, "[::]:61000")]
    [InlineData("[::]:61000", false, "0.0.0.0:61000")]
    [InlineData("[::1]:61000", false, "[::1]:61000")]
    public void AllAddresses_WithoutIPv6_AreThoseOfIPv4(string wanted, bool hasIPv6, string expected) =>
        Assert.Equal(IPEndPoint.Parse(expected), PortSearch.GetFirst(IPEndPoint.Parse(wanted), hasIPv6));

    private static TransportListenerOptions At(int port) => Ngtcp2Pair.ListenerOptions(new IPEndPoint(IPAddress.Loopback, port));

    /// <summary>A fifth of all blocks, and perhaps ten in a row where the system assigns its next ports.</summary>
    private static Func<int, bool> Reserve(Random random, bool includesNext)
    {
        var blocks = Enumerable.Range(0, 656).Where(_ => random.Next(5) == 0).ToHashSet();
        return port => blocks.Contains(port / 100) || (includesNext && port is >= FirstAssigned and < FirstAssigned + 1000);
    }

    private sealed class Engine(string protocol, Func<int, bool> isReserved) : ITransport
    {
        private int _next = FirstAssigned;

        public List<int> Open { get; } = [];

        public string Name => protocol;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default)
        {
            var endPoint = new IPEndPoint(options.EndPoint.Address, options.EndPoint.Port == 0 ? _next++ : options.EndPoint.Port);
            if (isReserved(endPoint.Port))
            {
                throw BindErrors.Create(protocol, endPoint, new SocketException((int)SocketError.AccessDenied));
            }

            Open.Add(endPoint.Port);
            return new(new Listener(endPoint, Open));
        }

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }

    private sealed class Listener(IPEndPoint endPoint, List<int> open) : ITransportListener
    {
        public IPEndPoint LocalEndPoint => endPoint;

        public ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask DisposeAsync()
        {
            open.Remove(endPoint.Port);
            return default;
        }
    }
}
