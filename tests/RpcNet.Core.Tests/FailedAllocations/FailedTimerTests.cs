using System.Net;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.FailedAllocations;

[RpcService("tests.v1.Timed")]
public interface ITimed
{
    [RpcMethod(TimeoutMilliseconds = 77_000)]
    ValueTask RunAsync(CancellationToken cancellationToken = default);
}

/// <summary>Setting a timer allocates, and can start a thread. If that fails, the call ends and gives back what it holds.</summary>
public sealed class FailedTimerTests
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(77);

    [Fact]
    public async Task LaneCall_WhoseTimerFails_MayHaveExecutedAndIsCancelled()
    {
        var time = new FailingClock();
        await using var fixture = await RpcFixture.StartAsync(time: new FakeTimeProvider());
        await using var channel = new RpcChannel(fixture.ClientTransport, fixture.ChannelOptions, timeProvider: time);
        await Eventually.Soon(channel.CreateClient<IProbe>().WithTimeout(Timeout.InfiniteTimeSpan).EchoAsync("x"));
        var client = channel.CreateClient<IProbe>().WithTimeout(CallTimeout);

        time.FailsOnce = true;
        var fault = await Eventually.Fault(client.WaitAsync(1));

        Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
        Assert.True(fault.MayHaveExecuted);
        await Eventually.True(() => channel.CallsInFlight == 0 && fixture.Server.CallsInFlight == 0);

        // The next call has the same deadline, for which no timer is set yet.
        var next = client.WaitAsync(2);
        time.Advance(CallTimeout);
        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await Eventually.Fault(next)).Status);
    }

    [Fact]
    public async Task LaneCall_WhoseTimerFails_LeavesTheDeadlinesOfOtherCalls()
    {
        var time = new FailingClock();
        await using var fixture = await RpcFixture.StartAsync(time: new FakeTimeProvider());
        await using var channel = new RpcChannel(fixture.ClientTransport, fixture.ChannelOptions, timeProvider: time);
        var client = channel.CreateClient<IProbe>();
        await Eventually.Soon(client.WithTimeout(Timeout.InfiniteTimeSpan).EchoAsync("x"));
        var waiting = client.WithTimeout(2 * CallTimeout).WaitAsync(1);
        time.FailsOnce = true;
        await Eventually.Fault(client.WithTimeout(CallTimeout).WaitAsync(2));
        var later = client.WithTimeout(3 * CallTimeout).WaitAsync(3);

        time.Advance(2 * CallTimeout);

        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await Eventually.Fault(waiting)).Status);
        fixture.Service.Gate.SetResult(0);
        await Eventually.Soon(later);
    }

    [Theory]
    [InlineData("large")]
    [InlineData("stream")]
    public async Task Call_WhoseTimerFailsAtTheServer_IsRefusedAndGivesBackItsPlace(string kind)
    {
        var time = new FailingClock();
        await using var fixture = await RpcFixture.StartAsync(new RpcServerOptions { MaxConcurrentCalls = 2 }, time: time);
        var channel = fixture.CreateChannel(time: new FakeTimeProvider());
        var other = channel.CreateClient<IProbe>().WithTimeout(Timeout.InfiniteTimeSpan).WaitAsync(1);
        await Eventually.True(() => fixture.Server.CallsInFlight == 1);
        var client = channel.CreateClient<IProbe>().WithTimeout(CallTimeout);
        Task CallAsync() => kind == "stream"
            ? Eventually.All(client.RangeAsync(0, 1))
            : Eventually.Soon(client.EchoAsync(new string('x', 200_000)));

        time.FailsOnce = true;
        var fault = await Assert.ThrowsAsync<RpcFaultException>(CallAsync);

        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(1, fixture.Server.CallsInFlight);
        await CallAsync();
        fixture.Service.Gate.SetResult(0);
        await Eventually.Soon(other);
    }

    [Fact]
    public async Task LaneCall_WhoseTimerFailsAtTheServer_ClosesTheConnectionAndGivesBackItsPlace()
    {
        var time = new FailingClock();
        await using var fixture = await RpcFixture.StartAsync(time: time);
        var client = fixture.CreateChannel(time: new FakeTimeProvider()).CreateClient<IProbe>();
        await Eventually.Soon(client.WithTimeout(Timeout.InfiniteTimeSpan).EchoAsync("x"));

        time.FailsOnce = true;
        var fault = await Eventually.Fault(client.WithTimeout(CallTimeout).WaitAsync(1));

        Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
        await Eventually.True(() => fixture.Server.CallsInFlight == 0);
    }

    [Fact]
    public async Task LocalCall_WhoseTimerFails_TakesNoPlace()
    {
        var time = new FailingClock { FailsOnce = true };
        var services = new RpcServiceMap().AddService<ITimed>(new Timed());
        var server = new RpcServer(services, new RpcServerOptions { MaxConcurrentCalls = 1 }, timeProvider: time);
        var call = new UnreadCall(server.Services.Methods.Single(static method => !method.IsBuiltIn));

        // The door's web server turns this exception into a fault.
        await Assert.ThrowsAsync<InsufficientMemoryException>(() => server.LocalDoor.RunAsync(call).AsTask());

        Assert.Equal(0, server.CallsInFlight);
    }

    private sealed class Timed : ITimed
    {
        public ValueTask RunAsync(CancellationToken cancellationToken) => default;
    }

    private sealed class UnreadCall(ServerMethod method) : LocalCall(method, metadata: null, CancellationToken.None)
    {
        public override CallMemory Memory { get; } = new();

        public override IPEndPoint RemoteEndPoint => new(IPAddress.Loopback, 1);

        public override T ReadRequest<T>(RpcMarshaller<T> marshaller) => throw new NotSupportedException();

        public override IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller) => throw new NotSupportedException();

        public override Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller) =>
            throw new NotSupportedException();

        public override void SerializeResponse() => throw new NotSupportedException();

        protected override ValueTask ReceiveBodyAsync() => default;
    }

    private sealed class FailingClock : FakeTimeProvider
    {
        public bool FailsOnce { get; set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new FailingTimer(this, base.CreateTimer(callback, state, dueTime, period));
    }

    private sealed class FailingTimer(FailingClock clock, ITimer inner) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == CallTimeout && clock.FailsOnce)
            {
                clock.FailsOnce = false;
                throw new InsufficientMemoryException();
            }

            return inner.Change(dueTime, period);
        }

        public void Dispose() => inner.Dispose();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
