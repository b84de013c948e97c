using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Memory;

namespace RpcNet.Core.Tests.Outside;

public sealed class OutsideMemoryTests
{
    private const int Limit = 30_000;
    private const long Total = 2 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryBudget _budget = MemoryBudget.Create(16 << 20);
    private readonly MethodMemory _method = new();
    private readonly OutsideMemory _memory;
    private readonly OutsideMemory.Reservation _first = new("first");

    public OutsideMemoryTests() => _memory = new OutsideMemory(_budget, Total, processBytes: 64 << 20, _time, NullLogger.Instance);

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
    public void LargeRequests_LeaveAnEighthOfTheBudget_ToSmallOnesAndOtherCallers()
    {
        using var huge = Open();
        using var large = Open();
        using var small = Open();
        using var ofAnother = Open(IPAddress.IPv6Loopback);
        huge.HoldArguments(14_800_000);

        Assert.Throws<RpcFaultException>(() => large.HoldArguments(1 << 20));
        small.HoldArguments(1000);
        ofAnother.HoldArguments(1 << 19);
    }

    [Fact]
    public void SmallRequest_WhenLargeOnesOfItsAddressExceedTheBudget_IsServed()
    {
        using var huge = Open();
        using var small = Open();

        huge.HoldArguments(40 << 20);

        Assert.Null(small.FindRefusal());
    }

    [Fact]
    public void Uploads_OnOneConnection_ShareItsWindow()
    {
        using var first = Open();
        using var second = Open();
        var upload = first.BeginUpload(length: null, isLarge: true);
        second.BeginUpload(length: null, isLarge: true);

        upload.OnRead(1);

        Assert.Equal(OutsideMemory.WaitingBytes + (2 * CallMemory.StreamCallBytes), _method.Bytes);
    }

    [Fact]
    public void Account_LivesAsLongAsARequestUsesIt()
    {
        var account = _memory.Callers.Acquire(IPAddress.Loopback);
        using (Open())
        {
            _memory.Callers.Release(IPAddress.Loopback);
            Assert.Equal(CallMemory.StreamCallBytes, account.Bytes);
        }

        Assert.NotSame(account, _memory.Callers.Acquire(IPAddress.Loopback));
    }

    private RequestMemory Open(IPAddress? address = null) => new(_memory, address ?? IPAddress.Loopback, "connection", _method);

    private Task ReserveAsync(OutsideMemory.Reservation body, long bytes) =>
        _memory.ReserveAsync(body, bytes, CancellationToken.None).AsTask();
}
