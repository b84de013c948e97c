using RpcNet.Memory;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class ReplayBufferTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Read_AfterAnyWritesAndAcknowledgements_ReturnsWhatWasSent(int seed)
    {
        var random = new Random(seed);
        using var memory = new MemoryAccount(MemoryBudget.Create(stated: 1 << 30));
        var replay = new ReplayBuffer(memory);
        var all = new byte[3_000_000];
        random.NextBytes(all);
        while (replay.Sent < all.Length - 70_000)
        {
            replay.Add(all.AsSpan((int)replay.Sent, random.GetItems([1, 100, 1024, 3000, 65_536], 1)[0]));
            replay.Acknowledge(random.NextInt64(Math.Max(0, replay.Sent - 100_000), replay.Sent + 1));
            var position = (int)random.NextInt64(replay.Acknowledged, replay.Sent + 1);
            var part = new byte[random.Next(1, 20_000)];

            var count = replay.Read(position, part);

            Assert.Equal(Math.Min(part.Length, replay.Sent - position), count);
            Assert.True(all.AsSpan(position, count).SequenceEqual(part.AsSpan(0, count)));
            Assert.True(memory.Bytes >= replay.Sent - replay.Acknowledged);
        }

        replay.Acknowledge(replay.Sent);
        Assert.Equal(0, memory.Bytes);
    }

    [Theory]
    [InlineData(1L << 30, ReplayBuffer.MaxBytes)]
    [InlineData(8 << 20, 4 << 20)]
    public void Add_ForAPeerThatAcknowledgesNothing_ForgetsTheOldestBytes(long budget, long most)
    {
        using var memory = new MemoryAccount(MemoryBudget.Create(budget));
        var replay = new ReplayBuffer(memory);
        var batch = new byte[FrameBuffer.Capacity];
        while (replay.Sent < 2 * most)
        {
            replay.Add(batch);
            Assert.InRange(memory.Bytes, batch.Length, most);
        }

        Assert.Equal(batch.Length, replay.Read(replay.Sent - batch.Length, batch));
        Assert.Equal(TransportError.ConnectionAborted, Assert.Throws<TransportException>(() => replay.Read(0, batch)).Error);
    }

    [Fact]
    public void Acknowledge_AllButTheLastPing_KeepsLittleMemory()
    {
        using var memory = new MemoryAccount(MemoryBudget.Process);
        var replay = new ReplayBuffer(memory);
        replay.Add(new byte[40_000]);
        replay.Add([1, 2, 3]);

        replay.Acknowledge(40_000);
        replay.Add([4]);

        var kept = new byte[10];
        Assert.Equal([1, 2, 3, 4], kept[..replay.Read(40_000, kept)]);
        Assert.InRange(memory.Bytes, 4, 1024);
    }

    [Fact]
    public void Acknowledge_MoreThanWasSent_IsAViolation()
    {
        using var memory = new MemoryAccount(MemoryBudget.Process);
        var replay = new ReplayBuffer(memory);
        replay.Add(new byte[10]);

        Assert.Equal(TransportError.ProtocolViolation, Assert.Throws<TransportException>(() => replay.Acknowledge(11)).Error);
    }
}
