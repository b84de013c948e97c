using System.Collections.Immutable;
using System.Text.Json;
using AspNetCore.Tests.GrpcAndHttp.Cost;
using MessagePack;
using Nerdbank.MessagePack;

namespace AspNetCore.Tests.GrpcAndHttp.MessageLimits;

/// <summary>A service that reads the current classes and writes the older ones, whose rows have only an id.</summary>
[RpcService("limits.v1.Rows")]
public interface IRows
{
    Task<int> TakeAsync(Batch batch);

    Task<int> UploadAsync(IAsyncEnumerable<Batch> batches);

    [RpcError<OldRowsException>(Name = "Rows")]
    Task<OldBatch> GiveAsync(Order order);

    IAsyncEnumerable<OldBatch> WatchAsync(Order order);

    Task<Ordinary> EchoAsync(Ordinary value);

    Task<int> CountAsync(IAsyncEnumerable<Ordinary> values);

    Task<Ordinary> QueryAsync(Order order);

    IAsyncEnumerable<Ordinary> StreamAsync(Order order);
}

/// <summary>What a client with the current classes calls.</summary>
[RpcService("limits.v2.Rows")]
public interface INewRows
{
    [RpcError<RowsException>(Name = "Rows")]
    Task<Batch> GiveAsync(Order order);
}

public sealed record Order(string Member, int Count);

/// <summary>Each member has another reader.</summary>
public sealed class Batch
{
    public List<Row>? Generated { get; set; }

    public Hooked<List<Row>>? Library { get; set; }

    public List<Hooked<List<Row>>>? SmallLibraryValues { get; set; }

    public Row[,]? Grid { get; set; }

    public RowValue?[,]? GridOfStructs { get; set; }

    public List<RowValue?>? Structs { get; set; }

    public AttributedRows? Attributed { get; set; }

    public AttributedRows? AttributedStructs { get; set; }

    public JsonRows? Json { get; set; }

    public Table? Protobuf { get; set; }

    public LinkedList<int>? Linked { get; set; }

    public ImmutableList<int>? Tree { get; set; }
}

public sealed class OldBatch
{
    public List<OldRow>? Generated { get; set; }

    public Hooked<List<OldRow>>? Library { get; set; }

    public List<Hooked<List<OldRow>>>? SmallLibraryValues { get; set; }

    public OldRow[][]? Grid { get; set; }

    public OldRow?[][]? GridOfStructs { get; set; }

    public OldRow?[]? Structs { get; set; }

    public OldAttributedRows? Attributed { get; set; }

    public OldAttributedRows? AttributedStructs { get; set; }

    public OldJsonRows? Json { get; set; }

    public Table? Protobuf { get; set; }

    public int[]? Linked { get; set; }

    public int[]? Tree { get; set; }

    /// <summary>The rows are one object, so the sender needs little memory.</summary>
    public static OldBatch Create(Order order)
    {
        var count = order.Count;
        var row = new OldRow();
        List<OldRow> Rows(int length) => [.. Enumerable.Repeat(row, length)];
        return order.Member switch
        {
            nameof(Generated) => new() { Generated = Rows(count) },
            nameof(Library) => new() { Library = new() { Value = Rows(count) } },
            nameof(SmallLibraryValues) => new()
            {
                SmallLibraryValues = [.. Enumerable.Repeat(new Hooked<List<OldRow>> { Value = Rows(100) }, count / 100)],
            },
            nameof(Grid) => new() { Grid = [[.. Rows(count)]] },
            nameof(GridOfStructs) => new() { GridOfStructs = [new OldRow?[count]] },
            nameof(Structs) => new() { Structs = new OldRow?[count] },
            nameof(Attributed) => new() { Attributed = new() { Rows = [.. Enumerable.Repeat(new OldAttributedRow(), count)] } },
            nameof(AttributedStructs) => new() { AttributedStructs = new() { Structs = new OldAttributedRow?[count] } },
            nameof(Json) => new() { Json = new() { Rows = Rows(count / 2) } },
            nameof(Protobuf) => new() { Protobuf = CreateTable(count / 4) },
            nameof(Linked) => new() { Linked = new int[count * 5] },
            nameof(Tree) => new() { Tree = new int[count * 5] },
            _ => throw new OldRowsException(Rows(count)),
        };
    }

    public static Table CreateTable(int count) => new() { Items = { Enumerable.Repeat(new Table(), count) } };
}

public sealed class OldRow
{
    public int Id { get; set; }
}

public sealed record Row(
    int Id, decimal? A = null, decimal? B = null, decimal? C = null, decimal? D = null, decimal? E = null, decimal? F = null,
    decimal? G = null, decimal? H = null, decimal? I = null, decimal? J = null, decimal? K = null, decimal? L = null);

[MessagePackObject(keyAsPropertyName: true)]
public record struct AttributedValue(
    decimal? A, decimal? B, decimal? C, decimal? D, decimal? E, decimal? F,
    decimal? G, decimal? H, decimal? I, decimal? J, decimal? K, decimal? L);

public record struct RowValue(
    decimal? A, decimal? B, decimal? C, decimal? D, decimal? E, decimal? F,
    decimal? G, decimal? H, decimal? I, decimal? J, decimal? K, decimal? L);

