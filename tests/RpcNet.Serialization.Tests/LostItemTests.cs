using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using PolyType;

#pragma warning disable MsgPack003 // The serializer supports a derived set, which this analyzer misses.

namespace RpcNet.Serialization.Tests;

[RpcService("tests.v1.Sets")]
public interface ISets
{
    Task SendAsync(PlainSets plain, AttributedSets attributed, ShapedSets shaped, CancellationToken cancellationToken);
}

public abstract class Sets
{
    public SortedSet<string>? Sorted { get; set; }
    public HashSet<string>? Hashed { get; set; }
    public ISet<string>? AnySet { get; set; }
    public IReadOnlySet<string>? AnyReadOnlySet { get; set; }
    public ReadOnlySet<string>? ReadOnly { get; set; }
    public FrozenSet<string>? Frozen { get; set; }
    public ImmutableHashSet<string>? Immutable { get; set; }
    public IImmutableSet<string>? AnyImmutable { get; set; }
    public ImmutableSortedSet<string>? ImmutableSorted { get; set; }
    public Tags? Derived { get; set; }
    public Dictionary<string, int>? Map { get; set; }
    public ConcurrentDictionary<string, int>? ConcurrentMap { get; set; }
    public OrderedDictionary<string, int>? OrderedMap { get; set; }
    public FrozenDictionary<string, int>? FrozenMap { get; set; }
    public ImmutableDictionary<string, int>? ImmutableMap { get; set; }
    public ImmutableSortedDictionary<string, int>? ImmutableSortedMap { get; set; }
}

public sealed class PlainSets : Sets
{
    public HashSet<string> Filled { get; } = [];
    public Bag? Custom { get; set; }
}

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed class AttributedSets : Sets;

[GenerateShape]
public sealed partial class ShapedSets
{
    public SortedSet<string>? Sorted { get; set; }
    public ImmutableHashSet<string>? Immutable { get; set; }
}

public sealed class Tags : HashSet<string>;

public sealed class Bag : IEnumerable<string>
{
    private readonly HashSet<string> _items = [];

    public void Add(string item) => _items.Add(item);

    public IEnumerator<string> GetEnumerator() => _items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>The sender's comparer can tell items apart that are equal for the receiver.</summary>
public sealed class LostItemTests
{
    private static readonly Dictionary<string, IRpcSerializer> Serializers = new()
    {
        ["default"] = MessagePackRpcSerializer.Default,
        ["own options"] = new MessagePackRpcSerializer(new Nerdbank.MessagePack.MessagePackSerializer()),
    };

    [Theory]
    [InlineData("default")]
    [InlineData("own options")]
    public void EqualItems_AreRefused(string serializer)
    {
        Check<PlainSets>(Serializers[serializer]);
        Check<ShapedSets>(Serializers[serializer]);
        Check<AttributedSets>(Serializers[serializer]);
    }

    [Fact]
    public void Refusal_NamesTheMemberAndTheRemedy()
    {
        var chores = new SortedSet<string>(Comparer<string>.Create(static (_, _) => 1)) { "a", "a" };
        var bytes = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(bytes, new ShapedSets { Sorted = chores });
        var payload = bytes.WrittenMemory;

        var error = Assert.Throws<RpcSerializationException>(() => MessagePackRpcSerializer.Default.Deserialize<ShapedSets>(ref payload));

        Assert.Matches(@"only 1 of 2 items.*declare a list.*ShapedSets\.Sorted", error.Message);
    }

    private static void Check<T>(IRpcSerializer serializer) => Assert.All(typeof(T).GetProperties(), member =>
    {
        Assert.Equal(2, ((IEnumerable)member.GetValue(Read("b"))!).Cast<object>().Count());
        Assert.Throws<RpcSerializationException>(() => Read("a"));

        T Read(string second)
        {
            var items = member.Name.EndsWith("Map", StringComparison.Ordinal) ? $$"""{"a":1,"{{second}}":1}""" : $"""["a","{second}"]""";
            ReadOnlyMemory<byte> payload = MessagePack.MessagePackSerializer.ConvertFromJson($$"""{"{{member.Name}}":{{items}}}""");
            return serializer.Deserialize<T>(ref payload);
        }
    });
}
