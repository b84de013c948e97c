using System.Text.Json;
using System.Text.Json.Serialization;
using AspNetCore.Tests.GrpcAndHttp.Cost;
using AspNetCore.Tests.GrpcAndHttp.Libraries;

[assembly: RpcJson(typeof(OwnTables))]
[assembly: RpcJson(typeof(Sheet))]

namespace AspNetCore.Tests.GrpcAndHttp.Cost;

/// <summary>The check of keys leaves valid messages as they are.</summary>
public sealed class ValidKeysTests
{
    private const int Count = 4000;

    /// <summary>Pairs of neighbors. Half of them have the same default hash code.</summary>
    private static readonly long[] Edges = [.. Enumerable.Range(0, Count).Select(static i => ((long)i << 32) + i + 1)];

    [Theory]
    [InlineData("""{"Derived":{*}}""", "\"#\":0")]
    [InlineData("""{"Populated":{*}}""", "\"#\":0")]
    [InlineData("""{"Ignored":{*}}""", "\"#\":0")]
    public void Json_ForATableWithItsOwnComparer_IsRead(string shape, string entry) => Assert.NotNull(Read<OwnTables>(shape, entry, Edges));

    [Fact]
    public void Structs_ThatHashOnlyTheirFirstField_AreRead() =>
        Assert.Equal(600, Read<OwnTables>("""{"Pairs":[*]}""", """{"Key":"a","Value":#}""", Edges[..600]).Pairs!.Count);

    [Fact]
    public void Member_NamedLikeASortedListOfAnotherType_KeepsItsOrder()
    {
        var sheet = (RawSheet)Read<Sheet>("""{"$type":"raw","Rows":{*}}""", "\"#\":0", Edges);
        Assert.Equal(Edges.Select(static edge => $"{edge}"), sheet.Rows.EnumerateObject().Select(static row => row.Name));
    }

    [Fact]
    public void Keys_ThatCollideOnlyAtASizeThatTheTableSkips_AreRead()
    {
        var keys = Enumerable.Range(0, Count).ToDictionary(static i => i * 1103L);
        Wire.AssertArrives(new Table { Wide = { keys } });
        Assert.Equal(Count, Read<JsonTables>("""{"Set":[*]}""", "#", keys.Keys).Set!.Count);
    }

    [Fact]
    public void Keys_ThatCollideButCostLittle_AreRead()
    {
        Wire.AssertArrives(new Table { Wide = { Edges.ToDictionary(static edge => edge, static _ => 0) } });
        Wire.AssertArrives(new Table { Wide = { Enumerable.Range(0, 20_000).ToDictionary(static i => i * 919L) } });
    }

    private static T Read<T>(string shape, string entry, IEnumerable<long> keys) =>
        Wire.Read<T>(KeyCostTests.PackJson(KeyCostTests.Fill(shape, entry, keys)));
}

[RpcService("doors.v1.ValidKeys")]
public interface IValidKeys
{
    Task Take(OwnTables own, Sheet sheet, CancellationToken cancellationToken);
}

public sealed class EdgeTable() : Dictionary<long, int>(
    EqualityComparer<long>.Create(static (a, b) => a == b, static edge => HashCode.Combine(edge >> 32, (int)edge)));

public sealed class OwnTables
{
    public EdgeTable? Derived { get; set; }
    public Dictionary<long, int> Ignored => Populated;
    public HashSet<KeyValuePair<string, long>>? Pairs { get; set; }

    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public Dictionary<long, int> Populated { get; set; } = new EdgeTable();
}

[JsonDerivedType(typeof(SortedSheet), "sorted")]
[JsonDerivedType(typeof(RawSheet), "raw")]
public abstract record Sheet;

public sealed record SortedSheet(SortedList<string, int> Rows) : Sheet;

public sealed record RawSheet(JsonElement Rows) : Sheet;
