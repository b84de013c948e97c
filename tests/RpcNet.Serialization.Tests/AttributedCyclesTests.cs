using System.Buffers;
using MessagePack;
using MessagePack.Formatters;

namespace RpcNet.Serialization.Tests;

/// <summary>Cycles and deep chains in types with attributes of MessagePack-CSharp.</summary>
public sealed class AttributedCyclesTests
{
    private static readonly IRpcSerializer[] Serializers =
    [
        MessagePackRpcSerializer.Default,
        MessagePackCSharpRpcSerializer.WithRuntimeFormatters(),
        new MessagePackCSharpRpcSerializer(MessagePack.Resolvers.StandardResolver.Instance),
    ];

    private static readonly Dictionary<string, Action<Team, Team>> Links = new()
    {
        ["Team -> Team."] = static (from, to) => from.Next = to,
        ["Team -> Team"] = static (from, to) => from.Owner = to,
        ["Team -> List<Player> -> Player -> Team."] = static (from, to) => from.Players = [new(to), new(to)],
        ["Team -> Player -> Team."] = static (from, to) => from.Owner = new Player(to),
        ["Team -> Dictionary<String, Team[]> -> Team[] -> Team."] = static (from, to) => from.Rivals = new() { ["a"] = [to] },
    };

    [Union(0, typeof(Team))]
    [Union(1, typeof(Player))]
    public interface IOwner;

    public static TheoryData<string> Paths => [.. Links.Keys];

    [Theory]
    [MemberData(nameof(Paths))]
    public void Cycle_IsNamed_AndTheNextValueIsWritten(string path) => Assert.All(Serializers, serializer =>
    {
        var team = new Team();
        Links[path](team, team);
        Assert.StartsWith($"The value has a cycle: {path}", Error(() => Copy(serializer, team)));
        Assert.StartsWith($"The value has a cycle: {path}", Error(() => Copy<IOwner[]>(serializer, [team])));
        Assert.NotNull(Copy(serializer, Chain(3, Links[path])));
    });

    [Theory]
    [MemberData(nameof(Paths))]
    public void Chain_VeryDeep_Fails(string path)
    {
        var chain = Chain(50_000, Links[path]);
        Assert.All(Serializers, serializer => Assert.StartsWith("The value is nested more than 64", Error(() => Copy(serializer, chain))));
    }

    [Fact]
    public void Chain_TravelsUpToTheLimit() => Assert.All(Serializers, static serializer =>
    {
        Assert.NotNull(Copy(serializer, Chain(64, static (from, to) => from.Next = to)).Next);
        Assert.StartsWith("The value is nested more than 64", Error(() => Copy(serializer, Chain(65, static (from, to) => from.Next = to))));
    });

    [Fact]
    public void CompiledFormatter_IsLimitedInBothDirections() => Assert.All([.. Serializers, MessagePackCSharpRpcSerializer.Default], static (IRpcSerializer serializer) =>
    {
        var ring = new Ring();
        ring.Next = new Ring { Next = ring };
        Assert.StartsWith("The value has a cycle: Ring -> Ring -> Ring.", Error(() => Copy(serializer, ring)));
        ReadOnlyMemory<byte> deep = Enumerable.Repeat((byte)0x91, 1_000_000).ToArray();
        Assert.StartsWith("The value is nested", Error(() => serializer.Deserialize<Ring>(ref deep)));
    });

    [Fact]
    public void UnknownMember_VeryDeep_DoesNotOverflowTheStack() => Assert.All(Serializers, static serializer =>
    {
        ReadOnlyMemory<byte> deep = (byte[])[0x92, 0xc0, .. Enumerable.Repeat((byte)0x91, 1_000_000)];
        Assert.EndsWith("(reading Player).", Error(() => serializer.Deserialize<Player>(ref deep)));
    });

    [Fact]
    public void Union_WithATypeThatItDoesNotList_Fails() =>
        Assert.StartsWith("Ring isn't a case of IOwner", Error(static () => Copy(MessagePackRpcSerializer.Default, new Team { Owner = new Ring() })));

    private static Team Chain(int length, Action<Team, Team> link) => Enumerable.Range(1, length - 1).Aggregate(new Team(), (rest, _) =>
    {
        var team = new Team();
        link(team, rest);
        return team;
    });

    private static T Copy<T>(IRpcSerializer serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serializer.Serialize(buffer, value);
        var payload = buffer.WrittenMemory;
        return serializer.Deserialize<T>(ref payload);
    }

    private static string Error(Action action)
    {
        var message = Assert.Throws<RpcSerializationException>(action).Message;
        Assert.Matches(@"\A.{1,250}\z", message);
        return message;
    }

    [MessagePackObject(keyAsPropertyName: true)]
    public sealed class Team : IOwner
    {
        public Team? Next { get; set; }

        public IOwner? Owner { get; set; }

        public List<Player>? Players { get; set; }

        public Dictionary<string, Team[]>? Rivals { get; set; }
    }

    [MessagePackObject]
    public sealed record Player([property: Key(0)] Team? Team) : IOwner;

    [MessagePackFormatter(typeof(RingFormatter))]
    public sealed class Ring : IOwner
    {
        public Ring? Next { get; set; }
    }

    public sealed class RingFormatter : IMessagePackFormatter<Ring?>
    {
        public void Serialize(ref MessagePackWriter writer, Ring? value, MessagePackSerializerOptions options)
        {
            writer.WriteArrayHeader(value is null ? 0 : 1);
            if (value is not null)
            {
                MessagePackSerializer.Serialize(ref writer, value.Next, options);
            }
        }

        public Ring? Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) =>
            reader.ReadArrayHeader() == 0 ? null : new Ring { Next = options.Resolver.GetFormatterWithVerify<Ring?>().Deserialize(ref reader, options) };
    }
}
