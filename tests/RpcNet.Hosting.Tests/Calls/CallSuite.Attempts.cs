using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Fact(Timeout = Limit)]
    [Turn(1)]
    public async Task Calls_MoreThanAConnectionAdmits_Wait()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, _) => new ValueTask(gate.Task);
        var client = await StartAsync();
        var calls = Enumerable.Range(0, 2000).Select(_ => client.PingAsync().AsTask()).ToList();
        await Eventually.True(() => Exchange.Running == 1024);
        gate.SetResult();
        await Task.WhenAll(calls);
        Assert.Equal(2000, Exchange.Started);
    }

    [Fact(Timeout = Limit)]
    [Turn(2)]
    public async Task LargeCalls_FromFourChannelsOfOneAddress_WaitForTheServersMemory()
    {
        await ServeAsync(new RpcServerOptions { MaxArrivingBytes = 1 << 20 });
        Exchange.Ask = static (_, _) => new(new Message([]));
        var request = OfSize(200_000);
        var clients = Enumerable.Range(0, 4).Select(_ => Connect().CreateClient<IExchange>()).ToList();
        await Task.WhenAll(Enumerable.Range(0, 48).Select(i => clients[i % 4].AskAsync(request).AsTask()));
        Assert.Equal(48, Exchange.Started);
    }

    [Theory(Timeout = Limit)]
    [Turn(3)]
    [MemberData(nameof(Kinds))]
    public async Task Metadata_LimitRaisedOnTheServerAlone_IsAccepted(RpcMethodKind kind)
    {
        string? received = null;
        Exchange.OnCall = async (context, _) => received = context.RequestMetadata["large"];
        var client = await StartAsync(new RpcServerOptions { Limits = new RpcLimits { MetadataBytes = 32 << 10 } });
        await client.WithMetadata(new RpcMetadata { { "large", new string('x', 20_000) } }).CallAsync(kind, new Message([]));
        Assert.Equal(20_000, received?.Length);
    }

    [Theory(Timeout = Limit)]
    [Turn(4)]
    [MemberData(nameof(Kinds))]
    public async Task Authorization_Refused_SaysThatNothingRan(RpcMethodKind kind)
    {
        var client = await StartAsync(new RpcServerOptions { Authorize = static _ => static _ => throw new RpcFaultException(RpcStatusCode.PermissionDenied, "no") });
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([])));
        Assert.Equal((RpcStatusCode.PermissionDenied, "no", false), (fault.Status, fault.Message, fault.MayHaveExecuted));
    }

    [Theory(Timeout = Limit)]
    [Turn(5)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stream_WithTwoTokens_ThrowsWithTheCancelledOne(bool isEnumerationCancelled)
    {
        Exchange.OnCall = static (_, token) => new ValueTask(Task.Delay(Timeout.Infinite, token));
        var client = await StartAsync();
        using CancellationTokenSource ofCall = new(), ofEnumeration = new();
        var reading = client.DownloadAsync(new Message([]), ofCall.Token).ToListAsync(ofEnumeration.Token).AsTask();
        await Eventually.True(() => Exchange.Running == 1);
        var cancelled = isEnumerationCancelled ? ofEnumeration : ofCall;
        await cancelled.CancelAsync();
        await CancelledAsync(() => reading, cancelled);
    }
}
