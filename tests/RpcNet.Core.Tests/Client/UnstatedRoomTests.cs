using System.Net;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Client;

/// <summary>A server in another language may not say how much room it has for the calls that wait behind open streams.</summary>
[Tier(Tier.CI)]
public sealed class UnstatedRoomTests
{
    [Fact]
    public async Task Streams_BeyondAFullConnection_GetAQuarterMoreAndThenAWarning()
    {
        var network = new InMemoryNetwork();
        var server = network.CreateTransport("server");
        await using var listener = await server.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(server.Address, 0),
            ApplicationProtocols = [RpcProtocol.Alpn],
            Tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server },
        });
        var log = new LogRecorder();
        var tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        await using var channel = new RpcChannel(network.CreateTransport("client"), new() { Target = listener.LocalEndPoint, Tls = tls }, log);
        var client = channel.CreateClient<IProbe>();

        var calls = Task.WhenAll(Enumerable.Range(0, 1500).Select(_ => client.FloodAsync(1, default).ToListAsync().AsTask()));
        await using var first = await AcceptAsync(listener);
        await using var second = await AcceptAsync(listener);
        var count = 0;
        var counting = CountCallsAsync(second, () => count++);
        await Eventually.True(() => count >= 256 && log.Entries.Any(static e => e.Text.Contains("only 256 further", StringComparison.Ordinal)));
        await channel.DisposeAsync();

        await Assert.ThrowsAsync<TransportException>(() => counting);
        await Assert.ThrowsAnyAsync<Exception>(() => calls);
        Assert.Equal(256, count);
    }

    private static async Task<ITransportConnection> AcceptAsync(ITransportListener listener)
    {
        var connection = await Eventually.Soon(listener.AcceptAsync());
        var control = await connection.OpenStreamAsync(TransportStreamDirection.Unidirectional);
        await control.WriteAsync((byte[])[0, .. RawClient.Frame(FrameType.Settings, [0x80])], false);
        return connection;
    }

    private static async Task CountCallsAsync(ITransportConnection connection, Action onCall)
    {
        while (true)
        {
            if ((await connection.AcceptStreamAsync()).CanWrite)
            {
                onCall();
            }
        }
    }
}
