using System.Buffers;
using System.Reflection;
using Nerdbank.MessagePack;

namespace RpcNet.Serialization.Tests.Cost;

/// <summary>Whatever keys a sender chooses, a collection is read in n log n steps or refused.</summary>
[Tier(Tier.CI)]
public sealed class CollectionCostTests
{
    private const int Count = 600;

    private static readonly IRpcSerializer WithOptions = new MessagePackRpcSerializer(new MessagePackSerializer());

    public enum Keys
    {
        Ascending,
        Descending,
        Alternating,
        Equal,
        SameHash,
    }

    public static TheoryData<Keys> AllKeys => [.. Enum.GetValues<Keys>()];

    [Theory]
    [MemberData(nameof(AllKeys))]
    public void Collection_ByGeneratedCode_IsCheap(Keys keys) => AssertCheap<AllForms>(MessagePackRpcSerializer.Default, keys);

    [Theory]
    [MemberData(nameof(AllKeys))]
    public void Collection_WithOtherOptions_IsCheap(Keys keys) => AssertCheap<AllForms>(WithOptions, keys);

    [Theory]
    [MemberData(nameof(AllKeys))]
    public void Collection_InATypeWithAShape_IsCheap(Keys keys) => Assert.Multiple(
        () => AssertCheap<ShapedList>(WithOptions, keys),
        () => AssertCheap<ShapedMap>(WithOptions, keys),
        () => AssertCheap<ShapedSet>(WithOptions, keys));

    [Theory]
    [MemberData(nameof(AllKeys))]
    public void Collection_ByMessagePackCSharp_IsCheap(Keys keys) => AssertCheap<AttributedForms>(MessagePackRpcSerializer.Default, keys);

    /// <summary>A table doesn't call Equals for keys with different hash codes, so these steps can't be counted.</summary>
    [Theory]
    [InlineData(nameof(AllForms.FilledSet))]
    [InlineData(nameof(AllForms.FilledDictionary))]
    [InlineData(nameof(AllForms.FilledOrderedDictionary))]
    [InlineData(nameof(AllForms.InitializedDictionary))]
    [InlineData(nameof(AllForms.ComparedSet))]
    [InlineData(nameof(AllForms.ComparedOrderedDictionary))]
    [InlineData(nameof(AllForms.DerivedMap))]
    [InlineData(nameof(AllForms.DerivedSet))]
    public void Keys_ForOneBucket_AreRefused(string member)
    {
        long buckets = new HashSet<int>().EnsureCapacity(Count);
        var payload = Pack(typeof(AllForms).GetProperty(member)!, Count, i => (i * buckets) << 32);
        var error = Assert.Throws<RpcSerializationException>(() => MessagePackRpcSerializer.Default.Deserialize<AllForms>(ref payload));
        Assert.StartsWith("Too many keys", error.Message, StringComparison.Ordinal);
    }

    private static void AssertCheap<T>(IRpcSerializer serializer, Keys keys) => Assert.All(typeof(T).GetProperties(), member =>
    {
        AssertCheap<T>(serializer, keys, member, Count);
        if (TestRun.IsNightly)
        {
            AssertCheap<T>(serializer, keys, member, 10 * Count);
        }
    });

    private static void AssertCheap<T>(IRpcSerializer serializer, Keys keys, PropertyInfo member, int count)
    {
        var payload = Pack(member, count, i => keys switch
        {
            Keys.Ascending => i << 32,
            Keys.Descending => -i << 32,
            Keys.Alternating => (i % 2 == 0 ? i : -i) << 32,
            Keys.Equal => 0,
            _ => i,
        });
        CountingComparer.Reset();
        try
        {
            var message = serializer.Deserialize<T>(ref payload);
            serializer.Serialize(new ArrayBufferWriter<byte>(), message);
            var collection = member.GetValue(message);
            Assert.NotNull(collection);
            if (keys != Keys.Equal && collection is System.Collections.IEnumerable items)
            {
                Assert.Equal(count, items.Cast<object>().Count());
            }

            if (member.Name.EndsWith("SortedList", StringComparison.Ordinal))
            {
                Assert.Equal(0, CountingComparer.CountInsertsInFront());
            }
        }
        catch (RpcSerializationException e) when (keys is Keys.Equal or Keys.SameHash)
        {
            Assert.Matches("Too many keys|same key|would keep only", e.Message);
        }

        Assert.InRange(CountingComparer.Comparisons, 0, 8 * count * Math.Log2(count));
    }

    /// <summary>Writes a message that has only this member.</summary>
    private static ReadOnlyMemory<byte> Pack(PropertyInfo member, int count, Func<long, long> keyAt)
    {
        var type = member.PropertyType;
        var isMap = type.GetInterfaces().Append(type).Any(static i => i.IsPublic && i.GenericTypeArguments.Length == 2);
        var isWrapped = type.ToString().Contains(nameof(CountedKey), StringComparison.Ordinal);
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteMapHeader(1);
        writer.Write(member.Name);
        if (isMap)
        {
            writer.WriteMapHeader(count);
        }
        else
        {
            writer.WriteArrayHeader(count);
        }

        for (var i = 0; i < count; i++)
        {
            if (isWrapped)
            {
                writer.WriteMapHeader(1);
                writer.Write("Value");
            }

            writer.Write(keyAt(i));
            if (isMap)
            {
                writer.Write(0);
            }
        }

        writer.Flush();
        return buffer.WrittenMemory;
    }
}
