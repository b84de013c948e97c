using System.Text;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.Core.Tests.Messages;

public sealed class ReadingCostTests
{
    private const int Depth = 30;

    [Theory]
    [InlineData("""{"$type":"a","next":*}""")]
    [InlineData("""{"next":*,"$type":"a"}""")]
    [InlineData("""{"next":*}""")]
    [InlineData("""{"all":[{},*,{"$type":"a"}],"\u0024type":"a"}""")]
    public void DerivedTypes_Nested_AreScannedOnce(string level)
    {
        var json = Enumerable.Repeat(level, Depth).Aggregate("{}", static (inner, outer) => outer.Replace("*", inner));
        foreach (var dialect in new[] { JsonDialect.Http, JsonDialect.Tool })
        {
            Assert.Equal(json.Length, CountScannedBytes(json, dialect));
        }
    }

    [Fact]
    public void Names_WithinAnIgnoredMember_NeedNotBeValid()
    {
        const string Json = """{"other":{"\ud800":1,"\udc00\\u":2,"\ud83d\ude00":3,"$type":"b","$type":"c"},"$type":"a"}""";
        Assert.Equal(Json.Length, CountScannedBytes(Json, JsonDialect.Http));
    }

    [Theory]
    [InlineData("""{"next":{"$type":7}}""", 17)]
    [InlineData("""{"next":{"$type":{"a":1}}}""", 17)]
    [InlineData("""{"next":{"$type":"a","$type":"a"}}""", 29)]
    public void Discriminator_ThatIsWrong_HasItsPosition(string json, long position)
    {
        var error = Assert.Throws<JsonInputException>(() => CountScannedBytes(json, JsonDialect.Tool));
        Assert.Equal(("next.$type", position), (error.Path, error.Position));
    }

    [Fact]
    public void TableSizes_AreThoseOfTheRuntime()
    {
        var sizes = KeyLimits.TableSizes.ToArray().Where(static size => TestRun.IsNightly || size < 1_000_000).ToList();
        Assert.Equal(sizes.Skip(1), sizes.SkipLast(1).Select(static size => new HashSet<byte>(size + 1).Capacity));
    }

    private static long CountScannedBytes(string json, JsonDialect dialect)
    {
        var union = new UnionForm(UnionForm.DefaultDiscriminator);
        var members = new ObjectForm { Members = new([new("next", "Next", union), new("all", "All", new ListForm { Items = union })]) };
        union.Cases = [new("a", UnionForm.Extend([], "a"), members, members), new(null, UnionForm.Extend([], null), members, members)];
        using var buffer = new PooledBufferWriter();
        var payload = new PayloadWriter(Encoding.UTF8.GetBytes(json), dialect, buffer);
        payload.Convert(union.Read);
        return payload.IndexOf(union.Discriminator).ScannedBytes;
    }
}
