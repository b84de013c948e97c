using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Serialization.Tests;

/// <summary>The guards and errors of generated codecs, and what they read from other writers.</summary>
public sealed partial class GeneratedCodecTests
{
    private static readonly MessagePackSerializer Library = new();
    private static readonly IRpcSerializer ByLibrary = new MessagePackRpcSerializer(Library);
    private static readonly IRpcSerializer Default = MessagePackRpcSerializer.Default;

    [RpcService("codecs")]
    public interface ICodecs
    {
        Task SendAsync(Cart cart, Squad squad, Keys keys, Wallet wallet, Numbered numbered, Email email, Shelf shelf, int[,] grid, CancellationToken cancellationToken);
    }

    [Theory]
    [InlineData("""{"Lines":[{"Item":"a","Count":1},{"Item":"b","Count":"x"}]}""", "Expected an integer, but found a string (reading Cart.Lines[1].Count).")]
    [InlineData("""{"Lines":[{"Item":"a","Count":3000000000}]}""", "3000000000 is outside the range from -2147483648 to 2147483647 (reading Cart.Lines[0].Count).")]
    [InlineData("""{"Lines":[{"Count":1}]}""", "A required member is missing (reading Cart.Lines[0].Item).")]
    [InlineData("""{"Lines":[{"Item":null}]}""", "The value is null, but the member is declared without '?' (reading Cart.Lines[0].Item). "
        + "Give the member a value, declare it with '?', or set AllowNullMembers = true in the contract's [RpcService].")]
    [InlineData("""{"Lines":[],"Lines":[]}""", "The message has a member twice (reading Cart.Lines).")]
    [InlineData("""[1]""", "Expected a map, but found an array (reading Cart).")]
    public void Payload_Invalid_IsRefusedInOneLine(string json, string expected)
    {
        Assert.Equal(expected, Assert.Throws<RpcSerializationException>(() => Read<Cart>(Pack(json))).Message);
        Assert.Throws<RpcSerializationException>(() => Read<Cart>(Pack(json), ByLibrary));
    }

    [Fact]
    public void Members_ReorderedMissingOrUnknown_AreRead() => Assert.Equal(
        [new Line("a", 2), new Line("b", 7)], Read<Cart>(Pack("""{"New":[{}],"Lines":[{"Count":2,"Items":0,"Item":"a"},{"Item":"b"}]}""")).Lines);

    [Fact]
    public void String_OfAnyLengthWithAnyCharacterAnywhere_HasTheLibrarysBytes()
    {
        var texts =
            from length in Enumerable.Range(0, 35)
            from place in Enumerable.Range(0, length + 1)
            from other in new[] { "", "\0", "\u007f", "\u0080", "\u0141", "😀" }
            select "abcdefghijklmnopqrstuvwxyz0123456789"[..length].Insert(place, other);
        Assert.All(texts, text =>
        {
            Assert.Equal(Write(text, ByLibrary), Write(text));
            Assert.Equal(text, Read<string>(Write(text)));
        });
    }

