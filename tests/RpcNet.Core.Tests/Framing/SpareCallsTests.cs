using RpcNet.Framing;

namespace RpcNet.Core.Tests.Framing;

public sealed class SpareCallsTests
{
    [Theory]
    [InlineData(0, 0, 1024)]
    [InlineData(0.2, 0.5, 1024)]
    [InlineData(0.4, 0.1, 256)]
    [InlineData(0.1, 0.8, 256)]
    [InlineData(0.45, 0.1, 0)]
    [InlineData(0.1, 1.5, 0)]
    public void Count_FollowsTheScarcerOfCallsAndMemory(double calls, double heap, int expected) =>
        Assert.Equal(expected, SpareCalls.Count(1024, calls, heap));
}
