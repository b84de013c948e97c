using System.Net;
using System.Net.Sockets;
using RpcNet.Testing;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests;

/// <summary>For a socket that shares its port, Linux may choose a port that another program of the same user shares.</summary>
/// <remarks>It runs alone, because it takes many ports.</remarks>
[TestClass(DisableParallelization = true)]
[Tier(Tier.CI)]
public sealed class FreePortTests
{
    private const int SolSocket = 1;
    private const int SoReusePort = 15;

    // Linux has 28,000 ports to choose from, so about eight listeners would meet a rival.
    private const int Rivals = 1500;
    private const int Listeners = 150;

    [Theory]
    [InlineData("SystemNetQuic", 0, "127.0.0.1")]
    [InlineData("SystemNetQuic", 0, "::")]
    [InlineData("Ngtcp2", 2, "127.0.0.1")]
    [TierData(Tier.Nightly, "Ngtcp2", 2, "::")]
    [TierData(Tier.Nightly, "Ngtcp2", 0, "127.0.0.1")]
    [TierData(Tier.Nightly, "Ngtcp2", 0, "::")]
    public async Task PortZero_BesideProgramsThatShareTheirPorts_IsAPortOfItsOwn(string engine, int ioThreads, string address)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs SO_REUSEPORT");
        Assert.SkipUnless(engine == "Ngtcp2" ? Ngtcp2Transport.IsSupported : SystemNetQuicTransport.IsSupported, $"{engine} can't be loaded.");
        ITransport transport = engine == "Ngtcp2" ? new Ngtcp2Transport(new() { IoThreads = ioThreads }) : new SystemNetQuicTransport();
        var rivals = Enumerable.Range(0, Rivals).Select(static _ => CreateRival()).ToList();
        try
        {
            var taken = rivals.Select(static rival => ((IPEndPoint)rival.LocalEndPoint!).Port).ToHashSet();
            for (var i = 0; i < Listeners; i++)
            {
                await using var listener = await transport.ListenAsync(new TransportListenerOptions
                {
                    EndPoint = new IPEndPoint(IPAddress.Parse(address), 0),
                    ApplicationProtocols = [new("rpcnet-port/1")],
                    Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
                });

                Assert.DoesNotContain(listener.LocalEndPoint.Port, taken);
            }
        }
        finally
        {
            rivals.ForEach(static rival => rival.Dispose());
        }
    }

    private static Socket CreateRival()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        // Only now, or the rival itself could get the port of another process.
        socket.SetRawSocketOption(SolSocket, SoReusePort, BitConverter.GetBytes(1));
        return socket;
    }
}
