using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace RpcNet.Core.Tests.Outside;

public sealed class OutsideMemoryTests
{
    private const int Limit = 30_000;
    private const long Total = 2 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly OutsideMemory _memory;
    private readonly OutsideMemory.Reservation _first = new("first");

    public OutsideMemoryTests() => _memory = new OutsideMemory(Total, processBytes: 64 << 20, _time, NullLogger.Instance);

    [Fact(Timeout = Limit)]
    public async Task Body_LargerThanTheTotal_IsGrantedAlone_AndTheNextOneWaitsForIt()
    {
        await ReserveAsync(_first, 2 * Total);
        var next = ReserveAsync(new("next"), 1);
        Assert.False(next.IsCompleted);

        _memory.Release(_first);
        await next;
    }

    [Theory(Timeout = Limit)]
    [InlineData(Total / 32, false)]
    [InlineData(Total / 64, true)]
    public async Task Body_GivesWay_OnlyIfItHasStalledAndAnotherWaits(long received, bool isEnded)
    {
        await ReserveAsync(_first, Total);
        _time.Advance(TimeSpan.FromSeconds(1));
        _memory.OnProgress(_first, received);
        Assert.False(_first.Ending.IsCancellationRequested);

        var next = ReserveAsync(new("next"), 1);

        Assert.Equal(isEnded, _first.Ending.IsCancellationRequested);
        _memory.Release(_first);
        await next;
    }

    [Fact(Timeout = Limit)]
    public async Task Flood_LosesItsOldestWaiter_AndTheNewestIsServedFirst()
    {
        await ReserveAsync(_first, Total);
        Task[] waiting = [ReserveAsync(new("a"), Total), ReserveAsync(new("b"), Total), ReserveAsync(new("c"), Total)];

        await Assert.ThrowsAsync<RpcFaultException>(() => waiting[0]);
        _memory.Release(_first);
        await waiting[2];
        Assert.False(waiting[1].IsCompleted);
    }

    [Fact(Timeout = Limit)]
    public async Task Body_BesideAnotherOnItsConnection_DoesNotWait()
    {
        await ReserveAsync(_first, Total);
        _ = ReserveAsync(new("second"), 1);

        await Assert.ThrowsAsync<RpcFaultException>(() => ReserveAsync(new("first"), 1));
        await Assert.ThrowsAsync<RpcFaultException>(() => ReserveAsync(new("second"), 1));
    }

    [Fact(Timeout = Limit)]
    public async Task Waiter_IsRefusedAfterTenSeconds()
    {
        await ReserveAsync(_first, Total);
        var next = ReserveAsync(new("next"), 1);

        _time.Advance(TimeSpan.FromSeconds(10));

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => next);
        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Fact]
    public void ForwardedRequests_HaveAQuarterOfTheMemory_BesidesSmallOnes()
    {
        var held = Enumerable.Range(0, 16).Select(_ => _memory.Hold(1 << 20)!).ToList();

        Assert.Throws<RpcFaultException>(() => _memory.Hold(1 << 20));
        Assert.Null(_memory.Hold(1000));
        held.ForEach(static h => h.Dispose());
        Assert.NotNull(_memory.Hold(16 << 20));
    }

    [Fact]
    public void ForwardedRequest_ThatIsHuge_LeavesRoomForModerateOnes()
    {
        using var huge = _memory.Hold(100 << 20);

        Assert.Throws<RpcFaultException>(() => _memory.Hold(2 << 20));
        Assert.All(Enumerable.Range(0, 4), _ => Assert.NotNull(_memory.Hold(1 << 20)));
        Assert.Throws<RpcFaultException>(() => _memory.Hold(1 << 20));
    }

    private Task ReserveAsync(OutsideMemory.Reservation body, long bytes) =>
        _memory.ReserveAsync(body, bytes, CancellationToken.None).AsTask();
}
