namespace RpcNet.Calls.Tests.Support;

public class OutOfStockException(string sku, int available) : Exception($"Only {available} left.")
{
    public string Sku { get; } = sku;

    public int Available { get; } = available;
}
