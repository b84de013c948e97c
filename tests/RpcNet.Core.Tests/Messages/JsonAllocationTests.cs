using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.Core.Tests.Messages;

/// <summary>The limit for objects counts what parsed JSON keeps, whatever the shared array pool has.</summary>
public sealed class JsonAllocationTests
{
    private const int MaxMessageBytes = 1 << 20;

    private static readonly long Limit = AllocationLimit.GetMaxBytes(MaxMessageBytes);

    [Fact]
    public void LargeJson_WithAnEmptyPool_IsRead()
    {
        var lines = Enumerable.Range(0, 22_800).Select(static i => new { Id = i, Name = $"Line {i}", Price = i / 100m, IsOpen = true });
        var json = JsonSerializer.SerializeToElement(lines);
        var payload = Write(json);
        Assert.InRange(payload.Length, 0.98 * MaxMessageBytes, MaxMessageBytes);

        Assert.True(JsonElement.DeepEquals(json, Read<JsonElement>(payload, times: 1)));
        Assert.True(JsonElement.DeepEquals(json, Read<JsonDocument>(payload, times: 1).RootElement));
        Assert.Equal(22_800, Read<JsonArray>(payload, times: 1).Count);
    }

    [Theory]
    [InlineData(0, 400_000)]
    [InlineData(1000, 2000)]
    public void ManyDocuments_PassTheLimit(int numbers, int times)
    {
        var payload = Write(JsonSerializer.SerializeToElement(new int[numbers]));

        Assert.Throws<ExpansionException>(() => Read<JsonElement>(payload, times));
        Assert.Throws<ExpansionException>(() => Read<JsonDocument>(payload, times));
        Assert.Throws<ExpansionException>(() => Read<JsonArray>(payload, times));
    }

    private static byte[] Write(JsonElement json)
    {
        var bytes = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(bytes, json);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Reads the value as often as a list of them would, with the check that follows each item.</summary>
    private static T Read<T>(byte[] payload, int times)
    {
        EmptyPool();
        using var limit = new AllocationLimit(Limit);
        T value = default!;
        for (var i = 0; i < times; i++)
        {
            var reader = new MessageReader(payload) { IsLimited = true };
            value = JsonCodec<T>.Instance.Read(ref reader);
            AllocationLimit.Check();
        }

        return value;
    }

    /// <summary>Takes the large arrays, as a full collection does after a quiet minute.</summary>
    private static void EmptyPool()
    {
        for (var size = 1 << 20; size <= Limit / 2; size *= 2)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            while (GC.GetAllocatedBytesForCurrentThread() - before < size)
            {
                ArrayPool<byte>.Shared.Rent(size);
            }
        }
    }
}
