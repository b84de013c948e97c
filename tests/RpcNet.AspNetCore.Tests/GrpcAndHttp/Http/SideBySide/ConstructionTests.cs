using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using Nerdbank.MessagePack;
using PolyType;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

/// <summary>A service gets the object that System.Text.Json builds from the request, whatever the type's own code does.</summary>
public sealed class ConstructionTests(ConstructionTests.Fixture doors) : IClassFixture<ConstructionTests.Fixture>
{
    [Theory]
    [InlineData("entity", """{"name":"a"}""")]
    [InlineData("entity", """{"name":"a","quantity":3}""")]
    [InlineData("entity", """{"name":"a","quantity":-1}""")]
    [InlineData("entity", """{"name":" ","isActive":false}""")]
    [InlineData("marked", """{"age":7}""")]
    [InlineData("marked", """{"age":-1}""")]
    [InlineData("hidden", """{"name":"a","limit":900}""")]
    [InlineData("line", """{"price":10,"quantity":3,"total":1}""")]
    [InlineData("line", """{"price":10,"quantity":-1}""")]
    [InlineData("line", """{"price":10,"title":"A","slug":"b"}""")]
    [InlineData("line", """{"price":10,"slug":"b","title":"A"}""")]
    [InlineData("login", """{"password":"x"}""")]
    [InlineData("pin", """{"code":"x"}""")]
    [InlineData("pin", """{"tags":["a"]}""")]
    [InlineData("item", """{"name":"a"}""")]
    [InlineData("shaped", """[{"name":"a"},{"name":"b","key":"c"}]""")]
    [InlineData("pair", """{"key":{"code":"x"},"value":{"name":"a"}}""")]
    [InlineData("mails", """[{"text":"a"},{"text":"b"},{"text":"a"},{"text":"a"}]""")]
    [InlineData("pins", """[{"code":"a"},{"code":"a"}]""")]
    [InlineData("notified", """{"count":2}""")]
    [InlineData("size", """{"width":2}""")]
    [InlineData("converted", """{"code":"7"}""")]
    [InlineData("injected", """{"name":"a"}""")]
    [InlineData("secret", """{"text":"x"}""")]
    [InlineData("order", """{"lines":["b","a"],"prices":{"A":1},"ship":{"code":"x"}}""")]
    [InlineData("order", """{"lines":["a","b","c"]}""")]
    [InlineData("order", """{"lines":[]}""")]
    [InlineData("base", """{"code":"x"}""")]
    [InlineData("base", """{"$type":"derived","code":"x"}""")]
    public async Task Request_GivesTheObjectOfSystemTextJson(string member, string value)
    {
        var json = $$"""{"{{member}}":{{value}}}""";
        var expected = member switch
        {
            // System.Text.Json can't read these. They have no code that a caller could bypass.
            "converted" => (200, "7 True"),
            "injected" => (200, "a"),
            _ => Read(json),
        };

        foreach (var door in new[] { doors.Deployment.Worker, doors.Deployment.Front })
        {
            Assert.Equal(expected, await ShowAsync(door, json));
        }
    }

    /// <summary>A front end makes an ordinary call with the object, so its worker runs every setter.</summary>
    [Theory]
    [InlineData("guarded", """{"name":" a "}""")]
    [InlineData("guarded", """{"name":"a","quantity":0}""")]
    [InlineData("guarded", """{"quantity":2,"size":500}""")]
    [InlineData("guarded", """{"name":"a","change":{"name":" b "}}""")]
    [InlineData("patch", """{"name":" a "}""")]
    [InlineData("patch", """{"email":null}""")]
    [InlineData("library", """{"part":{"name":" a "}}""")]
    [InlineData("aggregate", """{"parts":[{"name":"b"},{"name":"a","change":{"email":"c"}}]}""")]
    public async Task RequestForLocalService_WithoutAMember_DoesNotRunItsSetter(string member, string value)
    {
        var json = $$"""{"{{member}}":{{value}}}""";

        Assert.Equal(Read(json), await ShowAsync(doors.Deployment.Worker, json));
    }

