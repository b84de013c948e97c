using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(100)]
    [MemberData(nameof(Kinds))]
    public async Task Fault_OfEveryStatus_ArrivesAsThrown(RpcMethodKind kind)
    {
        var thrown = RpcStatusCode.Unknown;
        Exchange.OnCall = (_, _) => throw new RpcFaultException(thrown, SpecialText, new byte[] { 1, 2, 3 })
        {
            Trailers = Metadata("reason", SpecialText),
        };
        var client = await StartAsync();
        foreach (var status in Enum.GetValues<RpcStatusCode>().Where(static s => s != RpcStatusCode.Ok))
        {
            thrown = status;
            var fault = await FaultAsync(() => client.CallAsync(kind, new Message([1])));
            Assert.Equal((status, SpecialText, true), (fault.Status, fault.Message, fault.MayHaveExecuted));
            Assert.Equal([1, 2, 3], fault.Details.ToArray());
            Assert.Equal(SpecialText, fault.Trailers["reason"]);
        }
    }

    [Theory(Timeout = Limit)]
    [Turn(101)]
    [MemberData(nameof(Kinds))]
    public async Task Fault_AfterTheHandlerSetMetadata_BringsAllOfIt(RpcMethodKind kind)
    {
        Exchange.OnCall = static (context, _) =>
        {
            context.ResponseMetadata.Add("served-by", "a");
            context.Trailers.Add("attempt", "3");
            var fault = new RpcFaultException(RpcStatusCode.Aborted, "lost the race");
            fault.Trailers.Add("winner", "b");
            throw fault;
        };
        RpcMetadata? headers = null, trailers = null;
        var client = (await StartAsync()).WithCallOptions(new RpcCallOptions { OnResponseMetadata = m => headers = m, OnTrailers = m => trailers = m });
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([1])));
        Assert.Equal("a", headers!["served-by"]);
        Assert.Equal(("3", "b"), (fault.Trailers["attempt"], fault.Trailers["winner"]));
        Assert.Equal(("3", "b"), (trailers!["attempt"], trailers["winner"]));
    }

    /// <summary>gRPC answers Unknown.</summary>
    [Theory(Timeout = Limit)]
    [Turn(102)]
    [MemberData(nameof(Kinds))]
    public async Task Exception_OfTheHandler_IsInternalAndKeepsItsText(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, _) => throw new InvalidOperationException("the password is swordfish");
        var client = await StartAsync();
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([1])));
        Assert.Equal(RpcStatusCode.Internal, fault.Status);
        Assert.DoesNotContain("swordfish", fault.Message);
        Assert.Contains("tests.calls.Exchange/", fault.Message);
        await NothingInFlightAsync();
    }

    [Theory(Timeout = Limit)]
    [Turn(103)]
    [MemberData(nameof(Kinds))]
    public async Task Exception_WithDetailedErrors_BringsItsText(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, _) => throw new InvalidOperationException("no such table");
        var client = await StartAsync(new RpcServerOptions { EnableDetailedErrors = true });
        Assert.Contains("no such table", (await FaultAsync(() => client.CallAsync(kind, new Message([1])))).Message);
    }

    /// <summary>A handler that gives up by itself: nobody cancelled, so the caller must not see its own cancellation.</summary>
    [Theory(Timeout = Limit)]
    [Turn(104)]
    [MemberData(nameof(Kinds))]
    public async Task OperationCanceled_ThoughNobodyCancelled_IsAFailureOfTheHandler(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, _) => throw new OperationCanceledException("a timeout of the database");
        var client = await StartAsync();
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([1])));
        Assert.Equal(RpcStatusCode.Internal, fault.Status);
    }

    [Fact(Timeout = Limit)]
    [Turn(105)]
    public void Fault_WithStatusOk_CannotBeMade() =>
        Assert.Throws<ArgumentOutOfRangeException>(static () => new RpcFaultException(RpcStatusCode.Ok, "all is well"));

    /// <summary>An application's own code travels in the details; a status outside the list would mean nothing to others.</summary>
    [Theory(Timeout = Limit)]
    [Turn(106)]
    [MemberData(nameof(Kinds))]
    public async Task Fault_WithAStatusOfItsOwn_IsUnknown(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, _) => throw new RpcFaultException((RpcStatusCode)1000, "out of paper", new byte[] { 42 });
        var fault = await FaultAsync(async () => await (await StartAsync()).CallAsync(kind, new Message([1])));
        Assert.Equal((RpcStatusCode.Unknown, "out of paper"), (fault.Status, fault.Message));
        Assert.Equal([42], fault.Details.ToArray());
    }

    [Theory(Timeout = Limit)]
    [Turn(107)]
    [InlineData(RpcMethodKind.ServerStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task Fault_AmidAStream_ComesAfterTheMessages(RpcMethodKind kind)
    {
        Exchange.Download = static (_, _) => Handler();
        Exchange.Converse = static (_, _) => Handler();
        var client = await StartAsync();
        var messages = new List<string>();
        var fault = await FaultAsync(async () =>
        {
            await foreach (var message in kind == RpcMethodKind.ServerStreaming
                ? client.DownloadAsync(new Message([]))
                : client.ConverseAsync(CallKinds.Stream(new Message([]))))
            {
                messages.Add(message.Text);
            }
        });
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => $"{i}"), messages);
        Assert.Equal((RpcStatusCode.DataLoss, "the disk is gone"), (fault.Status, fault.Message));

        static async IAsyncEnumerable<Message> Handler()
        {
            for (var i = 0; i < 100; i++)
            {
                yield return new Message([], $"{i}");
            }

            await Task.Yield();
            throw new RpcFaultException(RpcStatusCode.DataLoss, "the disk is gone");
        }
    }

    [Theory(Timeout = Limit)]
    [Turn(108)]
    [MemberData(nameof(Kinds))]
    public async Task Service_NotServed_IsUnimplemented(RpcMethodKind kind)
    {
        await ServeAsync();
        var channel = Connect();
        var fault = await FaultAsync(() => channel.CreateClient<IAbsent>().CallAsync(kind, new Message([1])));
        Assert.Equal((RpcStatusCode.Unimplemented, false), (fault.Status, fault.MayHaveExecuted));
        await channel.CreateClient<IExchange>().PingAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(109)]
    public async Task Method_NotServed_IsUnimplemented()
    {
        await ServeAsync();
        var method = new RpcUnaryMethod<Message, Message>(
            "tests.calls.Exchange", "Absent", RpcMarshaller.Value<Message>(), RpcMarshaller.Value<Message>());
        var fault = await FaultAsync(() => Connect().InvokeUnaryAsync(method, new Message([]), options: null, default).AsTask());
        Assert.Equal((RpcStatusCode.Unimplemented, false), (fault.Status, fault.MayHaveExecuted));
    }

    /// <summary>
    /// A handler that calls another service and lets its fault pass answers with the same status. That the inner call didn't run says
    /// nothing about the outer one.
    /// </summary>
    [Theory(Timeout = Limit)]
    [Turn(110)]
    [MemberData(nameof(Kinds))]
    public async Task Fault_OfANestedCall_PassesThroughTheHandler(RpcMethodKind kind)
    {
        RpcChannel? inner = null;
        Exchange.OnCall = async (_, token) => await inner!.CreateClient<IAbsent>().AskAsync(new Message([]), token);
        var client = await StartAsync();
        inner = Connect();
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([1])));
        Assert.Equal((RpcStatusCode.Unimplemented, true), (fault.Status, fault.MayHaveExecuted));
    }

    private static RpcMetadata Metadata(string key, string value)
    {
        var metadata = new RpcMetadata();
        metadata.Add(key, value);
        return metadata;
    }
}
