using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using PolyType;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

[RpcService("doors.v1.Shelf")]
public interface IShelf
{
    Task<Converted> CopyAsync(Converted value);

    Task<Awkward> KeepAsync(Awkward value);

    Task<Endless> LoopAsync(Endless? value);

    [RpcError<RawException>]
    IAsyncEnumerable<Raw> PrintAsync(string text, bool fails = false);

    Task<string> FindAsync(OrderId id, OrderId[] others, Cell cell, Stream content);

    Task<Stream?> OpenAsync(int length);

    IAsyncEnumerable<byte[]> SplitAsync();

    Task<int> CountAsync(Many many);

    Task<Tree> GrowAsync(Tree tree);
}

public sealed record Point(int X, string? Label = null);

public enum Phase
{
    NotStarted,
    InProgress,
}

[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Dog), "dog")]
[JsonDerivedType(typeof(Cat), 2)]
[DerivedTypeShape(typeof(Dog))]
[DerivedTypeShape(typeof(Cat))]
public record Pet(string Name);

public sealed record Dog(string Name, int Tricks) : Pet(Name);

public sealed record Cat(string Name) : Pet(Name);

/// <summary>Members whose JSON is that of System.Text.Json.</summary>
public sealed class Converted
{
    [JsonConverter(typeof(PassingConverter<Point>))]
    public Point? Passed { get; set; }

    [JsonConverter(typeof(PassingConverter<int>))]
    public int? PassedNumber { get; set; }

    [JsonConverter(typeof(PassingConverter<Pet>))]
    public Pet? PassedPet { get; set; }

    [JsonConverter(typeof(PassingConverter<List<OrderId>>))]
    public List<OrderId>? PassedIds { get; set; }

    [JsonConverter(typeof(WrappingConverter))]
    public Point? Wrapped { get; set; }

    [JsonConverter(typeof(WrappingConverter))]
    public double? WrappedNumber { get; set; }

    [JsonConverter(typeof(UnixTimeConverter))]
    public DateTime? Time { get; set; }

    [JsonConverter(typeof(DashConverter))]
    public string? Dash { get; set; }

    [JsonConverter(typeof(ZeroConverter))]
    public int Zero { get; set; }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    public Phase Named { get; set; }

    [JsonConverter(typeof(JsonStringEnumConverterInSnakeCase))]
    public Phase? Snake { get; set; }

    [JsonConverter(typeof(JsonNumberEnumConverter<Phase>))]
    public Phase Numbered { get; set; }

    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.WriteAsString)]
    public long Quoted { get; set; }

    public OrderId? Id { get; set; }

    public Dictionary<Cell, Cell?>? ByCell { get; set; }

    public List<Pet?>? Pets { get; set; }
}

/// <summary>Members that System.Text.Json refuses, or that have another JSON there.</summary>
public sealed class Awkward
{
    public Dictionary<OrderId, int>? ById { get; set; }

    public Shape? Shape { get; set; }

    public Measured? Measured { get; set; }

    public System.Numerics.BigInteger Huge { get; set; }

    public Http.Payment? Payment { get; set; }

    public Formula? Formula { get; set; }

    [JsonConverter(typeof(Http.MaskConverter))]
    public List<string>? Masked { get; set; }

    [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
    public int Quoted { get; set; }
}

[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(Ring), "ring")]
[JsonDerivedType(typeof(Box), "box")]
public abstract record Shape;

public sealed record Ring(string Type) : Shape;

public sealed record Box([property: JsonPropertyName("Type")] int Size) : Shape;

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed record Measured(double Ratio = double.NaN);

[DerivedTypeShape(typeof(Constant))]
[DerivedTypeShape(typeof(Sum))]
public abstract record Term;

public sealed record Constant(int Value) : Term;

public sealed record Sum(Term Left, Term Right) : Term;

public sealed record Formula([property: JsonIgnore, PropertyShape] Term Hidden);

public sealed record Raw([property: JsonConverter(typeof(RawConverter))] string Json);

public sealed class RawException(Raw raw) : Exception("Raw")
{
    public Raw Raw { get; } = raw;
}

[TypeShape(Marshaler = typeof(Marshaler))]
public sealed class Tree(List<Tree> children)
{
    public sealed class Marshaler : IMarshaler<Tree, List<Tree>>
    {
        public List<Tree>? Marshal(Tree? value) => value?.Children;