/// <summary>Nerdbank.MessagePack reads a type with callbacks, and everything in it.</summary>
public sealed class Hooked<T> : IMessagePackSerializationCallbacks
{
    public T? Value { get; set; }

    public void OnBeforeSerialize()
    {
    }

    public void OnAfterDeserialize()
    {
    }
}

[MessagePackObject(keyAsPropertyName: true)]
public sealed class AttributedRows
{
    public List<AttributedRow>? Rows { get; set; }

    public AttributedValue?[]? Structs { get; set; }
}

[MessagePackObject(keyAsPropertyName: true)]
public sealed class AttributedRow
{
    public int Id { get; set; }

    public AttributedValue? Amounts { get; set; }
}

[MessagePackObject(keyAsPropertyName: true)]
public sealed class OldAttributedRows
{
    public List<OldAttributedRow>? Rows { get; set; }

    public OldAttributedRow?[]? Structs { get; set; }

    public List<string>? Texts { get; set; }
}

[MessagePackObject(keyAsPropertyName: true)]
public sealed class OldAttributedRow
{
    public int Id { get; set; }
}

[RpcJson]
public sealed class JsonRows
{
    public List<Row>? Rows { get; set; }
}

[RpcJson]
public sealed class OldJsonRows
{
    public List<OldRow>? Rows { get; set; }

    public List<string>? Texts { get; set; }
}

/// <summary>An error's data is limited like metadata, so only very large objects reach the limit.</summary>
public sealed class HugeRow
{
    [System.Runtime.Serialization.IgnoreDataMember]
    private readonly byte[] _room = new byte[50_000];

    public int Id { get; set; }

    public override string ToString() => $"{Id}: {_room.Length}";
}

public sealed class RowsException(List<HugeRow> rows) : Exception("Rows")
{
    public List<HugeRow> Rows { get; } = rows;
}

public sealed class OldRowsException(List<OldRow> rows) : Exception("Rows")
{
    public List<OldRow> Rows { get; } = rows;
}

public sealed record Line(int Id, string Name, decimal Price, bool IsOpen);

/// <summary>Data whose sender has the same classes.</summary>
public sealed class Ordinary
{
    public List<OldRow>? SmallObjects { get; set; }

    public List<Line>? Lines { get; set; }

    public List<string>? Strings { get; set; }

    public string? Text { get; set; }

    public Dictionary<int, int>? ByNumber { get; set; }

    public Dictionary<string, string>? ByName { get; set; }

    public ImmutableDictionary<string, int>? Immutable { get; set; }

    public HashSet<int>? Set { get; set; }

    public List<List<int>>? Nested { get; set; }

    public List<long>? SmallNumbers { get; set; }

    public List<decimal>? Decimals { get; set; }

    public List<DayOfWeek>? Enums { get; set; }

    public List<byte[]>? Chunks { get; set; }

    public byte[]? Bytes { get; set; }

#pragma warning disable RPCNET036 // The tests send only scalars.
    public List<object>? Untyped { get; set; }
#pragma warning restore RPCNET036

    public JsonElement? Element { get; set; }

    public Hooked<List<Line>>? Library { get; set; }

    public Hooked<string>? LibraryText { get; set; }

    public double[,]? Grid { get; set; }

    public OldAttributedRows? Attributed { get; set; }

    public OldJsonRows? Json { get; set; }

    public Doors.Protos.Record? Protobuf { get; set; }

    /// <summary>Each item takes about 1,000 bytes. The items are one object, so the value needs little memory.</summary>
    public static Ordinary CreateLong(Order order)
    {
        var text = new string('x', 1000);
        var lines = Enumerable.Repeat(new Line(1, text[..955], 1, true), order.Count).ToList();
        return order.Member switch
        {
            nameof(Strings) => new() { Strings = [.. Enumerable.Repeat(text[..997], order.Count)] },
            nameof(Lines) => new() { Lines = lines },
            nameof(Library) => new() { Library = new() { Value = lines } },
            nameof(Attributed) => new() { Attributed = new() { Texts = [.. Enumerable.Repeat(text[..997], order.Count)] } },
            nameof(Json) => new() { Json = new() { Texts = [.. Enumerable.Repeat(text[..997], order.Count)] } },
            _ => new() { Protobuf = new() { Notes = { Enumerable.Repeat(new Doors.Protos.Note { Text = text[..994] }, order.Count) } } },
        };
    }
}

internal sealed class Rows : IRows
{
    public Task<int> TakeAsync(Batch batch) => Task.FromResult(1);

    public async Task<int> UploadAsync(IAsyncEnumerable<Batch> batches) => await batches.CountAsync();

    public Task<OldBatch> GiveAsync(Order order) => Task.FromResult(OldBatch.Create(order));

    public IAsyncEnumerable<OldBatch> WatchAsync(Order order) => AsyncEnumerable.Repeat(OldBatch.Create(order), 1);

    public Task<Ordinary> EchoAsync(Ordinary value) => Task.FromResult(value);

    public async Task<int> CountAsync(IAsyncEnumerable<Ordinary> values) => await values.CountAsync();

    public Task<Ordinary> QueryAsync(Order order) => Task.FromResult(Ordinary.CreateLong(order));

    public IAsyncEnumerable<Ordinary> StreamAsync(Order order) => AsyncEnumerable.Repeat(Ordinary.CreateLong(order), 1);
}
