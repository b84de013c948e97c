using System.Text.Json;
using System.Text.Json.Serialization;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using PolyType;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

public sealed class SettableMemberTests(SettableMemberTests.Fixture doors) : IClassFixture<SettableMemberTests.Fixture>
{
    private const string Json = """
        {"$type":"AdminAccount","name":"Eve","role":"admin","credit":900,"groups":["root"],"notes":["n"],"level":9,"secret":"s","home":{"name":"h","role":"admin"}}
        """;

    public static TheoryData<string, Type> Types => new()
    {
        { "Guarded", typeof(GuardedAccount) },
        { "Opened", typeof(OpenedAccount) },
        { "Constructed", typeof(ConstructedAccount) },
        { "Overloaded", typeof(OverloadedAccount) },
        { "Marked", typeof(MarkedAccount) },
        { "Extended", typeof(ExtendedAccount) },
        { "Derived", typeof(UserAccount) },
    };

    [Theory]
    [MemberData(nameof(Types))]
    public async Task Request_SetsWhatSystemTextJsonSets(string method, Type type)
    {
        var expected = JsonSerializer.Deserialize(Json, type, JsonSerializerOptions.Web)!.ToString();

        foreach (var door in new[] { doors.Deployment.Worker, doors.Deployment.Front })
        {
            var (status, body) = await ShelfFixture.PostAsync(door, method, $$"""{"value":{{Json}}}""", "doors.v1.Accounts");

            Assert.Equal((200, JsonSerializer.Serialize(expected)), (status, JsonSerializer.Serialize(JsonElement.Parse(body))));
        }
    }

    [Theory]
    [InlineData("Amount", """{"credit":900}""")]
    [InlineData("Wallet", """{"amount":{"credit":900}}""")]
    public async Task Struct_WithOneConstructor_GetsItsValues(string method, string value) =>
        Assert.Equal((200, "\"900\""), await PostAsync(method, value));

    [Theory]
    [InlineData("""{"role":"admin"}""")]
    [InlineData("{}")]
    public async Task Type_WithoutAConstructorForJson_IsRefused(string value)
    {
        var (status, body) = await PostAsync("Closed", value);

        Assert.Equal(400, status);
        Assert.Contains("no constructor for JSON", body);
    }

    [Fact]
    public async Task Default_OfAMemberThatCannotBeSet_IsNewForEachRequest() =>
        Assert.NotEqual(await PostAsync("Id", "{}"), await PostAsync("Id", "{}"));

    private async Task<(int, string)> PostAsync(string method, string value) =>
        await ShelfFixture.PostAsync(doors.Deployment.Front, method, $$"""{"value":{{value}}}""", "doors.v1.Accounts");

    public sealed class Fixture : IAsyncLifetime
    {
        internal Deployment Deployment { get; } = new()
        {
            Serve = static rpc => rpc.AddService<IAccounts, Accounts>(),
            MapWorker = static app => app.MapRpcService<IAccounts>(),
            ConfigureFront = static builder => builder.Services.AddRpcClient<IAccounts>(Deployment.Target),
            MapFront = static app => app.MapRpcService<IAccounts>(),
        };

        public async ValueTask InitializeAsync() => await Deployment.StartAsync();

        public ValueTask DisposeAsync() => Deployment.DisposeAsync();
    }

    private sealed class Accounts : IAccounts
    {
        public Task<string> Guarded(GuardedAccount value) => Show(value);

        public Task<string> Opened(OpenedAccount value) => Show(value);

        public Task<string> Constructed(ConstructedAccount value) => Show(value);

        public Task<string> Overloaded(OverloadedAccount value) => Show(value);

        public Task<string> Marked(MarkedAccount value) => Show(value);

        public Task<string> Extended(ExtendedAccount value) => Show(value);

        public Task<string> Closed(ClosedAccount value) => Show(value.Role);

        public Task<string> Amount(AccountAmount value) => Show(value.Credit);

        public Task<string> Derived(UserAccount value) => Show(value);

        public Task<string> Wallet(ExtendedAccount value) => Show(value.Amount.Credit);

        public Task<string> Id(OverloadedAccount value) => Show(value.Id);

        private static Task<string> Show(object value) => Task.FromResult($"{value}");
    }
}

[RpcService("doors.v1.Accounts")]
public interface IAccounts
{
    Task<string> Guarded(GuardedAccount value);

    Task<string> Opened(OpenedAccount value);

    Task<string> Constructed(ConstructedAccount value);

    Task<string> Overloaded(OverloadedAccount value);

    Task<string> Marked(MarkedAccount value);

    Task<string> Extended(ExtendedAccount value);

    Task<string> Closed(ClosedAccount value);

    Task<string> Amount(AccountAmount value);

    Task<string> Derived(UserAccount value);

    Task<string> Wallet(ExtendedAccount value);

    Task<string> Id(OverloadedAccount value);
}

[JsonDerivedType(typeof(AdminAccount))]
public record UserAccount(string Name);

public sealed record AdminAccount(string Name, int Level) : UserAccount(Name);

public sealed class GuardedAccount
{
    public string Name { get; set; } = "";

    public string Role { get; private set; } = "user";

    public int Credit { get; } = 5;

    public int Level { get; internal set; }

    public List<string> Groups { get; } = [];

    public GuardedAccount? Home { get; init; }

    [PropertyShape]
    private string Secret { get; set; } = "none";

    public override string ToString() => $"{Name} {Role} {Credit} {Level} {Groups.Count} {Secret} ({Home})";
}

public sealed class OpenedAccount
{
    [JsonInclude]
    public string Role { get; private set; } = "user";

    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public List<string> Notes { get; } = [];

    public List<string> Groups { get; } = [];

    public override string ToString() => $"{Role} {Notes.Count} {Groups.Count}";
}

public sealed class ConstructedAccount(string name)
{
    public string Name { get; } = name;

    public string Role { get; private set; } = "user";

    public override string ToString() => $"{Name} {Role}";
}

public sealed class OverloadedAccount(Guid id, string role, int credit)
{
    public OverloadedAccount()
        : this(Guid.NewGuid(), "user", 5)
    {
    }

    public Guid Id { get; } = id;

    public string Name { get; set; } = "";

    public string Role { get; } = role;

    public int Credit { get; } = credit;

    public override string ToString() => $"{Name} {Role} {Credit}";
}

public sealed class MarkedAccount(string name, int credit)
{
    [JsonConstructor]
    public MarkedAccount(string name)
        : this(name.ToUpperInvariant(), 100)
    {
    }

    public string Name { get; } = name;

    public int Credit { get; } = credit;

    public override string ToString() => $"{Name} {Credit}";
}

/// <summary>System.Text.Json itself reads a type with extension data.</summary>
public sealed class ExtendedAccount
{
    public string Role { get; private set; } = "user";

    public AccountAmount Amount { get; set; }

    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Others { get; set; }

    public override string ToString() => Role;
}

public sealed class ClosedAccount
{
    private ClosedAccount(string role) => Role = role;

    public string Role { get; }
}

public readonly struct AccountAmount(int credit)
{
    public int Credit { get; } = credit;
}
