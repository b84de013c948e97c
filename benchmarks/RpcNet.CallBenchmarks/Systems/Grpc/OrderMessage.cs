using Google.Protobuf.WellKnownTypes;

namespace RpcNet.CallBenchmarks.Systems.GrpcContract;

public sealed partial class OrderMessage
{
    /// <summary>Returns a message with the same values.</summary>
    public static OrderMessage From(Order order) => new()
    {
        Id = order.Id,
        Customer = order.Customer,
        PlacedAt = Timestamp.FromDateTime(order.PlacedAt),
        Total = order.Total,
        Lines = { order.Lines.Select(static l => new LineMessage { Sku = l.Sku, Name = l.Name, Quantity = l.Quantity, Price = l.Price }) },
    };
}
