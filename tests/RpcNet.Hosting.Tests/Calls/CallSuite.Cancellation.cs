using RpcNet.Hosting.Tests.Calls.Support;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(13)]
    [MemberData(nameof(Kinds))]
    public async Task Cancel_TheServersFaultArrivesFirst_IsStillTheCallersCancellation(RpcMethodKind kind)
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, _) => new ValueTask(answer.Task);
        using var source = new CancellationTokenSource();
        var client = await StartAsync();
        var call = client.CallAsync(kind, OfSize(27_182), source.Token);
        await Eventually.True(() => Exchange.Running == 1);

        // The last callback runs first, so the call's own ones are late.
        source.Token.Register(() =>
        {
            answer.SetException(new RpcFaultException(RpcStatusCode.Cancelled, "The input was reset."));
            SpinWait.SpinUntil(() => call.IsCompleted, Limit);
        });
        await source.CancelAsync();

        Assert.Equal(source.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call)).CancellationToken);
    }

    [Theory(Timeout = Limit)]
    [Turn(14)]
    [MemberData(nameof(Kinds))]
    public async Task Cancel_BeforeTheCall_NothingIsSent(RpcMethodKind kind)
    {
        var client = await StartAsync();
        using var source = new CancellationTokenSource();
        await source.CancelAsync();
        await CancelledAsync(() => client.CallAsync(kind, new Message([]), source.Token), source);
        await client.PingAsync();
        Assert.Equal(1, Exchange.Started);
    }

    /// <summary>gRPC reports a status, Cancelled, unless ThrowOperationCanceledOnCancellation is set.</summary>
    [Theory(Timeout = Limit)]
    [Turn(15)]
    [MemberData(nameof(Kinds))]
    public async Task Cancel_WhileTheHandlerRuns_ThrowsWithTheCallersTokenAndEndsTheHandler(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        await ServeAsync();
        var channel = Connect();
        using var source = new CancellationTokenSource();
        var call = channel.CreateClient<IExchange>().CallAsync(kind, new Message([]), source.Token);
        await Eventually.True(() => Exchange.Running == 1);
        await source.CancelAsync();
        await CancelledAsync(() => call, source);
        await Eventually.True(() => Exchange.Cancelled == 1);
        await NothingInFlightAsync(channel);
    }

    [Theory(Timeout = Limit)]
    [Turn(16)]
    [InlineData(RpcMethodKind.ClientStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task Cancel_BeforeTheFirstMessage_EndsTheCall(RpcMethodKind kind)
    {
        var client = await StartAsync();
        using var source = new CancellationTokenSource();
        var silence = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task call = kind == RpcMethodKind.ClientStreaming
            ? client.UploadAsync(Silent(), source.Token).AsTask()
            : client.ConverseAsync(Silent(), source.Token).ToListAsync().AsTask();
        await Eventually.True(() => Exchange.Running == 1);
        await source.CancelAsync();
        await CancelledAsync(() => call, source);
        await Eventually.True(() => Exchange.Cancelled == 1);
        silence.SetResult();

        async IAsyncEnumerable<Message> Silent()
        {
            await silence.Task;
            yield break;
        }
    }

    [Theory(Timeout = Limit)]
    [Turn(17)]
    [InlineData(RpcMethodKind.ServerStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task Cancel_AfterTheFirstResponse_EndsTheCall(RpcMethodKind kind)
    {
        Exchange.Download = static (request, token) => Endless(request, token);
        Exchange.Converse = static (_, token) => Endless(OfSize(31_415), token);
        var client = await StartAsync();
        using var source = new CancellationTokenSource();

        // The token of WithCancellation counts as much as that of the call.
        var answers = (kind == RpcMethodKind.ServerStreaming ? client.DownloadAsync(OfSize(31_415)) : client.ConverseAsync(Stream(OfSize(27_182))))
            .WithCancellation(source.Token);
        await CancelledAsync(
            async () =>
            {
                await foreach (var answer in answers)
                {
                    Assert.Equal(31_415, answer.Body.Length);
                    await source.CancelAsync();
                }
            },
            source);
        await NothingInFlightAsync();
    }

    /// <summary>The handler doesn't read, so the client is stuck in the middle of a write.</summary>
    [Fact(Timeout = Limit)]
    [Turn(18)]
    public async Task Cancel_WhileAMessageIsWritten_EndsTheCall()
    {
        Exchange.Upload = static async (_, token) =>
        {
            await Task.Delay(Timeout.Infinite, token);
            return new Message([]);
        };
        var client = await StartAsync();
        using var source = new CancellationTokenSource();
        var upload = client.UploadAsync(Endless(OfSize(1_000_000)), source.Token).AsTask();
        await Eventually.True(() => Exchange.Running == 1);
        await source.CancelAsync();
        await CancelledAsync(() => upload, source);
        await NothingInFlightAsync();
    }

    [Theory(Timeout = Limit)]
    [Turn(19)]
    [MemberData(nameof(Kinds))]
    public async Task Cancel_HalfOfManyCalls_TheOthersGoOn(RpcMethodKind kind)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, token) => new ValueTask(gate.Task.WaitAsync(token));
        var client = await StartAsync();
        using var source = new CancellationTokenSource();
        var cancelled = Enumerable.Range(0, 100).Select(_ => client.CallAsync(kind, new Message([]), source.Token)).ToList();
        var others = Enumerable.Range(0, 100).Select(_ => client.CallAsync(kind, new Message([]))).ToList();
        await Eventually.True(() => Exchange.Running == 200);
        await source.CancelAsync();
        foreach (var call in cancelled)
        {
            await CancelledAsync(() => call, source);
        }

        await Eventually.True(() => Exchange.Running == 100);
        gate.SetResult();
        Assert.All(await Task.WhenAll(others), static answers => Assert.Single(answers));
        await NothingInFlightAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(20)]
    public async Task Cancel_AfterTheAnswer_ChangesNothing()
    {
        var client = await StartAsync();
        for (var i = 0; i < 50; i++)
        {
            using var source = new CancellationTokenSource();
            await client.AskAsync(new Message([]), source.Token);
            await client.DownloadAsync(new Message([]), source.Token).ToListAsync();
            await source.CancelAsync();
        }

        Assert.Equal(0, Exchange.Cancelled);
        Assert.Equal(1, Server.Connections);
    }

    /// <summary>gRPC cancels nested calls where EnableCallContextPropagation is set. Here the handler decides, by the token that it passes on.</summary>
    [Theory(Timeout = Limit)]
    [Turn(21)]
    [MemberData(nameof(Kinds))]
    public async Task Cancel_OfTheOuterCall_EndsNestedCallsThatGotItsToken(RpcMethodKind kind)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = await StartAsync();
        Task? independent = null;
        var depth = 0;
        Exchange.OnCall = async (_, token) =>
        {
            if (Interlocked.Increment(ref depth) == 1)
            {
                independent = client.CallAsync(kind, new Message([]));
                await client.CallAsync(kind, new Message([]), token);
            }
            else
            {
                await gate.Task.WaitAsync(token);
            }
        };
        using var source = new CancellationTokenSource();
        var call = client.CallAsync(kind, new Message([]), source.Token);
        await Eventually.True(() => Exchange.Running == 3);
        await source.CancelAsync();
        await CancelledAsync(() => call, source);
        await Eventually.True(() => Exchange.Running == 1);
        gate.SetResult();
        await independent!;
    }

    [Theory(Timeout = Limit)]
    [Turn(22)]
    [MemberData(nameof(Kinds))]
    public async Task Dispose_OfTheChannel_EndsTheCallAndTheHandler(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        await ServeAsync();
        var channel = Connect();
        var call = channel.CreateClient<IExchange>().CallAsync(kind, new Message([]));
        await Eventually.True(() => Exchange.Running == 1);
        await channel.DisposeAsync();
        Assert.Equal(RpcStatusCode.Unavailable, (await FaultAsync(() => call)).Status);
        await Eventually.True(() => Exchange.Cancelled == 1);
    }

    private static async Task CancelledAsync(Func<Task> call, CancellationTokenSource source)
    {
        var thrown = await Assert.ThrowsAnyAsync<OperationCanceledException>(call);
        Assert.Equal(source.Token, thrown.CancellationToken);
    }
}