    [Fact]
    public async Task Request_ForTypeWithCode_KeepsComparers_AndFillsHiddenMembers()
    {
        var json = """{"value":{"name":" a ","limits":{"A":1},"owner":"x","tenant":"y","codes":["A"],"notes":{"A":1}}}""";

        foreach (var door in new[] { doors.Deployment.Worker, doors.Deployment.Front })
        {
            Assert.Equal((200, "\"a True 0 0 True True\""), await ShelfFixture.PostAsync(door, "Apply", json, "doors.v1.Built"));
        }
    }

    [Fact]
    public async Task Request_NearTheSizeLimit_IsAccepted()
    {
        var name = new string('a', (4 << 20) - 1000);
        var json = JsonSerializer.Serialize(new { value = new { entity = new { name } } });

        var (status, body) = await ShelfFixture.PostAsync(doors.Deployment.Worker, "Measure", json, "doors.v1.Built");

        Assert.Equal((200, $"{name.Length}"), (status, body));
    }

    private static async Task<(int, string?)> ShowAsync(Site door, string json)
    {
        var (status, body) = await ShelfFixture.PostAsync(door, "Show", $$"""{"value":{{json}}}""", "doors.v1.Built");
        return (status, status == 200 ? JsonElement.Parse(body).GetString() : null);
    }

    private static (int, string?) Read(string json)
    {
        try
        {
            return (200, $"{JsonSerializer.Deserialize<Built>(json, JsonSerializerOptions.Web)}");
        }
        catch (ArgumentException)
        {
            return (400, null);
        }
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal Deployment Deployment { get; } = new()
        {
            Serve = static rpc => rpc.AddService<IBuilt, Service>(),
            MapWorker = static app => app.MapRpcService<IBuilt>(),
            ConfigureFront = static builder => builder.Services.AddRpcClient<IBuilt>(Deployment.Target),
            MapFront = static app => app.MapRpcService<IBuilt>(),
        };

        public async ValueTask InitializeAsync() => await Deployment.StartAsync();

        public ValueTask DisposeAsync() => Deployment.DisposeAsync();
    }

    private sealed class Service : IBuilt
    {
        public Task<string> Show(Built value) => Task.FromResult($"{value}{value.Injected?.Name}");

        public Task<string> Apply(BuiltSettings value) => Task.FromResult($"{value}");

        public Task<int> Measure(Built value) => Task.FromResult(value.Entity!.Name!.Length);
    }
}

[RpcService("doors.v1.Built")]
public interface IBuilt
{
    Task<string> Show(Built value);

    Task<string> Apply(BuiltSettings value);

    Task<int> Measure(Built value);
}

#pragma warning disable RPCNET039 // These types change their values on purpose.

public sealed class Built
{
    public BuiltEntity? Entity { get; set; }

    public BuiltMarked? Marked { get; set; }

    public BuiltHidden? Hidden { get; set; }

    public BuiltLine? Line { get; set; }

    public BuiltLogin? Login { get; set; }

    public BuiltPin? Pin { get; set; }

    public BuiltNotified? Notified { get; set; }

    public BuiltSize? Size { get; set; }

    public BuiltConverted? Converted { get; set; }

    public BuiltInjected? Injected { get; set; }

    public BuiltGuarded? Guarded { get; set; }

    public BuiltPatch? Patch { get; set; }

    public BuiltSecret? Secret { get; set; }

    public BuiltOrder? Order { get; set; }

    public BuiltParent? Base { get; set; }

    public BuiltAggregate? Aggregate { get; set; }

    public BuiltItem? Item { get; set; }

    public HashSet<BuiltMail>? Mails { get; set; }

    public HashSet<BuiltPin>? Pins { get; set; }

    public BuiltByLibrary? Library { get; set; }

    public BuiltShaped? Shaped { get; set; }

    public KeyValuePair<BuiltPin, BuiltEntity>? Pair { get; set; }

