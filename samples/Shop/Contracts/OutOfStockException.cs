namespace Shop.Contracts;

public sealed class OutOfStockException(string product, int available) : Exception($"Only {available} of '{product}' in stock.")
{
    public string Product { get; } = product;

    public int Available { get; } = available;
}
