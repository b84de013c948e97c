using Nerdbank.MessagePack;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>An <see cref="Order"/> that travels without the names of its members.</summary>
public sealed record KeyedOrder(
    [property: Key(0)] string Id,
    [property: Key(1)] string Customer,
    [property: Key(2)] DateTime PlacedAt,
    [property: Key(3)] double Total,
    [property: Key(4)] List<KeyedOrderLine> Lines)
{
    public static KeyedOrder From(Order order) => new(
        order.Id,
        order.Customer,
        order.PlacedAt,
        order.Total,
        order.Lines.ConvertAll(static line => new KeyedOrderLine(line.Sku, line.Name, line.Quantity, line.Price)));
}

/// <summary>An <see cref="OrderLine"/> that travels without the names of its members.</summary>
public sealed record KeyedOrderLine(
    [property: Key(0)] string Sku,
    [property: Key(1)] string Name,
    [property: Key(2)] int Quantity,
    [property: Key(3)] double Price);