    public override string ToString() => $"{Entity}{Marked}{Hidden}{Line}{Login}{Pin}{Notified}{Size}{Converted}{Guarded}{Patch}"
        + $"{Secret}{Order}{Base}{Aggregate}{Item}{string.Concat(Shaped ?? [])}{Pair}{Mails?.Count}{Pins?.Count}{Library?.Part}";
}

public sealed record BuiltMail(string Text)
{
    public string Text { get; } = Text.Trim();
}

public sealed class BuiltByLibrary
{
    public BuiltGuarded? Part { get; set; }

    [PropertyShape]
    private UnusedDataPacket? Unknown { get; set; }
}

/// <summary>Nerdbank.MessagePack reads this type and its items.</summary>
[GenerateShape]
[TypeShape(Kind = TypeShapeKind.Enumerable)]
public sealed partial class BuiltShaped : List<BuiltItem>;

public sealed class BuiltItem : IJsonOnDeserialized
{
    public string Name { get; set; } = "";

    public string? Key { get; set; }

    public void OnDeserialized() => Key ??= Name.ToUpperInvariant();

    public override string ToString() => $"{Name} {Key}";
}

public sealed class BuiltEntity
{
    public BuiltEntity(string? name, int quantity = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(quantity);
        (Name, Quantity, IsActive) = (string.IsNullOrWhiteSpace(name) ? null : name, quantity, true);
    }

    private BuiltEntity()
    {
    }

    public string? Name { get; private set; } = "unnamed";

    public int Quantity { get; private set; }

    public bool IsActive { get; set; }

    public override string ToString() => $"{Name ?? "null"} {Quantity} {IsActive}";
}

public sealed class BuiltMarked
{
    public BuiltMarked()
    {
    }

    [JsonConstructor]
    public BuiltMarked(int age)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(age);
        Age = age;
    }

    public int Age { get; set; }

    public override string ToString() => $"{Age}";
}

public sealed class BuiltHidden(string name, int limit)
{
    [JsonConstructor]
    public BuiltHidden(string name)
        : this(name, 100)
    {
    }

    public string Name { get; } = name;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
    public int Limit { get; } = limit;

    public override string ToString() => $"{Name} {Limit}";
}

public sealed class BuiltLine
{
    public BuiltLine(decimal price) => (Price, Quantity) = (price, 1);

    private BuiltLine()
    {
    }

    public decimal Price { get; private set; }

    public int Quantity
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            (field, Total) = (value, Price * value);
        }
    }

    public decimal Total { get; private set; }

    public string Title { get; set => (field, Slug) = (value, value.ToLowerInvariant()); } = "";

    public string Slug { get; set; } = "";

    public override string ToString() => $"{Quantity} {Total} {Title} {Slug}";
}

public sealed class BuiltLogin(string password)
{
    public string Password { get; } = "hash:" + password;

    public override string ToString() => Password;
}

public sealed class BuiltPin
{
    public string Code { get; set => field = "hash:" + value; } = "";

    public List<string> Tags { get; set => field = value.ConvertAll(static tag => "#" + tag); } = [];

    public override string ToString() => Code + string.Concat(Tags);
}

public sealed class BuiltNotified : IJsonOnDeserializing, IJsonOnDeserialized
{
    public int Count { get; set; }

    public int Before { get; private set; }

    public int After { get; private set; }

    public void OnDeserializing() => Before = Count + 1;

    public void OnDeserialized() => After = Count + 1;

    public override string ToString() => $"{Before} {After}";
}

public struct BuiltSize(string text)
{
    public int Width { get; set; } = text.Length;

    public override readonly string ToString() => $"{Width}";
}

public sealed class BuiltConverted
{
    public BuiltConverted(int code) => (Code, IsBuilt) = (code, true);

    private BuiltConverted()
    {
    }

    [MessagePackConverter(typeof(TextConverter))]
    public int Code { get; private set; }

    public bool IsBuilt { get; private set; }

    public override string ToString() => $"{Code} {IsBuilt}";

    public sealed class TextConverter : MessagePackConverter<int>
    {
        public override int Read(ref MessagePackReader reader, SerializationContext context) => reader.ReadString()![0] - '0';

