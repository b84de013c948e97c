using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspNetCore.Tests.GrpcAndHttp.Cost;
using Grpc.Core;

[assembly: RpcJson(typeof(JsonTables))]

namespace AspNetCore.Tests.GrpcAndHttp.Cost;

[RpcService("doors.v1.Cost")]
public interface ICost
{
    Task Json(JsonTables value, CancellationToken cancellationToken);

    Task Extensible(ExtensibleTables value, CancellationToken cancellationToken);

    Task Filled(FilledTables value, CancellationToken cancellationToken);

    Task Protobuf(Table value, CancellationToken cancellationToken);

    Task Huge(Dictionary<BigInteger, Checked> value, CancellationToken cancellationToken);
}

[JsonDerivedType(typeof(MoreTables), "more")]
public class JsonTables
{
    public Dictionary<long, int>? Map { get; set; }
    public IReadOnlyDictionary<ulong, int>? ReadOnly { get; set; }
    public ConcurrentDictionary<long, int>? Concurrent { get; set; }
    public OrderedDictionary<double, int>? Doubles { get; set; }
    public ImmutableDictionary<long, int>? Immutable { get; set; }
    public Dictionary<Wide, int>? Enums { get; set; }
    public HashSet<long>? Set { get; set; }
    public ImmutableHashSet<Id>? Records { get; set; }
    public SortedList<Rank, int>? Sorted { get; set; }
    public SortedList<string, JsonTables?>? Named { get; set; }
    public List<JsonTables>? Items { get; set; }

    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)]
    public ISet<long>? Quoted { get; set; }
}

public sealed class MoreTables : JsonTables
{
    public Dictionary<long, int>? More { get; set; }
}

public sealed class ExtensibleTables
{
    public Dictionary<long, int>? Map { get; set; }

    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Rest { get; set; }
}

public sealed class FilledTables
{
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public ConcurrentDictionary<long, int> Map { get; } = [];
}

public enum Wide : long
{
    None,
}

public readonly record struct Id(long Value);

public sealed record Checked([property: Range(1, 9)] int Count);

/// <summary>A key that notes the order in which a thread reads its values.</summary>
[JsonConverter(typeof(RankConverter))]
public enum Rank
{
    None,
}

public sealed class RankConverter : JsonConverter<Rank>
{
    [field: ThreadStatic]
    public static List<Rank>? Order { get; set; }

    public override Rank Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => (Rank)reader.GetInt32();

    public override void Write(Utf8JsonWriter writer, Rank value, JsonSerializerOptions options) => writer.WriteNumberValue((int)value);

    public override Rank ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var rank = Enum.Parse<Rank>(reader.GetString()!);
        Order?.Add(rank);
        return rank;
    }
}

internal sealed class CostService : ICost
{
    public Task Json(JsonTables value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Extensible(ExtensibleTables value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Filled(FilledTables value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Protobuf(Table value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Huge(Dictionary<BigInteger, Checked> value, CancellationToken cancellationToken) => Task.CompletedTask;
}

internal sealed class GrpcTables : Tables.TablesBase
{
    public override Task<Table> Take(Table request, ServerCallContext context) => Task.FromResult(new Table());
}
