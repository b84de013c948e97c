using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Cli.Tests.Services;

/// <summary>A server under development with <see cref="IOrders"/>, for all tests of a class.</summary>
public sealed class OrdersServer : IAsyncLifetime
{
    private ServerHost _host = null!;

    public string Address => _host.Address;

    public async ValueTask InitializeAsync() => _host = await ServerHost.StartAsync(static services => services.AddRpcNet().AddService<IOrders, Orders>().AddValidation());

    public ValueTask DisposeAsync() => _host.DisposeAsync();
}
