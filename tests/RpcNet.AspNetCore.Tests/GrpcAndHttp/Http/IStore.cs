using System.ComponentModel.DataAnnotations;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using PolyType;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

[RpcService("doors.v1.Store")]
public interface IStore
{
    /// <summary>Places an <see cref="Order"/>.</summary>
    /// <param name="order">What to buy.</param>
    /// <param name="priority">Higher is sooner.</param>
    /// <returns>The order as it was stored.</returns>
    [RpcError<SoldOutException>]
    Task<Order> PlaceAsync(Order order, int priority = 3, CancellationToken cancellationToken = default);

    Task<Values> CopyAsync(Values values);

    Task<Account> LoadAsync(Account? account);

    Task<Payment> PayAsync(Payment payment);

    Task<Legacy> KeepAsync(Legacy legacy);

    Task<Extras> ShowAsync(Extras extras);

    Task PingAsync();

    IAsyncEnumerable<long> CountAsync(int count, bool fails = false, bool waits = false, CancellationToken cancellationToken = default);

    Task<Stream?> OpenAsync(int length, bool fails = false);

    Task<string> SaveAsync(string name, int[] sizes, Stream content, bool reads = true);

    [RpcMethod(TimeoutMilliseconds = 100)]
    Task WaitAsync(CancellationToken cancellationToken = default);

    Task<int> SumAsync(IAsyncEnumerable<int> numbers);

    Task<Dictionary<Line, int>> GroupAsync();
}

[RpcService("rpcnet.Reserved")]
public interface IReserved
{
    Task PingAsync();
}

/// <summary>What a customer buys.</summary>
/// <param name="Id">The number on the invoice.</param>
/// <param name="Lines">The items.</param>
/// <param name="Note">A text for the packer.</param>
public sealed record Order(long Id, List<Line> Lines, string? Note = null);

public sealed record Line([property: JsonPropertyName("sku")] string Item, [property: JsonPropertyName("qty")][Range(1, 100)] int Quantity, decimal Price = 0);

public enum Size : byte
{
    Small,
    [JsonStringEnumMemberName("xl")]
    Large,
}

public sealed class Values
{
    public long Wide { get; set; }
    public ulong Unsigned { get; set; }
    public int Number { get; set; }
    public byte Tiny { get; set; }
    public double Ratio { get; set; }
    public float Single { get; set; }
    public decimal Money { get; set; }
    public BigInteger Huge { get; set; }
    public bool Flag { get; set; }
    public string Text { get; set; } = "";
    public Guid Id { get; set; }
    public DateTime At { get; set; }
    public DateTimeOffset Local { get; set; }
    public DateOnly Day { get; set; }
    public TimeSpan Span { get; set; }
    public Size Size { get; set; }
    public FileShare Share { get; set; }
    public byte[]? Bytes { get; set; }
    public long? Maybe { get; set; }
    public (int, string) Pair { get; set; } = (0, "");
    public Dictionary<long, string?> ByNumber { get; set; } = [];
    public Dictionary<string, Size> ByName { get; set; } = [];
    public JsonElement? Any { get; set; }
    public Sku? Sku { get; set; }
    public Values? Inner { get; set; }
}

[JsonConverter(typeof(SkuConverter))]
public sealed record Sku(string Code);

public sealed class SkuConverter : JsonConverter<Sku>
{
    public override Sku Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, Sku value, JsonSerializerOptions options) => writer.WriteStringValue(value.Code);
}

public abstract class Entity
{
    [JsonIgnore]
    public virtual string? Tenant { get; set; }
}

public sealed class Account(string name, string passwordHash) : Entity
{
    public string Name { get; } = name;

    [JsonIgnore]
    [PropertyShape]
    public string PasswordHash { get; } = passwordHash;

