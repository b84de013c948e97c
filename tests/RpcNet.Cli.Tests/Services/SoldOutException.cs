namespace RpcNet.Cli.Tests.Services;

public sealed class SoldOutException(int available, OrderState state) : Exception("Sold out.")
{
    public int Available => available;

    public OrderState State => state;
}
