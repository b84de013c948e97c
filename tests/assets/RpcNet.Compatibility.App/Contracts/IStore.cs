using System.ComponentModel.DataAnnotations;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using PolyType;

namespace RpcNet.Compatibility.App.Contracts;

/// <summary>Has each kind of method and value that has its own form in HTTP, in JSON or in rpc.contract.json.</summary>
[RpcService("shop.v1.Store")]
public interface IStore
{
    [RpcError<SoldOutException>]
    Task<Line> ReserveAsync(Line line, int priority = 3, CancellationToken cancellationToken = default);

    Task<Values> CopyAsync(Values values, CancellationToken cancellationToken = default);

    Task<Payment> PayAsync(Payment payment, CancellationToken cancellationToken = default);

    IAsyncEnumerable<long> CountAsync(int count, bool fails = false, CancellationToken cancellationToken = default);

    Task<Stream?> OpenAsync(string? text, CancellationToken cancellationToken = default);

    Task<string> SaveAsync(string name, int[] sizes, Stream content, CancellationToken cancellationToken = default);
}

public sealed record Line(
    [property: JsonPropertyName("sku")] string Item,
    [Range(1, 100)] int Quantity,
    [property: JsonIgnore, PropertyShape] string? Supplier = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Remark = null);

public enum Size : byte
{
    Small = 1,
    [JsonStringEnumMemberName("xl")]
    Large = 2,
}

public sealed record Values(
    int Number,
    long Wide,
    BigInteger Huge,
    double Ratio,
    decimal Money,
    bool Flag,
    string Text,
    Guid Id,
    DateTime At,
    DateTimeOffset Local,
    DateOnly Day,
    TimeOnly Time,
    TimeSpan Span,
    List<Size> Sizes,
    FileShare Share,
    byte[] Bytes,
    long? Maybe,
    (int, string) Pair,
    Dictionary<long, string> ByNumber,
    Dictionary<string, int> ByName,
    JsonElement Any);

[DerivedTypeShape(typeof(Card), Tag = 1)]
[DerivedTypeShape(typeof(Invoice), Tag = 2)]
public abstract record Payment(decimal Amount);

public sealed record Card(decimal Amount, string Number) : Payment(Amount);

public sealed record Invoice(decimal Amount, DateOnly Due) : Payment(Amount);

public sealed class SoldOutException(string item, long available) : Exception($"{item} is sold out.")
{
    public string Item { get; } = item;

    public long Available { get; } = available;
}
