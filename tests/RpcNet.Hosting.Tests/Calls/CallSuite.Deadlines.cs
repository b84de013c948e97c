using System.Runtime.CompilerServices;
using RpcNet.Hosting.Tests.Calls.Support;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(34)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_HandlerSleeps_EndsTheCallAndTheHandler(RpcMethodKind kind)
    {
        var client = await StartAsync();
        await client.PingAsync();
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        var fault = await FaultAsync(() => client.WithTimeout(TimeSpan.FromMilliseconds(300)).CallAsync(kind, OfSize(27_182)));
        Assert.Equal(RpcStatusCode.DeadlineExceeded, fault.Status);
        Assert.Contains("tests.calls.Exchange/", fault.Message);
        await NothingInFlightAsync();
    }

    /// <summary>A handler that answers when it's cancelled comes too late, whatever it answers.</summary>
    [Theory(Timeout = Limit)]
    [Turn(35)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_HandlerAnswersItsCancellation_IsStillDeadlineExceeded(RpcMethodKind kind)
    {
        Exchange.OnCall = static async (_, token) =>
        {
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Random.Shared.Next(2) == 0)
            {
                throw new RpcFaultException(RpcStatusCode.Aborted, "stopped halfway");
            }
        };
        var client = (await StartAsync()).WithTimeout(TimeSpan.FromMilliseconds(100));
        var faults = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => FaultAsync(() => client.CallAsync(kind, new Message([])))));
        Assert.All(faults, static f => Assert.Equal(RpcStatusCode.DeadlineExceeded, f.Status));
    }

    /// <summary>So short that it passes at any stage: while connecting, while sending, or in the handler.</summary>
    [Theory(Timeout = Limit)]
    [Turn(36)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_OfAMillisecond_IsDeadlineExceeded(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        var client = (await StartAsync()).WithTimeout(TimeSpan.FromMilliseconds(1));
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(RpcStatusCode.DeadlineExceeded, (await FaultAsync(() => client.CallAsync(kind, OfSize(27_182)))).Status);
        }

        await NothingInFlightAsync();
    }

    [Theory(Timeout = Limit)]
    [Turn(37)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_PassedBeforeTheCall_NothingIsSent(RpcMethodKind kind)
    {
        var client = await StartAsync();
        foreach (var timeout in new[] { TimeSpan.Zero, TimeSpan.FromSeconds(-5) })
        {
            var fault = await FaultAsync(() => client.WithTimeout(timeout).CallAsync(kind, new Message([])));
            Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
        }

        await client.PingAsync();
        Assert.Equal(1, Exchange.Started);
    }

    [Theory(Timeout = Limit)]
    [Turn(38)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_FarAwayOrNone_CallSucceeds(RpcMethodKind kind)
    {
        var remaining = new List<TimeSpan?>();
        Exchange.OnCall = (context, _) =>
        {
            remaining.Add(context.RemainingTime);
            return default;
        };
        var client = await StartAsync();
        foreach (var timeout in new[] { Timeout.InfiniteTimeSpan, TimeSpan.MaxValue, TimeSpan.FromDays(400), TimeSpan.FromMinutes(10) })
        {
            Assert.Single(await client.WithTimeout(timeout).CallAsync(kind, new Message([])));
        }

        Assert.Null(remaining[0]);
        Assert.InRange(remaining[^1]!.Value, TimeSpan.FromMinutes(9), TimeSpan.FromMinutes(10));
    }

    /// <summary>The caller does something else while the deadline passes.</summary>
    [Fact(Timeout = Limit)]
    [Turn(39)]
    public async Task Deadline_PassesBetweenTwoReads_TheNextReadFails()
    {
        Exchange.Download = static (request, token) => Handler(request, token);
        var (clock, timeout) = (UseOwnClock(), TimeSpan.FromMilliseconds(Limit));
        var client = (await StartAsync()).WithTimeout(timeout);
        await using var answers = client.DownloadAsync(new Message([])).GetAsyncEnumerator();
        Assert.True(await answers.MoveNextAsync());
        clock.Advance(timeout);
        await Eventually.True(() => Exchange is { Cancelled: 1, Running: 0 });
        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await FaultAsync(() => answers.MoveNextAsync().AsTask())).Status);

        static async IAsyncEnumerable<Message> Handler(Message request, [EnumeratorCancellation] CancellationToken token)
        {
            yield return request;
            await Task.Delay(Timeout.Infinite, token);
        }
    }

    /// <summary>gRPC needs EnableCallContextPropagation for it.</summary>
    [Theory(Timeout = Limit)]
    [Turn(40)]
    [MemberData(nameof(Kinds))]
    public async Task Deadline_OfTheCallBeingHandled_HoldsForNestedCalls(RpcMethodKind kind)
    {
        IExchange? nested = null;
        var remaining = new List<TimeSpan?>();
        Exchange.OnCall = async (context, token) =>
        {
            remaining.Add(context.RemainingTime);
            if (remaining.Count == 1)
            {
                await nested!.CallAsync(kind, new Message([]), token);
            }
        };
        var client = await StartAsync();
        nested = client;
        await client.WithTimeout(TimeSpan.FromMinutes(10)).CallAsync(kind, new Message([]));
        Assert.Equal(2, remaining.Count);
        Assert.InRange(remaining[1]!.Value, TimeSpan.FromMinutes(8), remaining[0]!.Value);
    }

    [Fact(Timeout = Limit)]
    [Turn(41)]
    public async Task Deadline_OfThousandsOfCalls_PassesForAllAndTheChannelGoesOn()
    {
        Exchange.Ask = static async (request, token) =>
        {
            await Task.Delay(Timeout.Infinite, token);
            return request;
        };
        await ServeAsync();
        var channel = Connect();
        var client = channel.CreateClient<IExchange>();
        await client.PingAsync();
        var hasty = client.WithTimeout(TimeSpan.FromMilliseconds(200));
        var faults = await Task.WhenAll(Enumerable.Range(0, 3000).Select(_ => FaultAsync(() => hasty.AskAsync(new Message([])).AsTask())));
        Assert.All(faults, static f => Assert.Equal(RpcStatusCode.DeadlineExceeded, f.Status));
        await NothingInFlightAsync(channel);
        await client.PingAsync();
        Assert.Equal(1, Server.Connections);
    }
}
