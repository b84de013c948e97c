using RpcNet.Memory;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed unsafe class SendBufferTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Chunk.Size - 1)]
    public void Gather_LargestPacket_IsInAsManyChunksAsLibngtcp2Frees(int alreadySent)
    {
        var chunks = new ChunkPool();
        var pool = new ChunkAccount(chunks, MemoryBudget.Create(stated: null));
        var buffer = default(SendBuffer);
        buffer.Append(new byte[alreadySent + (2 * SendBuffer.MaxPayload)], pool);
        buffer.MarkSent(alreadySent);
        var vectors = new NgVec[SendBuffer.MaxVectors + 1];

        var count = buffer.Gather(vectors, SendBuffer.MaxPayload, out _);

        Assert.InRange(count, 1, 4);
        Assert.Equal(SendBuffer.MaxPayload, vectors[..count].Sum(static vector => (int)vector.Len));
    }

    [Fact]
    public void SendBuffer_RandomWritesSendsAndAcks_KeepsOrderAndAddress()
    {
        var random = new Random(5);
        var chunks = new ChunkPool();
        var pool = new ChunkAccount(chunks, MemoryBudget.Create(stated: null));
        var buffer = default(SendBuffer);
        var written = new List<byte>();
        var sent = new List<(nint Address, byte Value)>();
        long acknowledged = 0;
        var vectors = new NgVec[4];
        for (var i = 0; i < 5_000; i++)
        {
            var data = new byte[random.Next(1, 3 * Chunk.Size)];
            random.NextBytes(data);
            buffer.Append(data, pool);
            written.AddRange(data);
            while (random.Next(5) != 0 && buffer.HasUnsent)
            {
                var count = buffer.Gather(vectors, random.Next(1, 2 * Chunk.Size), out var all);
                var bytes = 0;
                foreach (var vector in vectors.AsSpan(0, count))
                {
                    for (var at = 0; at < (int)vector.Len; at++)
                    {
                        sent.Add(((nint)(vector.Base + at), vector.Base[at]));
                    }

                    bytes += (int)vector.Len;
                }

                Assert.Equal(all, bytes == buffer.Written - buffer.Sent);
                buffer.MarkSent(bytes);
            }

            // Data that isn't acknowledged must still be at the address that libngtcp2 has.
            foreach (var (address, value) in sent)
            {
                Assert.Equal(value, *(byte*)address);
            }

            var ack = random.Next(sent.Count + 1);
            Assert.Equal(written[(int)acknowledged..(int)(acknowledged + ack)], sent.Take(ack).Select(s => s.Value));
            buffer.Acknowledge(ack, pool);
            sent.RemoveRange(0, ack);
            acknowledged += ack;
            Assert.Equal(acknowledged, buffer.Acknowledged);
            if (i > 40)
            {
                break;
            }
        }
    }
}