    [Fact]
    public void Payload_CutAnywhere_IsRefused()
    {
        var bytes = Write(new Cart([new("a", 300), new(new string('é', 40), -70000)]));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Throws<RpcSerializationException>(() => Read<Cart>(bytes[..length])));
    }

    [Fact]
    public void Length_ThatThePayloadCantHold_AllocatesLittle()
    {
        byte[] huge = [0xdd, 0x7f, 0, 0, 0], large = [0xdd, 0, 8, 0, 0];
        byte[] level = [0x81, 0xa7, .. "Players"u8, .. large, 0x81, 0xa5, .. "Squad"u8];
        byte[] nested = [.. Enumerable.Repeat(level, 30).SelectMany(b => b), .. new byte[1 << 19]];
        byte[] grid = [0xdc, 0x40, 0, 0xdc, 0x40, 0, .. new byte[1 << 15]];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<RpcSerializationException>(() => Read<List<Line>>(huge));
        Assert.Throws<RpcSerializationException>(() => Read<string>([0xdb, 0x7f, 0, 0, 0]));
        Assert.Throws<RpcSerializationException>(() => Read<Squad>(nested));
        Assert.Throws<RpcSerializationException>(() => Read<int[,]>(grid));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
    }

    [Fact]
    public void Cycle_Written_IsNamed()
    {
        var squad = new Squad();
        squad.Players.Add(new Member(squad));
        Assert.StartsWith("The value has a cycle: Squad.Players[0].Squad is Squad again.", Assert.Throws<RpcSerializationException>(() => Write(squad)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Value_TooDeep_IsRefusedInOneLine(bool isGenerated)
    {
        var serializer = isGenerated ? Default : ByLibrary;
        var squad = Enumerable.Range(0, 20).Aggregate(new Squad(), (inner, _) => new Squad { Players = { new Member(inner) } });
        byte[] deeper = [0x81, 0xa7, .. "Players"u8, 0x91, 0x81, 0xa5, .. "Squad"u8, .. Write(squad, serializer)];
        Action[] actions = [() => Write(new Squad { Players = { new Member(squad) } }, serializer), () => Read<Squad>(deeper, serializer)];
        Assert.All(actions, action => Assert.Matches(@"^.{0,30}depth.{0,30}ing Squad\.Players\[0\]\.Squad.{0,60}$", Assert.Throws<RpcSerializationException>(action).Message));
    }

    [Fact]
    public void Keys_ChosenToCollide_AreSpreadOrRefused()
    {
        var numbers = Enumerable.Range(0, 2000).Select(i => ((long)i << 32) | (uint)i).ToList();
        var keys = Read<Keys>(Write(new Keys([.. numbers], [.. numbers.Select(n => new Id(n))], [], [])));
        Assert.InRange(keys.Numbers.Select(keys.Numbers.Comparer.GetHashCode).Distinct().Count(), 1990, 2000);
        Assert.InRange(keys.Ids.Select(keys.Ids.Comparer.GetHashCode).Distinct().Count(), 1990, 2000);
        var colliding = Write(new Keys([], [], [.. numbers.Select(n => new Magnitude(n))], []));
        Assert.StartsWith("Too many keys", Assert.Throws<RpcSerializationException>(() => Read<Keys>(colliding)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_ForOneBucketOfACollectionThatIsFilled_AreRefused()
    {
        var buckets = new HashSet<int>().EnsureCapacity(2000);
        Assert.Equal(2000, Read<Keys>(WithStep(1)).Filled.Count);
        Assert.StartsWith("Too many keys", Assert.Throws<RpcSerializationException>(() => Read<Keys>(WithStep(buckets))).Message, StringComparison.Ordinal);

        static byte[] WithStep(int step)
        {
            var keys = new Keys([], [], [], []);
            keys.Filled.UnionWith(Enumerable.Range(0, 2000).Select(i => i * step));
            return Write(keys);
        }
    }

    [Fact]
    public void Keys_Received_AreComparedAsTheirTypeDoes()
    {
        var keys = Read<Keys>(Write(new Keys([], [], [new(5)], [(1.0m, 0.0, DateTimeOffset.UnixEpoch)])));
        Assert.Contains(new Magnitude(-5), keys.Own);
        Assert.Contains((1.000m, -0.0, DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(1))), keys.Values);
    }

    [Fact]
    public void Members_ThatTheLibraryLeavesOut_DisturbNeitherSide()
    {
        var token = TestContext.Current.CancellationToken;
        Assert.Equal("a", Library.Deserialize<Wallet>(Write(Wallet.Of("a", 5)), token)!.Owner);
        Assert.Equal("a", Read<Wallet>(Library.Serialize(Wallet.Of("a", 5), token)).Owner);
        Assert.Equal(3, Library.Deserialize<Numbered>(Write(new Numbered { Last = 3 }), token)!.Last);
        Assert.Equal(3, Read<Numbered>(Library.Serialize(new Numbered { Last = 3 }, token)).Last);
    }

    [Fact]
    public void Serializer_WithOtherOptions_UsesThemAndKeepsEveryMember()
    {
        var serializer = new MessagePackRpcSerializer(
            Library with { PropertyNamingPolicy = MessagePackNamingPolicy.CamelCase, SerializeDefaultValues = SerializeDefaultValuesPolicy.Required });
        Assert.Equal(Pack("""{"lines":[{"item":"a","count":0},{"item":"b"}]}"""), Write(new Cart([new("a", 0), new("b")]), serializer));
        Assert.Equal(5, Read<Wallet>(Write(Wallet.Of("a", 5), serializer), serializer).Balance);
    }

    [Fact]
    public void ConstructorAndSetter_ThatCheckOrNormalize_Run()
    {
        var email = Read<Email>(Pack("""{"Address":" a@b ","Priority":99,"Labels":[3,1,1]}"""));
        Assert.Equal(("a@b", 5), (email.Address, email.Priority));
        Assert.Equal([3, 1], email.Labels.ToArray());
        Assert.True(Read<Email>(Write(new Email("a@b"))).Labels.IsEmpty);
        Assert.Equal("No @ (reading Email, in its constructor).", Assert.Throws<RpcSerializationException>(() => Read<Email>(Pack("""{"Address":"a"}"""))).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void View_ThatTheConstructorMakes_FollowsItsCollection(bool isGenerated)
    {
        var shelf = Read<Shelf>(Write(new Shelf { Lines = { new("a") } }), isGenerated ? Default : ByLibrary);
        shelf.Lines.Add(new("b"));
        Assert.Equal([new("a"), new("b")], shelf.View);
    }

    [Fact]
    public void Message_WrittenAndRead_AllocatesOnlyTheResult()
    {
        var cart = new Cart([.. Enumerable.Range(0, 500).Select(i => new Line($"item-{i}", i))]);
        var buffer = new ArrayBufferWriter<byte>(1 << 16);
        var copy = Allocated(() => new Cart(cart.Lines.ConvertAll(l => l with { Item = new string(l.Item) })));
        Assert.Equal(copy, Allocated(() =>
        {
            buffer.ResetWrittenCount();
            Default.Serialize(buffer, cart);
            var payload = buffer.WrittenMemory;
            return Default.Deserialize<Cart>(ref payload);
        }));

        static long Allocated(Func<Cart> make) => Enumerable.Range(0, 5).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            GC.KeepAlive(make());
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
    }

    private static byte[] Pack(string json) => Write(JsonElement.Parse(json));

    private static T Read<T>(byte[] bytes, IRpcSerializer? serializer = null) => RpcMarshaller.Value<T>().Read(serializer ?? Default, bytes);

    private static byte[] Write<T>(T value, IRpcSerializer? serializer = null)
    {
        var buffer = new ArrayBufferWriter<byte>();
        (serializer ?? Default).Serialize(buffer, value);
        return buffer.WrittenSpan.ToArray();
    }

    public sealed record Cart(List<Line> Lines);

    public sealed record Line(string Item, int Count = 7);

    public sealed record Member(Squad Squad);

    public sealed class Squad
    {
        public List<Member> Players { get; } = [];
    }

    public sealed record Keys(HashSet<long> Numbers, HashSet<Id> Ids, HashSet<Magnitude> Own, HashSet<(decimal, double, DateTimeOffset)> Values)
    {
        public ISet<int> Filled { get; } = new HashSet<int>();
    }

    public readonly record struct Id(long Value);

    public readonly record struct Magnitude(long Value)
    {
        public bool Equals(Magnitude other) => Math.Abs(Value) == Math.Abs(other.Value);

        public override int GetHashCode() => Math.Abs(Value).GetHashCode();
    }

    [GenerateShape]
    public sealed partial class Wallet
    {
        public decimal Balance { get; private set; }

        public JsonElement Extra { get; set; } = JsonElement.Parse("[1.10]");

        public string? Owner { get; set; }

        public static Wallet Of(string owner, decimal balance) => new() { Owner = owner, Balance = balance };
    }

    [GenerateShape]
    public sealed partial class Numbered
    {
#pragma warning disable NBMsgPack002 // The library doesn't send this member.
        [Key(0)]
        public int First { get; private set; }
#pragma warning restore NBMsgPack002

        [Key(1)]
        public int Last { get; set; }
    }

    public sealed class Shelf
    {
        public Shelf() => View = Lines.AsReadOnly();

        public IReadOnlyList<Line> View { get; }

        public List<Line> Lines { get; } = [];
    }

    public sealed class Email(string address)
    {
        public string Address { get; } = address.Contains('@') ? address.Trim() : throw new ArgumentException("No @");

        public int Priority { get; set => field = Math.Min(value, 5); }

        [System.Diagnostics.CodeAnalysis.SuppressMessage("RpcNet", "RPCNET039", Justification = "The test is about normalizing.")]
        public ImmutableArray<int> Labels { get; set => field = value.IsDefault ? [] : [.. value.Distinct()]; }
    }
}