        public override void Write(ref MessagePackWriter writer, in int value, SerializationContext context) => writer.Write($"{value}");
    }
}

public sealed class BuiltInjected
{
    public BuiltInjected(TimeProvider time) => Name = $"{time.GetUtcNow()}";

    private BuiltInjected()
    {
    }

    public string Name { get; set; } = "";
}

public sealed class BuiltGuarded
{
    public string Name { get; set => field = value.Trim(); } = "";

    public int Quantity { get; set => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value)); }

    public int Size { get; set => field = Math.Clamp(value, 1, 100); }

    public Address Home { get; set; } = new();

    public BuiltPatch? Change { get; set; }

    public override string ToString() => $"{Name} {Quantity} {Size} {Home.Street ?? "null"} {Change}";

    public sealed class Address
    {
        public string Street { get; init; } = null!;
    }
}

public sealed class BuiltPatch
{
    public string? Name { get; set => (field, HasName) = (value?.Trim(), true); }

    public string? Email { get; set => (field, HasEmail) = (value, true); }

    [JsonIgnore]
    [IgnoreDataMember]
    public bool HasName { get; private set; }

    [JsonIgnore]
    [IgnoreDataMember]
    public bool HasEmail { get; private set; }

    public override string ToString() => $"{Name} {HasName} {HasEmail}";
}

public sealed class BuiltAggregate : IJsonOnDeserialized
{
    public BuiltAggregate(List<BuiltGuarded> parts) => Parts.AddRange(parts);

    private BuiltAggregate()
    {
    }

    public List<BuiltGuarded> Parts { get; private set; } = [];

    [JsonIgnore]
    [IgnoreDataMember]
    public bool IsSorted { get; private set; }

    public void OnDeserialized()
    {
        Parts.Sort(static (a, b) => string.CompareOrdinal(a.Name, b.Name));
        IsSorted = true;
    }

    public override string ToString() => $"{string.Join(',', Parts)} {IsSorted}";
}

public sealed class BuiltSettings(
    string tenant, [UseComparer(typeof(StringComparer), nameof(StringComparer.OrdinalIgnoreCase))] HashSet<string> codes)
{
    private Dictionary<string, int> _notes = new(StringComparer.OrdinalIgnoreCase);

    public Dictionary<string, int> Notes { get => _notes; set => _notes = value ?? []; }

    public HashSet<string> Codes { get; } = codes;

    public string Name { get; set => field = value.Trim(); } = "";

    public Dictionary<string, int> Limits { get; set; } = new(StringComparer.OrdinalIgnoreCase);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
    public required string Owner { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
    public string Tenant { get; } = tenant;

    public override string ToString() =>
        $"{Name} {Limits.ContainsKey("a")} {Owner.Length} {Tenant.Length} {Codes.Contains("a")} {Notes.ContainsKey("a")}";
}

public sealed class BuiltSecret
{
    public string Text { get; set => (field, IsLong) = ("hash:" + value, value.Length > 3); } = "";

    public bool IsLong { get; private set; }

    public override string ToString() => $"{Text} {IsLong}";
}

[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
public sealed class BuiltOrder : IJsonOnDeserialized
{
    public List<string> Lines { get; } = [];

    public Dictionary<string, int> Prices { get; } = new(StringComparer.OrdinalIgnoreCase);

    public BuiltPin Ship { get; } = new();

    public string Summary { get; private set; } = "";

    public void OnDeserialized()
    {
        Lines.Sort(StringComparer.Ordinal);
        Summary = Lines.Count is 1 or 2 ? $"{Prices.ContainsKey("a")} {Ship}" : throw new ArgumentException("An order has 1 or 2 lines.");
    }

    public override string ToString() => $"{string.Join(',', Lines)} {Prices.ContainsKey("a")} {Ship} {Summary}";
}

[JsonDerivedType(typeof(BuiltDerived), "derived")]
public class BuiltParent
{
    public string Code { get; set => field = "hash:" + value; } = "";

    public int Level { get; set; }

    public override string ToString() => $"{GetType().Name} {Code}";
}

public sealed class BuiltDerived : BuiltParent;
