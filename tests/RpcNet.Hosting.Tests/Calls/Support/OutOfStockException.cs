namespace RpcNet.Hosting.Tests.Calls.Support;

public class OutOfStockException(string sku, int available) : Exception($"Only {available} left.")
{
    public string Sku { get; } = sku;

    public int Available { get; } = available;
}
