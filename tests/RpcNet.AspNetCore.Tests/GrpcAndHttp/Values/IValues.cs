using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;

#pragma warning disable RPCNET036, RPCNET037 // The tests send what these warn of.
#pragma warning disable CA1036 // Chore needs no operators.

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>Each method keeps its argument, and returns the one that was kept before.</summary>
[RpcService("values.Swap")]
public interface IValues
{
    Task<PlainValues?> Plain(PlainValues? value, CancellationToken cancellationToken = default);

    Task<LibraryValues?> Library(LibraryValues? value, CancellationToken cancellationToken = default);

    Task<AttributedValues?> Attributed(AttributedValues? value, CancellationToken cancellationToken = default);
}

/// <summary>What all serializers support.</summary>
public abstract class CommonValues<TSelf>
    where TSelf : class
{
    public string? Text { get; set; }
    public char? Letter { get; set; }
    public Rune? Rune { get; set; }
    public bool? Flag { get; set; }
    public sbyte? Tiny { get; set; }
    public int? Number { get; set; }
    public long? Wide { get; set; }
    public ulong? Positive { get; set; }
    public Int128? Huge { get; set; }
    public BigInteger? Endless { get; set; }
    public Half? Half { get; set; }
    public float? Ratio { get; set; }
    public double? Measure { get; set; }
    public decimal? Price { get; set; }
    public Complex? Complex { get; set; }
    public Guid? Id { get; set; }
    public DateTime? Time { get; set; }
    public DateTimeOffset? Offset { get; set; }
    public DateOnly? Day { get; set; }
    public TimeOnly? Hour { get; set; }
    public TimeSpan? Span { get; set; }
    public Uri? Link { get; set; }
    public Version? Version { get; set; }
    public byte[]? Bytes { get; set; }
    public DayOfWeek? Weekday { get; set; }
    public FileShare? Flags { get; set; }
    public (int, string)? Pair { get; set; }
    public DateTime[]? Times { get; set; }
    public double[]? Measures { get; set; }
    public float[]? Ratios { get; set; }
    public List<DateTime?>? OptionalTimes { get; set; }
    public IReadOnlyList<decimal>? Prices { get; set; }
    public Queue<int>? Queue { get; set; }
    public Stack<int>? Stack { get; set; }
    public ConcurrentStack<int>? ConcurrentStack { get; set; }
    public ConcurrentQueue<int>? ConcurrentQueue { get; set; }
    public LinkedList<string>? Linked { get; set; }
    public ImmutableStack<int>? ImmutableStack { get; set; }
    public IImmutableStack<int>? AnyStack { get; set; }
    public ImmutableQueue<int>? ImmutableQueue { get; set; }
    public ImmutableList<long>? ImmutableList { get; set; }
    public ObservableCollection<Guid>? Observable { get; set; }
    public HashSet<string>? Names { get; set; }
    public SortedSet<Chore>? Chores { get; set; }
    public Dictionary<string, double>? ByName { get; set; }
    public Dictionary<DateTime, int>? ByTime { get; set; }
    public Dictionary<double, int>? ByMeasure { get; set; }
    public SortedDictionary<decimal, DateTimeOffset>? ByPrice { get; set; }
    public Dictionary<DayOfWeek, TimeSpan>? ByWeekday { get; set; }
    public TSelf? Next { get; set; }
    public List<TSelf>? Children { get; set; }
}

/// <summary>What MessagePack-CSharp has no formatter for, or another format.</summary>
public abstract class AllValues<TSelf> : CommonValues<TSelf>
    where TSelf : class
{
    public object? Untyped { get; set; }
    public JsonElement? Json { get; set; }
    public JsonNode? Node { get; set; }
    public int[,]? Grid { get; set; }
    public KeyValuePair<string, DateTime>? Entry { get; set; }
    public FrozenSet<long>? Frozen { get; set; }
}

public sealed class PlainValues : AllValues<PlainValues>;

/// <summary>Nerdbank.MessagePack writes a type with callbacks.</summary>
public sealed class LibraryValues : AllValues<LibraryValues>, IMessagePackSerializationCallbacks
{
    public void OnBeforeSerialize()
    {
    }

    public void OnAfterSerialize()
    {
    }

    public void OnBeforeDeserialize()
    {
    }

    public void OnAfterDeserialize()
    {
    }
}

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed class AttributedValues : CommonValues<AttributedValues>;

/// <summary>Its own order looks only at the number.</summary>
[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed record Chore(string Name, int Number) : IComparable<Chore>
{
    public static IComparer<Chore> ByName { get; } = Comparer<Chore>.Create(static (a, b) => string.CompareOrdinal(a.Name, b.Name));

    public int CompareTo(Chore? other) => Number.CompareTo(other?.Number);
}

internal sealed class Swapper : IValues
{
    public object? Kept { get; set; }

    public Task<PlainValues?> Plain(PlainValues? value, CancellationToken cancellationToken) => Swap(value);

    public Task<LibraryValues?> Library(LibraryValues? value, CancellationToken cancellationToken) => Swap(value);

    public Task<AttributedValues?> Attributed(AttributedValues? value, CancellationToken cancellationToken) => Swap(value);

    private Task<T?> Swap<T>(T? value)
        where T : class
    {
        var before = Kept as T;
        Kept = value;
        return Task.FromResult(before);
    }
}
