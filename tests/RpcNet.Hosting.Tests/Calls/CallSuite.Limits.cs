using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    private const int FourMebibytes = 4 << 20;

    [Theory(Timeout = Limit)]
    [Turn(53)]
    [MemberData(nameof(Kinds))]
    public async Task Message_UpToFourMebibytes_Passes(RpcMethodKind kind)
    {
        Exchange.Upload = static (messages, token) => messages.SingleAsync(token);
        var answer = Assert.Single(await (await StartAsync()).CallAsync(kind, OfSize(FourMebibytes - 100)));
        Assert.Equal(FourMebibytes - 100, answer.Body.Length);
    }

    [Theory(Timeout = Limit)]
    [Turn(54)]
    [MemberData(nameof(Kinds))]
    public async Task Request_LargerThanTheLimit_IsResourceExhausted(RpcMethodKind kind)
    {
        var client = await StartAsync();
        var fault = await FaultAsync(() => client.CallAsync(kind, OfSize(FourMebibytes + 1)));
        Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
        await client.PingAsync();
        Assert.Equal(1, Server.Connections);
    }

    [Theory(Timeout = Limit)]
    [Turn(55)]
    [MemberData(nameof(Kinds))]
    public async Task Response_LargerThanTheLimit_IsResourceExhausted(RpcMethodKind kind)
    {
        var large = OfSize(FourMebibytes + 1);
        Exchange.Ask = (_, _) => new(large);
        Exchange.Download = (_, _) => Stream(large);
        Exchange.Upload = (_, _) => new(large);
        Exchange.Converse = (_, _) => Stream(large);
        var client = await StartAsync();
        var fault = await FaultAsync(() => client.CallAsync(kind, new Message([])));
        Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
        await client.PingAsync();
        Assert.Equal(1, Server.Connections);
    }

    /// <summary>Compression needs both sides; where one doesn't have it, messages go uncompressed and nothing fails.</summary>
    [Theory(Timeout = Limit)]
    [Turn(56)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Compression_OnEitherSideOrBoth_EveryKindWorks(bool server, bool client)
    {
        var compression = new RpcCompressionOptions { Algorithm = RpcCompressionAlgorithm.Brotli };
        await ServeAsync(new RpcServerOptions { Compression = server ? compression : new RpcCompressionOptions() });
        var exchange = Connect(compression: client ? compression : null).CreateClient<IExchange>();
        Exchange.Upload = static (messages, token) => messages.SingleAsync(token);
        foreach (var kind in Enum.GetValues<RpcMethodKind>())
        {
            foreach (var size in new[] { 0, 5_000, 271_828 })
            {
                Assert.Equal(new byte[size], Assert.Single(await exchange.CallAsync(kind, new Message(new byte[size]))).Body);
            }
        }
    }
}