    [JsonIgnore]
    [PropertyShape(Name = "adm")]
    public bool IsAdmin { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Nickname { get; set; }

    [PropertyShape]
    public override string? Tenant { get; set; }

    public decimal Balance { get; private set; }
}

[DerivedTypeShape(typeof(Card), Tag = 1)]
[DerivedTypeShape(typeof(Invoice), Tag = 2)]
public abstract record Payment(decimal Amount);

[DerivedTypeShape(typeof(GiftCard))]
public record Card(decimal Amount, string Number) : Payment(Amount);

public sealed record GiftCard(decimal Amount, string Number, string From) : Card(Amount, Number);

[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Circle), 1)]
public abstract record Figure;

public sealed record Circle(int Radius) : Figure;

public sealed record Extras(
    [property: JsonIgnore, PropertyShape] Order Hidden,
    [property: JsonIgnore, PropertyShape] Payment Paid,
    [property: JsonConverter(typeof(MaskConverter))] string? Card,
    Figure? Figure,
    Open? Open,
    Guarded? Guarded);

public sealed class Open
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? More { get; set; }
}

public sealed class Guarded(int age)
{
    public int Age { get; } = age < 0 ? throw new ArgumentException("Nobody is that young.") : age > 200 ? throw new InvalidOperationException("swordfish") : age;
}

public sealed class MaskConverter : JsonConverter<string>
{
    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()!;

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue("****");
}

public sealed record Invoice(decimal Amount, DateOnly Due) : Payment(Amount);

[MessagePack.MessagePackObject]
public sealed class Legacy
{
    [MessagePack.Key(0)]
    public long Id { get; set; }

    [MessagePack.Key(1)]
    [JsonIgnore]
    public string? Secret { get; set; }
}

public sealed class SoldOutException(string item, long available, string supplier) : Exception($"{item} is sold out.")
{
    public string Item { get; } = item;

    public long Available { get; } = available;

    [JsonIgnore]
    public string Supplier { get; } = supplier;
}

public sealed class Store : IStore
{
    public Task<Order> PlaceAsync(Order order, int priority, CancellationToken cancellationToken) =>
        order.Id == 13 ? throw new SoldOutException("tea", long.MaxValue, "secret") : Task.FromResult(order with { Note = $"{order.Note}{priority}" });

    public Task<Values> CopyAsync(Values values) => Task.FromResult(values);

    public Task<Account> LoadAsync(Account? account) => Task.FromResult(account is null
        ? new Account("ann", "secret") { IsAdmin = true, Tenant = "secret" }
        : account is { PasswordHash: "", IsAdmin: false, Tenant: null } ? account : throw new InvalidOperationException("An ignored member was set."));

    public Task<Payment> PayAsync(Payment payment) => Task.FromResult(payment);

    public Task<Legacy> KeepAsync(Legacy legacy) => Task.FromResult(new Legacy { Id = legacy.Id, Secret = "secret" });

    public Task<Extras> ShowAsync(Extras extras) => Task.FromResult(extras);

    public Task PingAsync() => Task.CompletedTask;

    public async IAsyncEnumerable<long> CountAsync(int count, bool fails, bool waits, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var i = 0; i < count; i++)
        {
            yield return i;
        }

        await Task.Delay(waits ? Timeout.Infinite : 0, cancellationToken);
        if (fails)
        {
            throw new RpcFaultException(RpcStatusCode.NotFound, "no more");
        }
    }

    public Task<Stream?> OpenAsync(int length, bool fails) => Task.FromResult<Stream?>(length < 0 ? null : new Source(length, fails));

    public async Task<string> SaveAsync(string name, int[] sizes, Stream content, bool reads)
    {
        var copy = new MemoryStream();
        await (reads ? content : Stream.Null).CopyToAsync(copy);
        return $"{name} {sizes.Sum()} {copy.Length}";
    }

    public Task WaitAsync(CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);

    public async Task<int> SumAsync(IAsyncEnumerable<int> numbers) => await numbers.SumAsync();

    public Task<Dictionary<Line, int>> GroupAsync() => Task.FromResult(new Dictionary<Line, int>());

    private sealed class Source(int length, bool fails) : MemoryStream(new byte[length])
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            await base.ReadAsync(buffer, cancellationToken) is var read && read == 0 && fails ? throw new IOException("The disk is gone.") : read;
    }
}
