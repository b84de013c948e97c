using System.Buffers;
using Nerdbank.MessagePack;
using OtherTeam;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Serialization;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Teams;

/// <summary>Two contracts in one process give the same types different formats. Each keeps the format that it has alone.</summary>
public sealed class ContractFormatTests
{
    private const string Members = """{"Amount":5}""";

    private static readonly Price Five = new(5);
    private static readonly string Json = RecordingSerializer.Show((byte[])[0xC7, 12, 20, .. """{"Amount":5}"""u8]);
    private static readonly string JsonSize = RecordingSerializer.Show((byte[])[0xC7, 11, 20, .. """{"Width":5}"""u8]);

    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["value"] = WithPrice("$", static s => s.Value(Five), static s => s.Value(Five)),
        ["member"] = WithPrice(
            """{"Price":$,"Address":{"City":"a"}}""",
            static s => s.Member(new(Five, new("a"))),
            static s => s.Member(new(Five, new("a")))),
        ["list"] = WithPrice("[$]", static s => s.List([Five]), static s => s.List([Five])),
        ["union"] = WithPrice(
            """["Discount",{"Price":$}]""", static s => s.Union(new Discount(Five)), static s => s.Union(new Discount(Five))),
        ["callbacks"] = WithPrice("""{"Total":$}""", static s => s.Callbacks(new(Five)), static s => s.Callbacks(new(Five))),
        ["several"] = WithPrice("$", static s => s.Several(1, Five), static s => s.Several(1, Five)),
        ["optional"] = WithPrice("$", static s => s.Optional(Five), static s => s.Optional(Five)),
        ["stream"] = WithPrice("$", static s => StreamAsync(s.Stream), static s => StreamAsync(s.Stream)),
        ["error"] = WithPrice("$", static s => FailAsync(s.Fail), static s => FailAsync(s.Fail)),
        ["surrogate"] = new("""{"Grams":5}""", "\"5\"", static s => s.Surrogate(new(5)), static s => s.Surrogate(new(5))),
        ["attributed"] = new("[5]", JsonSize, static s => s.Attributed(new(5)), static s => s.Attributed(new(5))),
    };

    public static TheoryData<string> CaseNames => [.. Cases.Keys];

    /// <summary>The server reads what the client wrote, and the client reads the answer, so the server's record covers both.</summary>
    [Theory]
    [MemberData(nameof(CaseNames))]
    public async Task Call_OfEitherContract_HasItsOwnFormat(string name)
    {
        var known = Cases[name];
        foreach (var inner in (IRpcSerializer[])[MessagePackRpcSerializer.Default, WithOwnOptions()])
        {
            var recorder = new RecordingSerializer(inner);
            await using var host = await StartAsync(rpc => rpc.AddSerializer(recorder));

            await AssertSendsAsync(recorder, known.Plain, () => known.CallPlain(host.CreateClient<IPlainShop>()));
            await AssertSendsAsync(recorder, known.Json, () => known.CallJson(host.CreateClient<IJsonShop>()));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Marshaller_WhicheverContractIsUsedFirst_HasItsOwnFormat(bool plainIsFirst)
    {
        var serializer = WithOwnOptions();
        var order = new Order(Five, new("a"));
        (RpcMarshaller<Order> Marshaller, string Price)[] uses =
            [(PlainShopContract.MemberMethod.Request, Members), (JsonShopContract.MemberMethod.Request, Json)];

        foreach (var (marshaller, price) in plainIsFirst ? uses : uses.Reverse())
        {
            var bytes = new ArrayBufferWriter<byte>();
            marshaller.Write(serializer, bytes, order);
            Assert.Equal($$$"""{"Price":{{{price}}},"Address":{"City":"a"}}""", RecordingSerializer.Show(bytes.WrittenMemory));
            Assert.Equal(order, marshaller.Read(serializer, bytes.WrittenMemory));
        }
    }

    [Fact]
    public async Task Member_ThatOnlyJsonCarries_IsValidatedOnlyThere()
    {
        await using var host = await StartAsync(static rpc => rpc.AddValidation());

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => host.CreateClient<IJsonShop>().Validated(new()));
        await host.CreateClient<IPlainShop>().Validated(new());

        Assert.Equal(["value.Stars"], fault.ValidationErrors.Keys);
    }

    [Fact]
    public async Task Method_WithoutAContract_HasTheFormatOfTheProjectThatNamesIt()
    {
        var recorder = new RecordingSerializer(MessagePackRpcSerializer.Default);
        await using var host = await StartAsync(rpc =>
        {
            WithoutContract.MapEcho(rpc.AddSerializer(recorder));
            rpc.MapUnary<Price, Price>("json/Echo", static (price, _) => new(price));
        });

        await AssertSendsAsync(recorder, Members, () => WithoutContract.EchoAsync(host.Channel, Five).AsTask());
        await AssertSendsAsync(recorder, Json, () => host.Channel.CallAsync<Price, Price>("json/Echo", Five).AsTask());
    }

    [Fact]
    public async Task Topic_HasTheFormatOfTheProjectThatAddsIt()
    {
        await using var host = await StartAsync(WithoutContract.AddTopic);
        var topic = host.Services.GetRequiredService<IClusterTopic<Review>>();
        var received = topic.SubscribeAsync().FirstAsync(static item => !item.IsGap).AsTask();

        await topic.PublishAsync(new() { Text = "good", Stars = 5 });

        Assert.True((await received).Message is { Text: "good", Stars: 0 }, "Only JSON carries the stars.");
    }

    private static MessagePackRpcSerializer WithOwnOptions() => new(new MessagePackSerializer());

    private static Task<RpcTestHost> StartAsync(Action<IRpcNetBuilder> configure) => RpcTestHost.StartAsync(
        builder => configure(builder.Services.AddRpcNet().AddService<IPlainShop, Shop>().AddService<IJsonShop, Shop>()));

    private static async Task AssertSendsAsync(RecordingSerializer recorder, string expected, Func<Task> call)
    {
        recorder.Values.Clear();
        await call();
        Assert.Equal([expected], recorder.Values.Where(static value => value != "1").Distinct());
    }

    private static async Task StreamAsync(Func<IAsyncEnumerable<Price>, CancellationToken, IAsyncEnumerable<Price>> call) =>
        Assert.Equal(Five, await call(new[] { Five }.ToAsyncEnumerable(), default).SingleAsync());

    private static async Task FailAsync(Func<CancellationToken, Task> call) =>
        Assert.Equal(Five, (await Assert.ThrowsAsync<TooCheapException>(() => call(default))).Least);

    /// <param name="message">The message, with $ in place of the price.</param>
    private static Case WithPrice(string message, Func<IPlainShop, Task> plain, Func<IJsonShop, Task> json) =>
        new(message.Replace("$", Members, StringComparison.Ordinal), message.Replace("$", Json, StringComparison.Ordinal), plain, json);

    private sealed record Case(string Plain, string Json, Func<IPlainShop, Task> CallPlain, Func<IJsonShop, Task> CallJson);
}
