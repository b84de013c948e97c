using System.Text.Json;
using System.Text.Json.Nodes;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using OtherTeam;
using RpcNet.Descriptions;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Teams;

/// <summary>Descriptions, the tool's JSON, HTTP and OpenAPI, for two contracts that give the same types different formats.</summary>
public sealed class ContractFormatDoorTests(ContractFormatDoorTests.Fixture shops) : IClassFixture<ContractFormatDoorTests.Fixture>
{
    [Theory]
    [InlineData("teams.Plain", "Value", """{"amount":5}""")]
    [InlineData("teams.Json", "Value", """{"Amount":5}""")]
    [InlineData("teams.Plain", "Member", """{"price":{"amount":5},"address":{"city":"a"}}""")]
    [InlineData("teams.Json", "Member", """{"price":{"Amount":5},"address":{"city":"a"}}""")]
    [InlineData("teams.Plain", "Surrogate", """{"grams":5}""")]
    [InlineData("teams.Json", "Surrogate", "\"5\"")]
    [InlineData("teams.Plain", "Attributed", """{"width":5}""")]
    [InlineData("teams.Json", "Attributed", """{"Width":5}""")]
    public async Task Http_ShowsTheFormatOfTheContract(string service, string method, string value)
    {
        foreach (var site in new[] { shops.Deployment.Worker, shops.Deployment.Front })
        {
            Assert.Equal((200, value), await ShelfFixture.PostAsync(site, method, $$"""{"value":{{value}}}""", service));
        }
    }

    [Theory]
    [InlineData("teams.Plain", """{"least":{"amount":5}}""")]
    [InlineData("teams.Json", """{"least":{"Amount":5}}""")]
    public async Task Http_ShowsErrorsInTheFormatOfTheContract(string service, string data)
    {
        var (_, body) = await ShelfFixture.PostAsync(shops.Deployment.Front, "Fail", "{}", service);
        Assert.Equal(data, JsonElement.Parse(body).GetProperty("data").GetRawText());
    }

    [Theory]
    [InlineData("teams.Plain/Member", """{"Price":{"Amount":5},"Address":{"City":"a"}}""")]
    [InlineData("teams.Json/Member", """{"Price":{"Amount":5},"Address":{"City":"a"}}""")]
    [InlineData("teams.Plain/Surrogate", """{"Grams":5}""")]
    [InlineData("teams.Json/Surrogate", "\"5\"")]
    public async Task Description_OfBothContracts_LetsTheToolCallEither(string name, string value)
    {
        var method = (await RpcServerDescription.GetAsync(shops.Host.Channel, "teams.")).Methods.Single(m => m.FullName == name);

        var answer = await method.InvokeAsync(shops.Host.Channel, JsonElement.Parse($$"""{"value":{{value}}}""")).SingleAsync();

        Assert.Equal(value, answer.GetRawText());
    }

    [Fact]
    public async Task Description_DefinesATypeOnceForEachFormat()
    {
        var names = (await RpcServerDescription.GetAsync(shops.Host.Channel, "teams.")).Json.GetProperty("$defs")
            .EnumerateObject().Select(static definition => definition.Name).ToList();

        Assert.Equal(["Address", "Order", "Order2"], names.Where(static n => n[0] is 'A' || n.StartsWith("Or", StringComparison.Ordinal)).Order());
    }

    [Theory]
    [InlineData("teams.Plain", "amount")]
    [InlineData("teams.Json", "Amount")]
    public async Task OpenApi_OfBothContracts_HasTheFormatOfEach(string service, string member)
    {
        var document = JsonNode.Parse(await shops.Deployment.Front.Http.GetStringAsync("/openapi/v1.json"))!;

        var response = document["paths"]![$"/{service}/Member"]!["post"]!["responses"]!["200"]!["content"]!["application/json"]!;
        var order = Resolve(response["schema"]!)["properties"]!;

        Assert.Equal(member, Resolve(order["price"]!)["properties"]!.AsObject().Single().Key);
        Assert.Equal("#/components/schemas/OtherTeam.Address", (string?)order["address"]!["$ref"]);

        JsonNode Resolve(JsonNode schema) =>
            (string?)schema["$ref"] is { } path ? document["components"]!["schemas"]![path.Split('/')[^1]]! : schema;
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal Deployment Deployment { get; } = new()
        {
            Serve = Serve,
            MapWorker = Map,
            ConfigureFront = static builder =>
            {
                builder.Services.AddOpenApi().AddRpcClient<IPlainShop>(Deployment.Target);
                builder.Services.AddRpcClient<IJsonShop>(Deployment.Target);
            },
            MapFront = static app =>
            {
                Map(app);
                app.MapOpenApi();
            },
        };

        internal RpcTestHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await Deployment.StartAsync();
            Host = Deployment.Own(await RpcTestHost.StartAsync(static builder => Serve(builder.Services.AddRpcNet())));
        }

        public ValueTask DisposeAsync() => Deployment.DisposeAsync();

        private static void Serve(IRpcNetBuilder rpc) => rpc.AddService<IPlainShop, Shop>().AddService<IJsonShop, Shop>();

        private static void Map(WebApplication app)
        {
            app.MapRpcService<IPlainShop>();
            app.MapRpcService<IJsonShop>();
        }
    }
}
