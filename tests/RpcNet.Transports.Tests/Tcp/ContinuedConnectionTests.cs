using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Testing;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;
using RpcNet.Transports.Tests.WebSockets;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class ContinuedConnectionTests
{
    private const int Limit = 120_000;

    /// <summary>The settings and the position at the start of a further carrier are shorter than this.</summary>
    private const int HandshakeBytes = 70;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The second carrier breaks too, at a seeded byte of its handshake or its replay.</summary>
    [Theory(Timeout = Limit)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Echo_CutAtEveryByte_ArrivesWhole(bool isToServer)
    {
        const int Size = 120;
        await Task.WhenAll(Enumerable.Range(0, Size).Select(async cut =>
        {
            var random = new Random(cut);
            await using var path = new CutPath();
            await path.ConnectAsync();
            path.CutAfter(cut, isToServer);
            path.OnDial = () =>
            {
                path.OnDial = null;
                path.CutAfter(random.Next(HandshakeBytes + Size), isToServer: random.Next(2) == 0);
            };

            var sent = CreateBytes(Size, cut);

            Assert.Equal(sent, await path.RunAsync(EchoAsync(path.Client, path.Server, sent, part: 25)));
            Assert.InRange(path.Carriers, 2, 4);
        }));
    }

    [Theory(Timeout = Limit)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Bulk_CutAgainAndAgain_ArrivesWholeAndLeavesNoMemory(int seed)
    {
        var random = new Random(seed);
        var path = new CutPath();
        await path.ConnectAsync();
        path.OnDial = () => path.CutAfter(random.Next(100_000, 400_000), isToServer: random.Next(2) == 0);
        path.OnDial();
        var sent = CreateBytes(3_000_000, seed);

        var echoed = await path.RunAsync(EchoAsync(path.Client, path.Server, sent, part: 50_000));

        Assert.True(sent.SequenceEqual(echoed));
        Assert.True(path.Carriers > 5);
        path.OnDial = null;
        path.CutAfter(int.MaxValue, isToServer: true);
        path.CutAfter(int.MaxValue, isToServer: false);
        await path.DisposeAsync();
        Assert.Equal(0, path.Memory.Used);
    }

    [Fact(Timeout = Limit)]
    public async Task SentBytes_WhileThePeerReads_AreNotKept()
    {
        await using var path = new CutPath();
        await path.ConnectAsync();

        await EchoAsync(path.Client, path.Server, new byte[20_000_000], part: 50_000);

        Assert.InRange(path.Memory.Used, 0, 4 << 20);
    }

    [Theory(Timeout = Limit)]
    [InlineData("another server")]
    [InlineData("a server with another name")]
    [InlineData("a client with another name")]
    [InlineData("a client without a certificate")]
    public async Task Dial_ThatIsNotBetweenTheSamePeers_EndsTheConnectionAtOnce(string change)
    {
        await using var path = new CutPath();
        await path.ConnectAsync();
        switch (change)
        {
            case "another server":
                path.Servers = new TcpConnections(NullLogger.Instance, path.Time);
                break;
            case "a server with another name":
                path.ServerIdentity = TestCertificates.Shared.WrongNameServer;
                break;
            default:
                path.ClientIdentity = change == "a client with another name" ? TestCertificates.Shared.IssueClient("mallory") : null;
                break;
        }

        path.Cut();

        Assert.Equal(TransportError.ConnectionAborted, (await path.Client.Closed).Error);
        Assert.Equal(2, path.Carriers);
        Assert.Equal(change == "a server with another name", path.BytesToServer == 0);
        await path.Server.Watch!.Status.WhenSilentAsync(Token);
    }

    [Fact(Timeout = Limit)]
    public async Task Dial_WithRenewedCertificates_Continues()
    {
        await using var path = new CutPath();
        Issue();
        await path.ConnectAsync();
        Issue();

        path.Cut();

        Assert.Equal([1, 2], await EchoAsync(path.Client, path.Server, [1, 2], part: 1));

        void Issue()
        {
            path.ClientIdentity = TestCertificates.Shared.IssueClient("alice");
            path.ServerIdentity = TestCertificates.Shared.IssueServer("orders");
        }
    }

    [Fact(Timeout = Limit)]
    public async Task Break_WhileMemoryIsTight_EndsTheConnectionAndSaysWhy()
    {
        await using var path = new CutPath();
        await path.ConnectAsync();
        path.Memory.Add(path.Memory.Limit / 2);
        path.Stall();
        for (var i = 0; i < 4; i++)
        {
            var stream = await path.Server.OpenStreamAsync(TransportStreamDirection.Unidirectional, Token);
            await stream.WriteAsync(new byte[64 << 10], endStream: true, Token);
        }

        path.Cut();

        Assert.Contains("no memory", (await path.Server.Closed).Message);
        await path.RunAsync(path.Client.Closed);
    }

    [Fact(Timeout = Limit)]
    public async Task Break_WithAPeerThatCannotContinue_EndsBothSidesAtOnce()
    {
        await using var path = new CutPath();
        await path.ConnectAsync(canDialAgain: false);

        path.Cut();

        await Task.WhenAll(path.Client.Closed, path.Server.Closed);
        Assert.Equal(1, path.Carriers);
    }

    [Theory(Timeout = Limit)]
    [InlineData("Tcp", true)]
    [InlineData("Tcp", false)]
    [InlineData("Http1", true)]
    [InlineData("Http2", true)]
    public async Task Socket_ResetDuringAnEcho_IsReplaced(string carrier, bool isResetByClient)
    {
        Assert.SkipWhen(TcpTransport.UnsupportedReason is not null, "The system has no TLS 1.3.");
        ITransport transport = carrier == "Tcp" ? new TcpTransport() : new WebSocketTransport(Enum.Parse<HttpProtocols>(carrier));
        SslApplicationProtocol[] protocols = [new("test")];
        var identity = TestCertificates.Shared.Server;
        var tls = new TlsServerOptions { SelectIdentity = _ => identity, ClientCertificates = ClientCertificateMode.None };
        await using var listener = await transport.ListenAsync(
            new() { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), ApplicationProtocols = protocols, Tls = tls }, Token);
        var trust = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust };
        await using var client = await transport.ConnectAsync(
            new() { EndPoint = listener.LocalEndPoint, ApplicationProtocols = protocols, Tls = trust }, Token);
        await using var server = await listener.AcceptAsync(Token);
        foreach (var watch in new[] { PeerWatch.Of(client)!, PeerWatch.Of(server)! })
        {
            watch.SetTimeouts(watch.IdleTimeout, PauseTolerance.DefaultTimeout);
        }

        var sent = CreateBytes(4_000_000, seed: 1);
        var socket = Carrier.Of(isResetByClient ? client : server)!.SocketBelow!;

        var echoed = await EchoAsync(client, server, sent, part: 50_000, atHalf: () => socket.Close(timeout: 0));

        Assert.True(sent.SequenceEqual(echoed));
    }

    private static byte[] CreateBytes(int size, int seed)
    {
        var bytes = new byte[size];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    private static async Task<byte[]> EchoAsync(
        ITransportConnection client, ITransportConnection server, byte[] bytes, int part, Action? atHalf = null)
    {
        await using var near = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional, Token);
        using var echoed = new MemoryStream();
        await Task.WhenAll(SendAsync(), ServeAsync(), CopyAsync(near, echoed.WriteAsync));
        return echoed.ToArray();

        async Task SendAsync()
        {
            for (var at = 0; at < bytes.Length; at += part)
            {
                var end = Math.Min(at + part, bytes.Length);
                await near.WriteAsync(bytes.AsMemory(at..end), endStream: end == bytes.Length, Token);
                if (end == bytes.Length / 2)
                {
                    atHalf?.Invoke();
                }
            }
        }

        async Task ServeAsync()
        {
            await using var far = await server.AcceptStreamAsync(Token);
            await CopyAsync(far, (data, token) => far.WriteAsync(data, endStream: false, token));
            await far.WriteAsync(default, endStream: true, Token);
        }

        async Task CopyAsync(ITransportStream from, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write)
        {
            var buffer = new byte[part];
            while (await from.ReadAsync(buffer, Token) is var count and > 0)
            {
                await write(buffer.AsMemory(0, count), Token);
            }
        }
    }
}
