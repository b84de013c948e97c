using System.Net;
using System.Net.Security;
using System.Runtime.Versioning;
using RpcNet.Memory;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

/// <summary>
/// msquic's buffers, which the budget doesn't see. A write that ends on a path which loses every packet is in the send buffer.
/// </summary>
[Tier(Tier.CI)]
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
public sealed class TightBuffersTests : IAsyncDisposable
{
    private const int Budget = 64 << 20;
    private const int Small = 100;
    private const int Large = 32 << 10;
    private const int Backlog = 2 << 20;

    // The first window of 64 KiB, and what .NET takes out of it before anybody reads.
    private const int MostUnreadInFirstWindow = 192 << 10;

    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-buffering/1");

    private readonly MemoryBudget _memory = MemoryBudget.Create(Budget);
    private readonly MemoryBudget _peersMemory = MemoryBudget.Create(Budget);
    private readonly Stack<IAsyncDisposable> _owned = new();
    private UdpFaultProxy _proxy = null!;

    [Theory]
    [InlineData(false, false, Large, false)]
    [InlineData(false, true, Small, false)]
    [InlineData(false, true, Large, true)]
    [InlineData(true, false, Large, false)]
    [InlineData(true, true, Small, false)]
    [InlineData(true, true, Large, true)]
    public async Task Write_WaitsForThePeer_OnlyIfItIsLargeAndTheBudgetIsFull(bool isServer, bool isFull, int bytes, bool waits)
    {
        var (sender, receiver) = await ConnectAsync(isServer);
        var stream = Own(await sender.OpenStreamAsync(TransportStreamDirection.Bidirectional));
        var data = new byte[bytes];
        new Random(1).NextBytes(data);
        _memory.Add(isFull ? Budget : 0);
        SetLossRate(1);

        var writing = stream.WriteAsync(data, endStream: false).AsTask();

        await Eventually.Soon(waits ? Task.Delay(300) : writing);
        Assert.Equal(waits, !writing.IsCompleted);
        SetLossRate(0);
        await Eventually.Soon(writing);
        Assert.Equal(data, await Eventually.Soon(ReadAsync(Own(await receiver.AcceptStreamAsync()), bytes)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SmallWrite_AfterTheLargeWriteOrTheFullBudgetHasEnded_DoesNotWait(bool staysFull)
    {
        var (sender, _) = await ConnectAsync(isServer: false);
        var large = Own(await sender.OpenStreamAsync(TransportStreamDirection.Bidirectional));
        var small = Own(await sender.OpenStreamAsync(TransportStreamDirection.Bidirectional));
        _memory.Add(Budget);
        SetLossRate(1);
        using var giveUp = new CancellationTokenSource();
        var writing = large.WriteAsync(new byte[Budget / 64], endStream: false, giveUp.Token).AsTask();

        if (staysFull)
        {
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(writing));
        }
        else
        {
            _memory.Add(-Budget);
        }

        await Eventually.Soon(small.WriteAsync(new byte[Small], endStream: false));
        await giveUp.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Window_OfAStreamThatIsReadQuickly_GrowsOnlyWhenAShortageIsOver(bool isServer, bool hasBacklog)
    {
        var (sender, receiver) = await ConnectAsync(isServer);
        _proxy.SetFaults(new UdpFaults { Delay = TimeSpan.FromMilliseconds(10) });

        // With its own budget full, the sender counts only bytes that the receiver has acknowledged.
        _memory.Add(Budget);
        var sending = Own(await sender.OpenStreamAsync(TransportStreamDirection.Bidirectional));
        await sending.WriteAsync(new byte[1], endStream: false);
        var receiving = Own(await Eventually.Soon(receiver.AcceptStreamAsync()));
        await Eventually.Soon(ReadAsync(receiving, 1));
        _peersMemory.Add(Budget);
        if (hasBacklog)
        {
            // The count of other streams' unread data ends as soon as their readers go on.
            var memory = ((SystemNetQuicConnection)receiver).Memory;
            memory.Add(Backlog);
            await sending.WriteAsync(new byte[1], endStream: false);
            await Eventually.Soon(ReadAsync(receiving, 1));
            memory.Add(-Backlog);
            _peersMemory.Add(-Budget);
        }

        long unread = 0;
        using var stop = new CancellationTokenSource();
        var reading = ReadSomeAsync();
        var writing = WriteAsync();
        await Eventually.Soon(reading);
        await Task.Delay(500);
        Assert.InRange(Interlocked.Read(ref unread), 0, MostUnreadInFirstWindow);

        _peersMemory.Add(hasBacklog ? 0 : -Budget);
        await Task.Delay(hasBacklog ? TightBuffers.CatchUpTime : TimeSpan.Zero);
        await Eventually.Soon(ReadSomeAsync());
        await Eventually.True(() => Interlocked.Read(ref unread) > MostUnreadInFirstWindow);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(writing));

        async Task ReadSomeAsync() => Interlocked.Add(ref unread, -(await ReadAsync(receiving, 512 << 10)).Length);

        async Task WriteAsync()
        {
            while (true)
            {
                await sending.WriteAsync(new byte[Large], endStream: false, stop.Token);
                Interlocked.Add(ref unread, Large);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_proxy is not null)
        {
            SetLossRate(0);
        }

        while (_owned.TryPop(out var owned))
        {
            await owned.DisposeAsync();
        }
    }

    private static async Task<byte[]> ReadAsync(ITransportStream stream, int bytes)
    {
        var data = new byte[bytes];
        var length = 0;
        while (length < bytes && await stream.ReadAsync(data.AsMemory(length)) is > 0 and var read)
        {
            length += read;
        }

        return data;
    }

    private void SetLossRate(double rate) => _proxy.SetFaults(new UdpFaults { LossRate = rate });

    private T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }

    private async Task<(ITransportConnection Sender, ITransportConnection Receiver)> ConnectAsync(bool isServer)
    {
        Assert.SkipUnless(SystemNetQuicTransport.IsSupported, SystemNetQuicTransport.UnsupportedReason ?? "");
        var transport = new SystemNetQuicTransport();
        var listener = Own(await transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [s_alpn],
            IdleTimeout = 2 * Eventually.Limit,
            Memory = isServer ? _memory : _peersMemory,
            Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
        }));
        _proxy = Own(new UdpFaultProxy(listener.LocalEndPoint));
        var client = Own(await Eventually.Soon(transport.ConnectAsync(new TransportConnectOptions
        {
            EndPoint = _proxy.EndPoint,
            ApplicationProtocols = [s_alpn],
            IdleTimeout = 2 * Eventually.Limit,
            HandshakeTimeout = Eventually.Limit,
            MaxInboundBidirectionalStreams = 1,
            Memory = isServer ? _peersMemory : _memory,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        })));
        var server = Own(await Eventually.Soon(listener.AcceptAsync()));
        return isServer ? (server, client) : (client, server);
    }
}
