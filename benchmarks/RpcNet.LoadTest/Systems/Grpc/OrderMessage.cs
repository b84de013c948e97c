namespace RpcNet.LoadTest.Systems.GrpcContract;

public sealed partial class OrderMessage
{
    /// <summary>The same values as <see cref="Order.Sample"/>.</summary>
    public static OrderMessage Sample { get; } = new()
    {
        Id = Order.Sample.Id,
        Lines = { Order.Sample.Lines.Select(static l => new LineMessage { Sku = l.Sku, Name = l.Name, Quantity = l.Quantity, Price = l.Price }) },
    };
}
