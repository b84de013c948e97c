using System.Collections.Concurrent;
using System.Diagnostics;
using RpcNet.Filters;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    /// <summary>gRPC's interceptors have one method a kind and side; a filter has one for all.</summary>
    [Theory(Timeout = Limit)]
    [Turn(44)]
    [MemberData(nameof(Kinds))]
    public async Task Filters_OnBothSides_RunInTheOrderInWhichTheyWereAdded(RpcMethodKind kind)
    {
        var order = new ConcurrentQueue<string>();
        Exchange.OnCall = (_, _) =>
        {
            order.Enqueue("handler");
            return default;
        };
        await ServeAsync(new RpcServerOptions { Filters = [Note("server 1"), Note("server 2")] });
        var client = Connect(filters: [Note("client 1"), Note("client 2")]).CreateClient<IExchange>();
        await client.CallAsync(kind, new Message([]));
        Assert.Equal(["client 1", "client 2", "server 1", "server 2", "handler"], order);

        RpcInlineFilter Note(string name) => new((context, next) =>
        {
            order.Enqueue(name);
            return next(context);
        });
    }

    /// <summary>What gRPC calls call credentials: a filter adds the token, the server's filter checks it.</summary>
    [Theory(Timeout = Limit)]
    [Turn(45)]
    [MemberData(nameof(Kinds))]
    public async Task Token_FromAFilter_DecidesWhoMayCall(RpcMethodKind kind)
    {
        var check = new RpcInlineFilter(static (context, next) => context.RequestMetadata["authorization"] == "Bearer t"
            ? next(context)
            : throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The call needs a bearer token."));
        var token = new RpcInlineFilter(static (context, next) =>
        {
            context.RequestMetadata.Add("authorization", "Bearer t");
            return next(context);
        });
        var stranger = await StartAsync(new RpcServerOptions { Filters = [check] });
        Assert.Equal(RpcStatusCode.Unauthenticated, (await FaultAsync(() => stranger.CallAsync(kind, new Message([])))).Status);
        Assert.Equal(0, Exchange.Started);
        Assert.Single(await Connect(filters: [token]).CreateClient<IExchange>().CallAsync(kind, new Message([])));
    }

    /// <summary>gRPC retries by the service config's list of statuses. RpcNet sends again what can't have run, and what may run twice.</summary>
    [Fact(Timeout = Limit)]
    [Turn(46)]
    public async Task Retry_ServerIsUnavailableTwice_OnlyTheIdempotentCallIsSentAgain()
    {
        Exchange.OnCall = (_, _) => Exchange.Started % 3 == 0
            ? default
            : throw new RpcFaultException(RpcStatusCode.Unavailable, $"attempt {Exchange.Started}");
        await ServeAsync();
        var client = Connect().CreateClient<IExchange>();
        Assert.Equal("x", (await client.ReadAsync(new Message([], "x"))).Text);
        Assert.Equal(3, Exchange.Started);
        Assert.Equal("attempt 4", (await FaultAsync(() => client.AskAsync(new Message([])).AsTask())).Message);
        Assert.Equal(4, Exchange.Started);
    }

    [Fact(Timeout = Limit)]
    [Turn(47)]
    public async Task Retry_EveryAttemptFails_GivesTheLastFault()
    {
        Exchange.OnCall = (_, _) => throw new RpcFaultException(RpcStatusCode.Unavailable, $"attempt {Exchange.Started}");
        await ServeAsync();
        Assert.Equal("attempt 4", (await FaultAsync(() => Connect().CreateClient<IExchange>().ReadAsync(new Message([])).AsTask())).Message);
    }

    [Theory(Timeout = Limit)]
    [Turn(48)]
    [MemberData(nameof(Kinds))]
    public async Task Trace_OfTheCaller_GoesOnInTheHandler(RpcMethodKind kind)
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name.StartsWith("RpcNet", StringComparison.Ordinal),
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        using var caller = new Activity("caller").SetIdFormat(ActivityIdFormat.W3C).Start();
        ActivityTraceId? seen = null;
        Exchange.OnCall = (_, _) =>
        {
            seen = Activity.Current?.TraceId;
            return default;
        };
        await (await StartAsync()).CallAsync(kind, new Message([]));
        Assert.Equal(caller.TraceId, seen);
    }

    /// <summary>What gRPC's health and reflection services answer.</summary>
    [Fact(Timeout = Limit)]
    [Turn(49)]
    public async Task BuiltInServices_Asked_TellHealthAndMethods()
    {
        await ServeAsync();
        var channel = Connect();
        var health = new RpcUnaryMethod<string, string>("rpcnet.Health", "Check", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
        Assert.Equal("SERVING", await channel.InvokeUnaryAsync(health, "tests.calls.Exchange", options: null, default));
        var unknown = await FaultAsync(() => channel.InvokeUnaryAsync(health, "tests.calls.Absent", options: null, default).AsTask());
        Assert.Equal(RpcStatusCode.NotFound, unknown.Status);
        var methods = new RpcUnaryMethod<string, List<string>>(
            "rpcnet.Describe", "Methods", RpcMarshaller.Value<string>(), RpcMarshaller.Value<List<string>>());
        Assert.Equal(
            [
                "tests.calls.Exchange/Ask Unary",
                "tests.calls.Exchange/Converse Bidirectional",
                "tests.calls.Exchange/Download ServerStreaming",
                "tests.calls.Exchange/Ping Unary",
                "tests.calls.Exchange/Read Unary idempotent",
                "tests.calls.Exchange/Upload ClientStreaming",
            ],
            await channel.InvokeUnaryAsync(methods, "tests.calls.Exchange", options: null, default));
    }
}
