using System.Buffers;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using RpcNet.Cluster;
using RpcNet.Serialization;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.MessageLimits;

[Collection(nameof(Allocations))]
[Tier(Tier.CI)]
public sealed class WritingLimitTests
{
    private const int Limit = 4 << 20;

    /// <summary>Counts of items of 1,000 bytes: just below the limit, just above it, ten times the limit, and 97 MB.</summary>
    private const int Below = 4150, Above = 4250, TenTimes = 42_000, Huge = 97_000;

    /// <summary>A buffer doubles until it's past the limit, and a library may have its own buffer.</summary>
    private const int MaxMebibytes = 40;

    private static readonly string[] Members =
    [
        nameof(Ordinary.Strings), nameof(Ordinary.Lines), nameof(Ordinary.Library), nameof(Ordinary.Attributed), nameof(Ordinary.Json),
        nameof(Ordinary.Protobuf),
    ];

    [Theory(Timeout = 300_000)]
    [InlineData(false)]
    [TierData(Tier.Nightly, true)]
    public Task EachWriter_StopsAtTheLimit(bool usesShapes) => CappedProcess.RunAsync(Allocations.SmallHeapMebibytes, async () =>
    {
        await using var rows = await RowsFixture.StartAsync(Limit, usesShapes);
        foreach (var place in Enum.GetValues<Place>())
        {
            var setting = place is Place.Request or Place.RequestItem ? "RpcNet:Server:MaxMessageBytes" : "MaxResponseBytes";
            foreach (var member in Members)
            {
                await SendAsync(rows.Client, place, new(member, Below));
                await Assert.ThrowsAsync<RpcFaultException>(() => SendAsync(rows.Client, place, new(member, Above)));
                foreach (var count in new[] { TenTimes, Huge })
                {
                    Task Send() => SendAsync(rows.Client, place, new(member, count));
                    await Allocations.AssertStopsAsync($"{place}, {member}, {count}", MaxMebibytes, Send, $"at most {Limit}", setting);
                }
            }
        }
    });

    /// <summary>.NET's shared pool would keep a buffer of each size for each thread that has written such a message.</summary>
    [Fact]
    public void EachWriter_LeavesNoBuffersWithItsThread()
    {
        foreach (var member in Members)
        {
            var value = Ordinary.CreateLong(new(member, Below));
            void Write() => MessagePackRpcSerializer.Default.Serialize(new ArrayBufferWriter<byte>(), value);

            // What all threads share is filled first.
            Write();
            long kept = 0;
            var thread = new Thread(() =>
            {
                var before = GC.GetTotalMemory(forceFullCollection: true);
                Write();
                kept = GC.GetTotalMemory(forceFullCollection: true) - before;
            });
            thread.Start();
            thread.Join();

            Assert.True(kept < Limit / 2, $"{member}: {kept >> 20} MiB");
        }
    }

    [Fact]
    public async Task OneLongValue_GetsNoBuffer()
    {
        await using var rows = await RowsFixture.StartAsync(Limit);
        var value = new Ordinary { Bytes = new byte[10 * Limit] };

        await Allocations.AssertStopsAsync("bytes", maxMebibytes: 4, () => rows.Client.EchoAsync(value), $"at most {Limit}");
    }

    [Theory]
    [InlineData("Query", false)]
    [InlineData("Stream", false)]
    [InlineData("Query", true)]
    public async Task HttpResult_StopsAtTheLimit(string method, bool isForwarded)
    {
        await using var rows = await RowsFixture.StartAsync(Limit);
        var site = isForwarded ? rows.Deployment.Front : rows.Deployment.Worker;
        Task<(int Status, string Body)> PostAsync(int count) =>
            ShelfFixture.PostAsync(site, method, $$"""{"order":{"member":"Strings","count":{{count}} } }""", "limits.v1.Rows");

        // A forwarded result is a message of a channel.
        var factor = isForwarded ? 1 : 5;
        var (status, whole) = await PostAsync(factor * Below);
        Assert.Equal(200, status);
        Assert.InRange(whole.Length, factor * Below * 1000, factor * Above * 1000);
        var before = GC.GetTotalAllocatedBytes();

        var (_, body) = await PostAsync(Huge);

        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, (isForwarded ? MaxMebibytes : 2 * MaxMebibytes) << 20);
        var code = isForwarded ? nameof(RpcStatusCode.ResourceExhausted) : nameof(RpcStatusCode.Internal);
        Assert.Contains(code, body);
        Assert.Contains(code, (await PostAsync(factor * Above)).Body);

        // Outside callers don't learn the settings.
        var logged = isForwarded ? site.Log.Entries.Select(static entry => entry.Text) : site.Log.Exceptions;
        Assert.Contains(logged, text => text.Contains($"at most {factor * Limit}"));
    }

    [Fact]
    public async Task TopicMessage_StopsAtTheLimit()
    {
        await using var host = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddCluster().AddClusterTopic<Ordinary>());
        var topic = host.Services.GetRequiredService<IClusterTopic<Ordinary>>();
        Task PublishAsync(int count) => topic.PublishAsync(Ordinary.CreateLong(new(nameof(Ordinary.Strings), count))).AsTask();

        await PublishAsync(1040);
        await Assert.ThrowsAsync<ArgumentException>(() => PublishAsync(1050));
        await Allocations.AssertStopsAsync("topic", maxMebibytes: 10, () => PublishAsync(Huge), $"{1 << 20}");
    }

    private static async Task SendAsync(IRows client, Place place, Order order)
    {
        switch (place)
        {
            case Place.Request:
                await client.EchoAsync(Ordinary.CreateLong(order));
                break;
            case Place.RequestItem:
                await client.CountAsync(AsyncEnumerable.Repeat(Ordinary.CreateLong(order), 1));
                break;
            case Place.Response:
                await client.QueryAsync(order);
                break;
            default:
                await client.StreamAsync(order).SingleAsync();
                break;
        }
    }
}
