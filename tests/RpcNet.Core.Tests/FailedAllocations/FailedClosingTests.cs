using System.Net;
using RpcNet.Testing;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>The end of a connection needs memory, because each pending operation gets an exception.</summary>
[Collection("alone")]
public sealed class FailedClosingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task TcpConnection_ThatLacksMemoryForItsEnd_StillEndsOnBothSides()
    {
        var time = new FailingClock();
        var transport = new TcpTransport(time: time) { AllowTls12 = Needs.Tls12 };
        await using var listener = await ListenAsync(transport);
        var client = await ConnectAsync(transport, listener);
        await using var server = await listener.AcceptAsync(Token);
        var stream = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional, Token);
        Task[] pending =
        [
            stream.ReadAsync(new byte[1], Token).AsTask(),
            stream.WriteAsync(new byte[16 << 20], endStream: true, Token).AsTask(),
            stream.WritesClosed,
            client.OpenStreamAsync(TransportStreamDirection.Bidirectional, Token).AsTask(),
            client.AcceptStreamAsync(Token).AsTask(),
        ];

        time.FailsOn = Thread.CurrentThread;
        await Eventually.Soon(client.CloseAsync(7, Token));

        Assert.Null(time.FailsOn);
        Assert.Equal(7, (await Eventually.Soon(server.Closed)).ApplicationErrorCode);
        foreach (var operation in pending)
        {
            var failure = await Assert.ThrowsAsync<TransportException>(() => Eventually.Soon(operation));
            Assert.Equal(TransportError.Disposed, failure.Error);
        }

        await Eventually.Soon(client.DisposeAsync());
    }

    [Fact]
    public async Task TcpConnection_ThatCannotKeepWhatExceedsAPendingRead_FailsThatRead()
    {
        const int Excess = 3001;
        var transport = new TcpTransport { AllowTls12 = Needs.Tls12 };
        await using var listener = await ListenAsync(transport);
        await using var client = await ConnectAsync(transport, listener);
        await using var server = await listener.AcceptAsync(Token);
        await using var stream = await client.OpenStreamAsync(TransportStreamDirection.Bidirectional, Token);
        await stream.WriteAsync(new byte[1], endStream: false, Token);
        await using var accepted = await server.AcceptStreamAsync(Token);
        var reading = stream.ReadAsync(new byte[1], Token).AsTask();

        BufferPool.Allocating = static size =>
        {
            if (size == Excess)
            {
                throw new InsufficientMemoryException();
            }
        };
        try
        {
            await accepted.WriteAsync(new byte[1 + Excess], endStream: false, Token);

            var failure = await Assert.ThrowsAsync<TransportException>(() => Eventually.Soon(reading));
            Assert.True(failure.IsOutOfMemory());
        }
        finally
        {
            BufferPool.Allocating = null;
        }
    }

    private static ValueTask<ITransportListener> ListenAsync(TcpTransport transport) => transport.ListenAsync(
        new()
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            Tls = new() { SelectIdentity = static _ => TestCertificates.Shared.Server },
            ApplicationProtocols = [new("test")],
            MaxInboundBidirectionalStreams = 1,
        },
        Token);

    private static ValueTask<ITransportConnection> ConnectAsync(TcpTransport transport, ITransportListener listener) => transport.ConnectAsync(
        new()
        {
            EndPoint = listener.LocalEndPoint,
            Tls = new() { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            ApplicationProtocols = [new("test")],
        },
        Token);

    /// <summary>A connection reads its clock when it ends, before it fails its streams.</summary>
    private sealed class FailingClock : TimeProvider
    {
        public Thread? FailsOn { get; set; }

        public override long GetTimestamp()
        {
            if (FailsOn == Thread.CurrentThread)
            {
                FailsOn = null;
                throw new InsufficientMemoryException();
            }

            return base.GetTimestamp();
        }
    }
}
