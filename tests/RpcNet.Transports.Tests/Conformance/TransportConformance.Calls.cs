using System.Diagnostics;
using System.Net;
using RpcNet.Client;
using RpcNet.Server;

namespace RpcNet.Transports.Tests.Conformance;

public abstract partial class TransportConformance
{
    private const int ChunkBytes = 64 * 1024;

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(20, 64)]
    [InlineData(200, 16)]
    public async Task Calls_MadeWhileReadingStreams_AllFinish(int tasks, int chunks)
    {
        var (client, service) = await StartFlowAsync();
        var begun = 0;
        var full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var reading = Task.WhenAll(Enumerable.Range(0, tasks).Select(async task =>
        {
            var bytes = 0L;
            await foreach (var chunk in client.DownloadAsync(chunks, ChunkBytes, Limit))
            {
                if (bytes == 0)
                {
                    Interlocked.Increment(ref begun);
                    await full.Task.WaitAsync(Limit);
                }

                bytes += chunk.Data.Length;
                Assert.Equal(task, await client.GetAsync(task, Limit));
            }

            return bytes;
        }));

        // The calls begin when the server has sent as much as it may.
        await WaitForAsync(() => begun == tasks, "the first chunk of each stream");
        await WaitForStandstillAsync(() => service.Sent);
        full.SetResult();

        Assert.All(await reading, bytes => Assert.Equal((long)chunks * ChunkBytes, bytes));
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Calls_ResponseStreamsLeftUnread_DoNotHoldUpOthers()
    {
        const int Streams = 100;
        const int Chunks = 48;
        var (client, _) = await StartFlowAsync();
        var unread = new List<IAsyncEnumerator<Chunk>>();
        for (var i = 0; i < Streams; i++)
        {
            var stream = client.DownloadAsync(Chunks, ChunkBytes, Limit).GetAsyncEnumerator(Limit);
            unread.Add(stream);
            Assert.True(await stream.MoveNextAsync());
        }

        await CallEveryKindAsync(client);

        foreach (var stream in unread)
        {
            var rest = 1;
            while (await stream.MoveNextAsync())
            {
                rest++;
            }

            Assert.Equal(Chunks, rest);
            await stream.DisposeAsync();
        }
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Calls_RequestStreamsLeftUnread_DoNotHoldUpOthers()
    {
        const int Streams = 100;
        const int Chunks = 24;
        var (client, service) = await StartFlowAsync();
        var sent = 0L;
        var uploads = Enumerable.Range(0, Streams).Select(_ => client.UploadAsync(Upload(), Limit).AsTask()).ToArray();
        await WaitForAsync(() => service.Uploads == Streams, "the uploads' handlers");
        await WaitForStandstillAsync(() => Interlocked.Read(ref sent));

        await CallEveryKindAsync(client);

        Assert.All(uploads, upload => Assert.False(upload.IsCompleted));
        service.Reading.SetResult();
        Assert.All(await Task.WhenAll(uploads), bytes => Assert.Equal((long)Chunks * ChunkBytes, bytes));

        async IAsyncEnumerable<Chunk> Upload()
        {
            var chunk = new Chunk(new byte[ChunkBytes]);
            for (var i = 0; i < Chunks; i++)
            {
                Interlocked.Add(ref sent, ChunkBytes);
                yield return chunk;
                await Task.Yield();
            }
        }
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData(1024)]
    [InlineData(8)]
    public async Task Calls_MoreThanAConnectionTakes_WaitWhateverTheirSize(int callsPerConnection)
    {
        var (client, _) = await StartFlowAsync(new RpcLimits { CallsPerConnection = callsPerConnection });
        var large = new Chunk(new byte[30_000]);

        // Every fiftieth is too large for a lane.
        await Task.WhenAll(Enumerable.Range(0, 10_000).Select(async i =>
        {
            if (i % 50 == 0)
            {
                Assert.Equal(large.Data.Length, (await client.EchoAsync(large, Limit)).Data.Length);
            }
            else
            {
                Assert.Equal(i, await client.GetAsync(i, Limit));
            }
        }));
    }

    /// <summary>Waits until <paramref name="counter"/> has stood still for a while. Not for everyday tests.</summary>
    private async Task<long> WaitForStandstillAsync(Func<long> counter)
    {
        var last = counter();
        var since = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(since) < TimeSpan.FromMilliseconds(300))
        {
            await Task.Delay(10, Limit);
            if (counter() != last)
            {
                last = counter();
                since = Stopwatch.GetTimestamp();
            }
        }

        return last;
    }

    private async Task CallEveryKindAsync(IFlow client)
    {
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(i, await client.GetAsync(i, Limit));
        }

        var large = new Chunk(RandomBytes(1 << 20));
        Assert.Equal(large.Data, (await client.EchoAsync(large, Limit)).Data);
        var chunks = 0;
        await foreach (var chunk in client.DownloadAsync(64, ChunkBytes, Limit))
        {
            chunks += chunk.Data.Length / ChunkBytes;
        }

        Assert.Equal(64, chunks);
    }

    private async Task<(IFlow Client, FlowService Service)> StartFlowAsync(RpcLimits? limits = null)
    {
        var service = new FlowService();
        var server = new RpcServer(
            new RpcServiceMap().AddService<IFlow>(service), new RpcServerOptions { Limits = limits ?? new RpcLimits() });
        var listener = Own(await RpcListener.StartAsync(
            Server,
            new IPEndPoint(IPAddress.Loopback, 0),
            new TlsServerOptions { SelectIdentity = _ => Certificates.Server },
            [server],
            cancellationToken: Limit));
        var channel = Own(new RpcChannel(
            Client,
            new RpcChannelOptions
            {
                Target = listener.LocalEndPoint,
                Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = Certificates.Trust },
            }));
        return (channel.CreateClient<IFlow>(), service);
    }
}
