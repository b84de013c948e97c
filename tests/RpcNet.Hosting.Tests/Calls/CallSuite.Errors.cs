using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(42)]
    [MemberData(nameof(Kinds))]
    public async Task DeclaredError_ArrivesAsItsType_OnlyWhereItIsDeclared(RpcMethodKind kind)
    {
        Exchange.OnCall = static (_, _) => throw new OutOfStockException("tea", 2);
        await ServeAsync();
        var channel = Connect([new RpcInlineFilter(static (context, next) => next(context))]);

        var error = await Assert.ThrowsAsync<OutOfStockException>(() => channel.CreateClient<IDeclaringExchange>().CallAsync(kind, new Message([1])));
        var undeclared = await FaultAsync(() => channel.CreateClient<IExchange>().CallAsync(kind, new Message([1])));

        Assert.Equal(("tea", 2, "Only 2 left."), (error.Sku, error.Available, error.Message));
        Assert.Equal(RpcStatusCode.FailedPrecondition, RpcFaultException.Of(error)?.Status);
        Assert.Equal((RpcStatusCode.Internal, null), (undeclared.Status, undeclared.ErrorName));
    }

    [Fact(Timeout = Limit)]
    [Turn(43)]
    public async Task DeclaredError_IsItselfInAServerFilter_AndAFaultInAClientFilter()
    {
        Exchange.OnCall = static (_, _) => throw new OutOfStockException("tea", 2);
        var seen = new Exception?[2];
        var filter = new RpcInlineFilter(async (context, next) => throw (seen[(int)context.Side] = await Record.ExceptionAsync(async () => await next(context)))!);
        await ServeAsync(new RpcServerOptions { Filters = [filter] });

        var error = await Assert.ThrowsAsync<OutOfStockException>(async () => await Connect([filter]).CreateClient<IDeclaringExchange>().PingAsync());

        Assert.IsType<OutOfStockException>(seen[(int)RpcCallSide.Server]);
        Assert.Same(error, Assert.IsType<RpcFaultException>(seen[(int)RpcCallSide.Client]).Error);
    }
}
