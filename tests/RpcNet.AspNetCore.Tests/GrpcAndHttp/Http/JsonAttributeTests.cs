using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

[RpcService("doors.v1.Attributed")]
public interface IAttributed
{
    Task<JsonAttributeTests.Person> NameAsync(JsonAttributeTests.Person value, CancellationToken cancellationToken = default);

    Task<JsonAttributeTests.Choice> ChooseAsync(JsonAttributeTests.Choice value, CancellationToken cancellationToken = default);

    Task<JsonAttributeTests.Extended> ExtendAsync(JsonAttributeTests.Extended value, CancellationToken cancellationToken = default);

    Task<JsonAttributeTests.Feed> FeedAsync(JsonAttributeTests.Feed value, CancellationToken cancellationToken = default);

    Task<int> CountAsync([JsonAttributeTests.Known] IAsyncEnumerable<int> ids, CancellationToken cancellationToken = default);

    Task FindAsync([JsonAttributeTests.Known] int value, CancellationToken cancellationToken = default);
}

/// <summary>Naming policies, unions and asynchronous rules mean what they mean to ASP.NET Core.</summary>
public sealed class JsonAttributeTests
{
    [Fact(Timeout = 90_000)]
    public async Task NamingPolicy_OfATypeOrMember_GivesTheNamesOfSystemTextJson()
    {
        await using var deployment = await StartAsync();
        var json = JsonSerializer.Serialize(new Person("a", "b", "c", new() { ZipCode = 1, FloorNumber = 2 }), JsonSerializerOptions.Web);

        var (_, echo) = await PostAsync(deployment, "Name", json);

        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(json), JsonNode.Parse(echo)), echo);
    }

    [Fact(Timeout = 90_000)]
    public async Task Union_WithRpcJson_ArrivesAndIsValidated()
    {
        await using var deployment = await StartAsync();
        var client = deployment.Front.Services.GetRequiredService<IAttributed>();

        foreach (var choice in new Choice[] { "a", true, new Dog(3), default })
        {
            Assert.Equal(choice.Value, (await client.ChooseAsync(choice)).Value);
        }

        Assert.Equal((HttpStatusCode.OK, """{"Age":3}"""), await PostAsync(deployment, "Choose", """{"Age":3}"""));
        Assert.Equal((HttpStatusCode.OK, """{"choice":true}"""), await PostAsync(deployment, "Extend", """{"choice":true}"""));
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync(deployment, "Choose", """{"Age":30}""")).Status);
    }

    [Fact(Timeout = 90_000)]
    public async Task Names_OfATypeWithRpcJson_MatchInAnyCase()
    {
        await using var deployment = await StartAsync();

        Assert.Equal((HttpStatusCode.OK, """{"Age":3}"""), await PostAsync(deployment, "Choose", """{"age":3}"""));
    }

    [Fact(Timeout = 90_000)]
    public async Task Names_OfATypeWithRpcJson_ThatDifferOnlyInCase_StayApart()
    {
        const string Json = """{"Ticks":[{"e":"trade","E":5}]}""";
        await using var deployment = await StartAsync();

        Assert.Equal((HttpStatusCode.OK, Json), await PostAsync(deployment, "Feed", Json));
    }

    [Fact(Timeout = 90_000)]
    public async Task Union_WithCollidingKeys_IsRefused()
    {
        await using var deployment = await StartAsync();
        var keys = Enumerable.Range(1, 20_000).Select(static i => ((long)i << 32) | (uint)i);

        Assert.Equal(HttpStatusCode.OK, (await PostAsync(deployment, "Choose", "[1,2]")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync(deployment, "Choose", JsonSerializer.Serialize(keys))).Status);
    }

    [Fact(Timeout = 90_000)]
    public async Task AsyncRule_OfAnArgumentOrAnItem_IsAwaited()
    {
        await using var deployment = await StartAsync();
        var client = deployment.Front.Services.GetRequiredService<IAttributed>();

        await client.FindAsync(1);
        Assert.Equal("value: Unknown.", (await Assert.ThrowsAsync<RpcFaultException>(() => client.FindAsync(2))).Message);
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync(deployment, "Find", "2")).Status);
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => client.CountAsync(AsyncEnumerable.Range(1, 2)));
        Assert.Equal("ids[1]: Unknown.", fault.Message);
    }

    private static Task<Deployment> StartAsync() => new Deployment
    {
        Serve = static rpc => rpc.AddService<IAttributed, Attributed>().AddValidation(),
        MapWorker = static app => app.MapRpcService<IAttributed>(),
        ConfigureFront = static builder => builder.Services.AddRpcClient<IAttributed>(Deployment.Target),
    }.StartAsync();

    private static async Task<(HttpStatusCode Status, string Body)> PostAsync(Deployment deployment, string method, string value)
    {
        using var body = new StringContent($$"""{"value":{{value}}}""", null, "application/json");
        using var response = await deployment.Worker.Http.PostAsync($"/doors.v1.Attributed/{method}", body);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    [JsonNamingPolicy(JsonKnownNamingPolicy.SnakeCaseLower)]
    public sealed record Person(
        string? FirstName,
        [property: JsonNamingPolicy(JsonKnownNamingPolicy.KebabCaseUpper)] string? LastName,
        [property: JsonPropertyName("aka")] string? NickName,
        Home? HomeAddress);

    /// <summary>A derived type doesn't inherit the policy.</summary>
    [JsonNamingPolicy(JsonKnownNamingPolicy.SnakeCaseLower)]
    public abstract class Address
    {
        public int ZipCode { get; set; }
    }

    public sealed class Home : Address
    {
        public int FloorNumber { get; set; }
    }

    public sealed record Dog([Range(1, 9)] int Age);

    [RpcJson]
    public union Choice(string, bool, Dog, HashSet<long>);

    [RpcJson]
    public sealed record Feed(List<Tick> Ticks);

    public sealed record Tick([property: JsonPropertyName("e")] string Kind, [property: JsonPropertyName("E")] int Time);

    public sealed class Extended
    {
        public Choice Choice { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    public sealed class KnownAttribute : AsyncValidationAttribute
    {
        protected override ValidationResult? IsValid(object? value, ValidationContext context) => ValidationResult.Success;

        protected override async Task<ValidationResult?> IsValidAsync(object? value, ValidationContext context, CancellationToken token)
        {
            await Task.Yield();
            Assert.NotNull(context.GetRequiredService<IRpcContextAccessor>().Context);
            return value is 1 ? ValidationResult.Success : new("Unknown.");
        }
    }

    private sealed class Attributed : IAttributed
    {
        public Task<Person> NameAsync(Person value, CancellationToken cancellationToken) => Task.FromResult(value);

        public Task<Choice> ChooseAsync(Choice value, CancellationToken cancellationToken) => Task.FromResult(value);

        public Task<Extended> ExtendAsync(Extended value, CancellationToken cancellationToken) => Task.FromResult(value);

        public Task<Feed> FeedAsync(Feed value, CancellationToken cancellationToken) => Task.FromResult(value);

        public async Task<int> CountAsync(IAsyncEnumerable<int> ids, CancellationToken cancellationToken) =>
            await ids.CountAsync(cancellationToken);

        public Task FindAsync(int value, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