        public Tree? Unmarshal(List<Tree>? value) => value is null ? null : new(value);
    }

    public List<Tree> Children => children;
}

/// <summary>Lists whose elements are much larger than their JSON.</summary>
public sealed class Many
{
    public List<Wide>? Required { get; set; }

    public List<Optional>? Optional { get; set; }

    public List<Defaulted>? Defaulted { get; set; }

    public List<Hidden>? Hidden { get; set; }

    public List<Initialized>? Initialized { get; set; }

    public List<BlankPage>? Pages { get; set; }

    public List<TitledPage>? Titled { get; set; }

    public TitledPage[,]? Grid { get; set; }

    public List<List<Wide>>? Nested { get; set; }

    public Dictionary<int, Wide>? ByKey { get; set; }

    public List<ConcurrentDictionary<int, int>>? Maps { get; set; }

    public List<(decimal, decimal, decimal, decimal, decimal, decimal, decimal)?>? Structs { get; set; }

    public Bundle? Library { get; set; }

    public List<Extensible>? Extensible { get; set; }

    public double[]? Numbers { get; set; }

    public List<Point>? Points { get; set; }

    public List<JsonElement>? Values { get; set; }

    [JsonConverter(typeof(ForgivingConverter<List<Initialized>>))]
    public List<Initialized>? Forgiven { get; set; }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("RpcNet", "RPCNET039", Justification = "The length is the value.")]
    public int Reserved { get; set => field = new byte[value].Length; }
}

public sealed record Wide(
    string? First, string? Second, string? Third, string? Fourth, string? Fifth, string? Sixth, string? Seventh, string? Eighth,
    decimal? A, decimal? B, decimal? C, decimal? D, decimal? E, decimal? F, decimal? G, decimal? H);

public sealed record Optional(decimal? A = null, decimal? B = null, decimal? C = null, decimal? D = null, decimal? E = null);

public sealed class Defaulted
{
    private static readonly string Long = new('a', 10_000);

    public string Text { get; set; } = Long;
}

public sealed record Hidden([property: JsonIgnore, PropertyShape] Wide Secret);

public sealed class BlankPage
{
    public byte[] Pixels { get; set; } = new byte[8192];
}

/// <summary>Its setter makes the HTTP door build each object while it converts the JSON.</summary>
public sealed class TitledPage
{
    public byte[] Pixels { get; set; } = new byte[8192];

    public string Title { get; set => field = value.Trim(); } = "";
}

public sealed class Initialized
{
    public byte[] Buffer { get; set; } = new byte[4096];
}

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed record Bundle(List<Part> Parts);

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed record Part(decimal? A, decimal? B, decimal? C, decimal? D, decimal? E, decimal? F, decimal? G, decimal? H);

public sealed class Extensible
{
    public string Text { get; set; } = new('a', 1000);

    [JsonExtensionData]
    public Dictionary<string, JsonElement>? More { get; set; }
}

public sealed class Shelf : IShelf
{
    public Task<Converted> CopyAsync(Converted value) => Task.FromResult(value);

    public Task<Awkward> KeepAsync(Awkward value) => Task.FromResult(value);

    public Task<Endless> LoopAsync(Endless? value) => Task.FromResult(new Endless(1));

    public async IAsyncEnumerable<Raw> PrintAsync(string text, bool fails)
    {
        await Task.Yield();
        yield return fails ? throw new RawException(new Raw(text)) : new Raw(text);
    }

    public Task<string> FindAsync(OrderId id, OrderId[] others, Cell cell, Stream content) =>
        Task.FromResult($"{id.Value} {others.Sum(static o => o.Value)} {cell.Y}");

    public Task<Stream?> OpenAsync(int length) => Task.FromResult<Stream?>(length < 0 ? null : new MemoryStream(new byte[length]));

    public IAsyncEnumerable<byte[]> SplitAsync() => new byte[][] { [], [0] }.ToAsyncEnumerable();

    public Task<int> CountAsync(Many many) =>
        Task.FromResult(many.Numbers?.Length ?? many.Points?.Count ?? many.Required?.Count ?? many.Forgiven?.Count ?? 0);

    public Task<Tree> GrowAsync(Tree tree) => Task.FromResult(tree);
}
