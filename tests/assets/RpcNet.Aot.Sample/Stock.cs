using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;

namespace RpcNet.Aot.Sample;

/// <summary>Declared errors and validation, which both depend on what the trimmer keeps.</summary>
[RpcService("stock.Stock")]
[RpcError<OutOfStockException>, RpcError<BadLineException>]
public interface IStock
{
    Task ReserveAsync(Cart cart, [Range(1, 2)] int copies, CancellationToken cancellationToken = default);
}

public abstract record Counted([Range(1, 9)] int Quantity);

public sealed record Line(int Quantity) : Counted(Quantity);

public sealed record Cart(
    [property: Required] string Name, ImmutableArray<Line> Lines, IReadOnlyDictionary<string, Line> Named, ReadOnlyMemory<Line> More, (int, Line) Pair);

public sealed class OutOfStockException(string sku) : Exception($"No {sku}.")
{
    public string Sku => sku;
}

public sealed class BadLineException(Line line) : ArgumentException("Bad.", nameof(line))
{
    public int Quantity { get; } = line.Quantity;
}

internal sealed class Stock : IStock
{
    public static async Task CheckAsync(IStock client, Action<string, bool> check)
    {
        check("declared error", await CallAsync("tea", 1, 1) is OutOfStockException { Sku: "tea", Message: "No tea." });
        check("declared error without a constructor", await CallAsync("tea", 7, 2) is BadLineException { Quantity: 7, Message: "Bad. (Parameter 'line')" });
        var paths = string.Join(' ', (await CallAsync(null!, 0, 0) as RpcFaultException)?.ValidationErrors.Keys ?? []);
        check($"validation ({paths})", paths == "cart.Name cart.Lines[0].Quantity cart.Named[a].Quantity cart.More[0].Quantity cart.Pair.Item2.Quantity copies");

        async Task<Exception?> CallAsync(string name, int quantity, int copies)
        {
            var line = new Line(quantity);
            var call = client.ReserveAsync(new(name, [line], new Dictionary<string, Line> { ["a"] = line }, new[] { line }, (1, line)), copies);
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return call.Exception?.InnerException;
        }
    }

    public Task ReserveAsync(Cart cart, int copies, CancellationToken cancellationToken) =>
        Task.FromException(copies == 1 ? new OutOfStockException(cart.Name) : new BadLineException(cart.Lines[0]));
}
