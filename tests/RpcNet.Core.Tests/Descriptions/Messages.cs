using System.Numerics;
using System.Text;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Core.Tests.Descriptions;

public enum Colour
{
    Red,
    Green = 5,
}

[Flags]
public enum Rights : byte
{
    None = 0,
    Read = 1,
    Write = 2,
}

public sealed record Simple(
    bool Bool,
    sbyte SByte,
    byte Byte,
    short Short,
    ushort UShort,
    int Int,
    uint UInt,
    long Long,
    ulong ULong,
    float Float,
    double Double,
    decimal Decimal,
    Half Half,
    BigInteger Big,
    Int128 Int128,
    UInt128 UInt128,
    char Char,
    Rune Rune,
    string Text,
    Uri Uri,
    Version Version,
    DateTime DateTime,
    DateTimeOffset DateTimeOffset,
    TimeSpan TimeSpan,
    TimeOnly TimeOnly,
    DateOnly DateOnly,
    Guid Guid,
    Colour Colour,
    Rights Rights);

/// <summary>Everything that holds something else. A record compares collections by reference, so tests compare the JSON.</summary>
public sealed class Nested
{
    public int? Number { get; set; }

    public string? Text { get; set; }

    public byte[] Bytes { get; set; } = [];

    public ReadOnlyMemory<byte> Memory { get; set; }

    public List<Item> Items { get; set; } = [];

    public int[][] Rows { get; set; } = [];

    public int[,] Grid { get; set; } = new int[1, 1];

    public HashSet<string> Set { get; } = [];

    public Dictionary<string, Item?> ByName { get; set; } = [];

    public Dictionary<int, string> ByNumber { get; set; } = [];

    public Dictionary<Colour, Guid> ByColour { get; set; } = [];

    public (int Left, string Right) Pair { get; set; } = (1, "");

    public Nested? Inner { get; set; }

    public Colour? Colour { get; set; }

    public Figure? Figure { get; set; }

    public Keyed? Keyed { get; set; }

    /// <summary>Not serialized.</summary>
    public int Computed => 3;
}

public sealed record Item(string Name, [property: PropertyShape(Name = "cost")] decimal Price, int Count = 1);

public sealed record Keyed([property: Key(0)] int Left, [property: Key(2)] string Right, [property: Key(3)] int Last = 4);

[DerivedTypeShape(typeof(Circle), Tag = 7)]
[DerivedTypeShape(typeof(Group), Name = "group")]
public abstract partial record Figure;

public sealed record Circle(double Radius) : Figure;

public sealed record Group(List<Figure> Figures) : Figure;

[RpcService("tests.v1.Described")]
public interface IDescribed
{
    ValueTask<Ledger> EchoLedgerAsync(Ledger ledger, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true, TimeoutMilliseconds = 5000)]
    ValueTask<Simple> EchoSimpleAsync(Simple simple, CancellationToken cancellationToken = default);

    ValueTask<Nested?> EchoNestedAsync(Nested? nested, CancellationToken cancellationToken = default);

    ValueTask<string> JoinAsync(string left, int? number, byte[] data, CancellationToken cancellationToken = default);

    ValueTask ResetAsync(CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> CountAsync(int until, CancellationToken cancellationToken = default);

    ValueTask<int> SumAsync(IAsyncEnumerable<int> numbers, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Item> DiscountAsync(decimal factor, IAsyncEnumerable<Item> items, CancellationToken cancellationToken = default);
}

/// <summary>Its shape would lose members, and its initializer must not raise NBMsgPack110.</summary>
[GenerateShape]
public sealed partial class Ledger
{
    private readonly List<string> _notes = [];

    public decimal Balance { get; private set; }

    public IReadOnlyList<string> Notes => _notes;

    public System.Text.Json.JsonElement Extra { get; set; }

    public System.Text.Json.Nodes.JsonObject? Settings { get; set; }

    public Ledger? Parent { get; set; }

    public string Name { get; set; } = "";
}
