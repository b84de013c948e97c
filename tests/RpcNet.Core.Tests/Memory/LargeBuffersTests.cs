using Microsoft.Extensions.Time.Testing;

namespace RpcNet.Core.Tests.Memory;

public sealed class LargeBuffersTests
{
    [Fact]
    public void Pool_WithBuffersOfManySizes_StaysWithinItsLimitAndEmptiesItself()
    {
        var time = new FakeTimeProvider();
        var pool = new LargeBuffers(maxIdleBytes: 2 << 20, time);
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var size = random.Next(65_537, 1 << 20);
            var buffer = pool.Rent(size);
            Assert.InRange(buffer.Length, size, size * 3 / 2);
            pool.Return(buffer);
            Assert.Same(buffer, pool.Rent(size));
            Assert.NotSame(buffer, pool.Rent(size));
            pool.Return(buffer);
            Assert.InRange(pool.IdleBytes, size, 2 << 20);
        }

        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(0, pool.IdleBytes);
    }
}
