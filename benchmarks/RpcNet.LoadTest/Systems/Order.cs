namespace RpcNet.LoadTest.Systems;

/// <summary>A message that consists of many small values.</summary>
public sealed record Order(string Id, List<OrderLine> Lines)
{
    public static Order Sample { get; } =
        new("order-1", [.. Enumerable.Range(0, 500).Select(static i => new OrderLine($"SKU-{i:D5}", $"Product {i}", 1 + (i % 9), 0.99 + i))]);
}

/// <summary>Two short strings, an integer and a floating-point number.</summary>
public sealed record OrderLine(string Sku, string Name, int Quantity, double Price);
