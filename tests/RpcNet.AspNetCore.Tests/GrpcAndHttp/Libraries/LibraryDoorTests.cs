using System.Text.Json;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using RpcNet.Descriptions;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

public sealed class LibraryDoorTests(LibraryDoorTests.Fixture depot) : IClassFixture<LibraryDoorTests.Fixture>
{
    private const string Service = "doors.v1.Depot";

    [Theory]
    [InlineData("Json", """{"item_count":2}""", null)]
    [InlineData("Untyped", """{"a":[1.10,null,"b"]}""", null)]
    [InlineData("Untyped", """["Int64",1]""", null)]
    [InlineData("Untyped", "null", null)]
    [InlineData("Untyped", "\"typed\"", """{"a":["2020-01-02"],"b":[1,null,1.5]}""")]
    public async Task Value_OverHttpAndWithTheTool_HasPlainJson(string method, string value, string? answer)
    {
        Assert.Equal(answer ?? value, await PostAsync(method, value));
        Assert.Equal(answer ?? value, await CallAsync(method, value));
    }

    [Fact]
    public async Task Protobuf_ShownAsJsonAndSentAgain_IsEqual()
    {
        foreach (var send in new[] { PostAsync, CallAsync })
        {
            var shown = await send("Protobuf", """{"y":"full"}""");
            Assert.Contains("\"equal\"", await send("Protobuf", shown), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Protobuf_Example_IsAccepted()
    {
        var method = await DescribeAsync("Protobuf");
        Assert.NotNull(Wire.Read<Parcel>(method.WriteRequest(JsonElement.Parse(method.CreateExampleRequest()!)).ToArray()));
    }

    [Fact]
    public async Task Protobuf_WithAnyByteChanged_IsShownOrRefused()
    {
        var method = await DescribeAsync("Protobuf");
        var bytes = Wire.Write(ProtobufTests.Full);
        for (var i = 0; i < bytes.Length; i++)
        {
            byte[] changed = [.. bytes[..i], (byte)~bytes[i], .. bytes[(i + 1)..]];
            var error = Record.Exception(() => method.ReadOutput(changed));
            Assert.True(error is null or RpcFaultException, $"{error}");
        }
    }

    [Theory]
    [InlineData("Json", """{"item_count":10}""", "between 1 and 9")]
    [InlineData("Json", """{"item_count":"a"}""", "item_count")]
    [InlineData("Protobuf", """{"y":"","z":{}}""", "oneof")]
    public async Task Value_ThatIsInvalid_IsABadRequest(string method, string value, string error)
    {
        var (status, body) = await ShelfFixture.PostAsync(depot.Deployment.Worker, method, $$"""{"value":{{value}}}""", Service);
        Assert.Equal(400, status);
        Assert.Contains(error, body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DeclaredError_WithSuchMembers_Arrives()
    {
        var lost = await Assert.ThrowsAsync<LostException>(() => depot.Host.Channel.CreateClient<IDepot>().Fail(default));
        Assert.Equal([new WithOneof { Second = 0 }, new Waybill(2), (short)3], new[] { lost.Parcel, lost.Waybill, lost.Detail });
        var (_, body) = await ShelfFixture.PostAsync(depot.Deployment.Front, "Fail", "{}", Service);
        Assert.Contains("""{"text":"","second":0}""", body, StringComparison.Ordinal);
        Assert.Contains("""{"item_count":2}""", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OpenApi_OfSuchTypes_HasTheirMembers()
    {
        var document = JsonSerializer.Serialize(JsonElement.Parse(await depot.Deployment.Front.Http.GetStringAsync("/openapi/v1.json")));
        Assert.Contains("""{"item_count":{"type":"integer"}""", document, StringComparison.Ordinal);
        Assert.Contains("\"typeUrl\"", document, StringComparison.Ordinal);
    }

    private async Task<string> PostAsync(string method, string value) =>
        (await ShelfFixture.PostAsync(depot.Deployment.Front, method, $$"""{"value":{{value}}}""", Service)).Body;

    private async Task<string> CallAsync(string method, string value)
    {
        var answers = (await DescribeAsync(method)).InvokeAsync(depot.Host.Channel, JsonElement.Parse($$"""{"value":{{value}}}"""));
        return (await answers.SingleAsync()).GetRawText();
    }

    private async Task<RpcMethodDescription> DescribeAsync(string method) =>
        (await RpcServerDescription.GetAsync(depot.Host.Channel, $"{Service}/{method}")).Methods.Single();

    public sealed class Fixture : IAsyncLifetime
    {
        internal Deployment Deployment { get; } = new()
        {
            Serve = static rpc => rpc.AddValidation().AddService<IDepot, Depot>(),
            MapWorker = static app => app.MapRpcService<IDepot>(),
            ConfigureFront = static builder => builder.Services.AddOpenApi().AddRpcClient<IDepot>(Deployment.Target),
            MapFront = static app =>
            {
                app.MapRpcService<IDepot>();
                app.MapOpenApi();
            },
        };

        internal RpcTestHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await Deployment.StartAsync();
            Host = Deployment.Own(await RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet().AddService<IDepot, Depot>()));
        }

        public ValueTask DisposeAsync() => Deployment.DisposeAsync();
    }
}
