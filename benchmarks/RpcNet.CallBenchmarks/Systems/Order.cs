namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A message that consists of many small values.</summary>
public sealed record Order(string Id, string Customer, DateTime PlacedAt, double Total, List<OrderLine> Lines)
{
    public static Order WithLines(int count) => new(
        "order-20481",
        "customer-7731",
        new DateTime(2026, 3, 14, 9, 26, 53, 589, DateTimeKind.Utc),
        1234.56,
        [.. Enumerable.Range(0, count).Select(static i => new OrderLine($"SKU-{i:D5}", $"Product {i}", 1 + (i % 9), 0.99 + i))]);
}

/// <summary>Two short strings, an integer and a floating-point number.</summary>
public sealed record OrderLine(string Sku, string Name, int Quantity, double Price);
